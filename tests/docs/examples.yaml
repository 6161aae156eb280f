# How each command outside a transcript is tested.  `*` in a pattern matches any text.

# Inline code is a command if it begins with one of these, or sets a variable on Windows.
programs: [
  labctl, make, '.\make', ., source, export, python, python3, pypy3, pytest,
  .venv/bin/python, pip, pipx, uv, npm, git, docker, podman, kubectl, helm, systemctl,
  journalctl, curl, wget, nc, cp, mv, echo, openssl, java, zkServer.sh, zkCli.sh, sudo,
  apt, brew, xcode-select,
]

placeholders: {NAME: ann, ID: kill-leader, N: 2, VALUE: 1, A-B: 1-2, KEY: tickTime,
  FOLDER: folder, GLOB: conf/zoo_sample*.cfg, RUN: latest, COMMAND: status}

# test_examples.py runs every other labctl command, each in a new simulated lab.
#   after: the commands that come before it; the default is `up`
#   with:  values for its placeholders      add:  arguments that the prose describes
#   files: what it reads, and from where    exit: its exit code, if not 0
# The first matching pattern applies; for a block, that of its first line.
simulated:
  labctl up *--rules *: {after: [code new rules]}
  labctl up --election *:
    after: []
    files:
      server_election.py: tests/data/elections/right/eager.txt
      server_replication.py: tests/data/replication/right/zab.txt
  labctl up*: {after: []}
  labctl code: {after: [], exit: 2}  # it lists its subcommands
  # The transcripts of chapter 13 run these schedules with their faults.
  labctl sim: {after: [], add: [--faults, none]}
  labctl sim --nodes 5 --seed 7: {after: [], add: [--faults, none]}
  labctl sim --seed 7 --export *: {after: [], add: [--faults, kill]}
  labctl down: {add: [--yes]}
  labctl down --yes --lab sim: {after: [up --lab sim]}
  labctl stop: {add: ["3"]}
  labctl start down: {after: [up, kill 1]}
  labctl add *: {after: [up --dynamic]}
  labctl remove *: {after: [up --dynamic --nodes 4]}
  labctl reconfig *: {after: [up --dynamic --nodes 4]}
  labctl deliver *: {after: [up, do --async --later "create /a 1", step, send]}
  labctl undo --lab code: {after: [up --lab code, kill 1 --lab code]}
  labctl why --lab code: {after: [up --lab code, kill 1 --lab code]}
  labctl replay -v --lab code: {after: [up --lab code]}
  labctl log --lab code: {after: [up --lab code]}
  labctl votes --lab code: {after: [up --lab code]}
  labctl undo*: {after: [up, kill 1, start 1, kill 3]}
  labctl send: {after: [up, do --async --later "create /a 1"]}
  labctl do "set /x *: {after: [up, do "create /x 0"]}
  labctl do --client A: {add: [create /a 1]}
  labctl call *: {after: [up, do "create /x 0" "create /a 0"]}
  labctl check history: {after: [up, load --for 1s]}
  labctl expire: {after: &holder [up, do --client A "create -e /lock A"], add: [clients]}
  labctl disconnect: {after: *holder, add: [clients]}
  labctl expire *: {after: *holder}
  labctl disconnect *: {after: *holder}
  labctl why clients: {after: [up, do --client A "create -e /lock A", expire clients]}
  labctl why client:1: {after: [up, do "ls /"]}
  labctl why /config: {after: [up, do "create /config"]}
  labctl why 0x…: {after: *holder, with: {"0x…": "0x1000000047f0000"}}

  labctl doctor *zoo1.cfg*: {after: [], exit: 1, files: {zoo1.cfg: docs/doctor/zoo1.cfg,
    zoo2.cfg: docs/doctor/zoo2.cfg, zoo3.cfg: docs/doctor/zoo3.cfg}}
  labctl doctor FILE…: {after: [], with: {FILE…: conf/single1.cfg}}
  labctl read: {after: [], files: &log {zookeeper.log: docs/logs/stall.log},
    add: [zookeeper.log]}
  labctl read *: {after: [], files: *log}

  labctl code new: {after: [], add: [lock]}
  labctl code new …: {after: [], with: {…: counter}}
  labctl code new *: {after: []}
  labctl code check: {after: [code new lock], add: [lock.py], exit: 1}
  labctl code check lock.py: {after: [code new lock], exit: 1}
  labctl code check server_election.py: {after: [code new server-election], exit: 1}
  labctl code check server_replication.py:
    {after: [code new server-replication], exit: 1}
  labctl code check rules.py: {after: [code new rules], exit: 1}

  labctl ex new: {after: [], add: [my-first]}
  labctl ex start my-first.yaml: {after: [ex new my-first]}
  labctl ex lint: {after: [ex new my-first], add: [my-first.yaml]}
  labctl ex lint my-first.yaml: {after: [ex new my-first]}
  labctl ex lint ID: {after: [], with: {ID: first-quorum}, add: [--seeds, "1"]}
  labctl ex lint FILE: {after: [], with: {FILE: conf/exercises/levels/next-leader.yaml}}
  labctl ex lint follower-dies.yaml:
    {after: [], files: {follower-dies.yaml: docs/reference/exercise-format.md}}
  labctl ex: {after: [], exit: 2}  # without a terminal; test_guide.py gives it one
  labctl ex ls*: {after: []}
  labctl ex start *: {after: []}
  labctl ex present *: {after: []}
  labctl ex predict *: {after: [ex start first-quorum]}
  labctl ex claim 1: {after: [ex start next-leader], exit: 1}  # it is possible
  labctl ex retry: {after: [ex start first-quorum, ex predict 2, up], add: [--yes]}
  labctl ex *: {after: [ex start first-quorum, ex predict 2, up]}
  labctl why --run FILE *: {with: {FILE: submissions/a.sub.gz}, after: &handed_in
    [ex start first-quorum, ex predict 2, up, ex submit --student Lin -o submissions/a.sub.gz]}
  labctl grade: {after: *handed_in, add: [submissions]}
  labctl grade *: {after: *handed_in}

