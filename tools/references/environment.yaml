# Every variable that the source reads must be here; `make docs` checks that.
internal: [COMP_CWORD, COMP_WORDS, GRADLE_OPTS, PATHEXT, PYTHONPATH, QUORUMLAB_BOOT, QUORUMLAB_ELECTION, QUORUMLAB_FAULTS, QUORUMLAB_PROGRAMS, QUORUMLAB_REPLICATION, QUORUMLAB_USER_HOME, QUORUMLAB_TOKEN]

LABCTL_LAB:
  en: The lab to use when `--lab` is not given; `default` otherwise.
  zh: 未指定 `--lab` 时使用的实验环境，默认为 `default`。
LABCTL_RUNTIME:
  en: The runtime of a new lab when `--runtime` is not given.
  zh: 未指定 `--runtime` 时，新实验环境使用的运行时。
LABCTL_LANG:
  en: The language of the output, `en` or `zh`, when `--lang` is not given.
  zh: 未指定 `--lang` 时的输出语言：`en` 或 `zh`。
LABCTL_HOME:
  en: The folder for labs, recordings and exercise attempts. One that `labctl` creates is closed to other accounts.
  zh: 保存实验环境、运行记录和练习进度的目录。由 `labctl` 创建时，其他账户无法访问。
LABCTL_EXERCISES:
  en: A folder of your own exercises, searched before the bundled ones.
  zh: 存放自编练习的目录，优先于自带的练习。
LABCTL_STUDENT:
  en: The student's name when `--student` is not given.
  zh: 未指定 `--student` 时的学生姓名。
LABCTL_IMAGE:
  en: The image to run, instead of the one that `labctl` builds. A lab on Docker keeps it; an empty value returns it to your source.
  zh: 要运行的镜像，取代 `labctl` 自己构建的镜像。Docker 上的实验环境会记住它；设为空值则改回运行你的源码。
LABCTL_SWARM_RESTART:
  en: With `0`, Swarm does not restart the servers that `labctl` starts from then on.
  zh: 设为 `0` 时，Swarm 不会重启此后由 `labctl` 启动的服务器。
BASE_IMAGE:
  en: The base image on which `labctl` builds its own.
  zh: "`labctl` 构建镜像时使用的基础镜像。"
DOCKER_BUILDKIT:
  en: With `0`, `labctl` builds its image without BuildKit.
  zh: 设为 `0` 时，`labctl` 不用 BuildKit 构建镜像。
TESTCONTAINERS_HOST_OVERRIDE:
  en: Inside a container that mounts the engine's socket, the host on which the lab's ports are reached. The default is the container's gateway; Docker Desktop needs `host.docker.internal`.
  zh: 在挂载了引擎套接字的容器里，通过哪个主机访问实验环境的端口。默认是该容器的网关；Docker Desktop 需要设为 `host.docker.internal`。
DOCKER_HOST:
  en: The address of the Docker engine.
  zh: Docker 引擎的地址。
DOCKER_CONTEXT:
  en: The Docker context that selects the engine.
  zh: 用于选择引擎的 Docker context。
KUBECONFIG:
  en: The Kubernetes configuration; `~/.kube/config` by default.
  zh: Kubernetes 配置文件，默认为 `~/.kube/config`。
ZOOKEEPER_HOME:
  en: The Apache ZooKeeper installation for `--impl java`.
  zh: "`--impl java` 使用的 Apache ZooKeeper 安装目录。"
JAVA_HOME:
  en: The Java runtime for `--impl java`.
  zh: "`--impl java` 使用的 Java 运行环境。"
PYTHONBREAKPOINT:
  en: Another debugger for a `breakpoint()` in the server's source; `0` ignores such calls.
  zh: 为服务器源码中的 `breakpoint()` 指定其他调试器；设为 `0` 则忽略这些调用。
NO_COLOR:
  en: Any non-empty value turns colours off.
  zh: 设为任意非空值即可关闭颜色。
LC_ALL:
  en: A Chinese locale selects Chinese, unless `LABCTL_LANG` is set.
  zh: 未设置 `LABCTL_LANG` 时，中文 locale 会选用中文输出。
LANG:
  en: The same, if `LC_ALL` is not set.
  zh: 同上，在未设置 `LC_ALL` 时生效。
XDG_STATE_HOME:
  en: On Linux, the parent of the default `LABCTL_HOME`; `~/.local/state` by default.
  zh: Linux 上默认 `LABCTL_HOME` 的上级目录，默认为 `~/.local/state`。
LOCALAPPDATA:
  en: On Windows, the parent of the default `LABCTL_HOME`.
  zh: Windows 上默认 `LABCTL_HOME` 的上级目录。
QUORUMLAB_LOOP:
  en: "`asyncio` makes a server use asyncio's event loop instead of uvloop."
  zh: 设为 `asyncio` 时，服务器使用 asyncio 的事件循环，而不是 uvloop。
QUORUMLAB_REPOSITORY:
  en: The repository's address, for links when you build the package or the docs site.
  zh: 代码仓库的地址，构建安装包或文档站点时用来生成链接。
QUORUMLAB_LAB:
  en: In a container of our image, the lab that its server joins; see [containers](../guides/containers.md#your-own-compose-file).
  zh: 用在我们镜像的容器中，指定该服务器加入的实验环境；见[容器](../guides/containers.zh.md#你自己的-compose-文件)。