# Commands that need real servers, containers or other programs.  The test of a group
# gets its lines from the pages, with `documented_lines`, `documented_command` or
# `scripts_of`.
groups:
  term: ["export LABCTL_EXERCISES=*", "labctl ex lint keep-writing", "labctl ex submit -o ana.sub.gz",
    "labctl grade * --accept *", "labctl grade * --regrade", "python -m zipfile *"]
  grading_programs: ["docker build -t grader .", "docker run --rm -i grader *", sh test-all.sh,
    "sed * ~/result.xml", done,
    "labctl grade unpacked *", "python3 -m zipfile -c *"]
  term_install: ["uv tool install --force *"]
  backup: [labctl start 1, labctl start all]
  snapshot: ["curl -H *"]
  container_faults: ["labctl * --real", "labctl limit *"]
  image_build: ["docker build -t quorumlab:*"]
  image_offline: ["docker save *", "docker load *"]
  install_offline: ["python3 -m pip download -d wheels/lab *"]
  image_tools: ["python3 -m node.image *", "nc *", "curl -f *", zkServer.sh status]
  compose: ["COMPOSE_PROJECT_NAME=* docker compose up"]
  compose_steps: ["docker compose up --build -d", docker compose ps, docker compose down, docker compose stop]
  compose_offline: ["python3 -m pip download -d wheels *", "BASE_IMAGE=* docker compose *"]
  kubernetes: [labctl up --runtime kubernetes]
  swarm: [labctl restart all --rolling]
  java: ["labctl swap *", "labctl compare *"]
  by_hand: [python -m node zoo3.cfg]
  ide: ["labctl * --lab ide"]
  server: [python -m node zoo.cfg]
  server_on_pypy: [pypy3 -m node zoo.cfg]
  tour: [labctl play]
  following: [labctl watch, "labctl logs -f *"]
  web: ["labctl * --web*", "labctl ex present * --host *"]
  site_served: ["labctl site --serve*", make site]
  site_folder: [python -m http.server]
  site_written: ["labctl site *"]
  shell: ["source .venv/bin/activate", ". .venv/bin/activate", "export LABCTL_RUNTIME=*",
    make up, make play, make down, labctl --install-completion]
  language: ["export LABCTL_LANG=*"]
  fish: [source .venv/bin/activate.fish]
  powershell_path: ["$env:Path *"]
  powershell_variable: ["$env:*"]
  cmd_variable: ["set *"]
  cmd_up: ['.\make up']
  apt: [apt install zookeeper]
  tool_install: ["pipx install *", "uv tool install *"]
  tool_path: [uv tool update-shell]
  pip_install: ["pip install *"]
  programs: ["labctl run *election.py*", labctl why C, labctl kill A]
  programs_pytest: ["pytest test_leader.py *"]
  programs_search: ["pytest test_holder.py *"]
  pytest_guide: [pytest test_my_program.py]
  lose_replies: ["pytest *--zk-lose-repl*"]

  # The prose only names most of these; their tests add the arguments.
  docker_cp: [docker cp]
  docker_inspect: [docker inspect]
  docker_kill: [docker kill]
  docker_logs: [docker logs -t]
  docker_restart: [docker restart]
  docker_run: [docker run]
  docker_stop: [docker stop]
  docker_volumes: [docker volume ls]
  image_transfer: [docker load, docker save]
  stack: [docker stack deploy]
  podman: ["podman system service *"]
  kubectl_logs: [kubectl logs --prefix]
  helm: [helm template]
  prune: [labctl prune]
  outside: [labctl heal net-n3]

  # Commands for developers need no test.
  developer: [make check, make fix, "make test*", "make docs*", make pictures,
    make mutants, make code-mutants, make windows, make macos, "make bench*", "make .venv/*",
    ".venv/bin/python -m pytest *", "python -m tests.simulator.replay *"]

# The test that runs the Python blocks of each page.
python:
  docs/course/debugger.md: tests/systems/test_edited_source.py
  docs/course/why-correct.md: tests/docs/test_correctness_page.py
  docs/course/07-sessions.md: tests/e2e/test_course_recipes.py
  docs/course/08-watches-and-locks.md: tests/e2e/test_course_recipes.py
  docs/course/09-guarantees.md: tests/e2e/test_course_recipes.py
  docs/course/10-client-faults.md: tests/e2e/test_course_recipes.py
  docs/course/15-write-recipes.md: tests/docs/test_real_examples.py
  docs/teaching/grading.md: tests/labctl/classroom/test_course.py
  docs/guides/client-faults.md: tests/e2e/test_client_faults_guide.py
  docs/guides/clients.md: tests/e2e/test_readme.py
  docs/guides/programs.md: tests/e2e/test_program_assignments.py
  docs/guides/testing.md: tests/labctl/testing/test_fixture.py
  docs/reference/python-api.md: tests/docs/test_examples.py
