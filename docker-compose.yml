# Three quorum servers for people who prefer compose.  They are a lab too: try
# `labctl status`, `labctl watch` or `labctl kill 2` while they run.
#   docker compose up --build        (docker-compose 1.29 reads the file as well)
#   docker compose --profile observers up --build             and two who do not vote
# The volumes belong to the project, which is named after this folder; the servers say
# so when they start empty.  To find others: COMPOSE_PROJECT_NAME, see docs/reference/image.md.
# Ports are published on this machine only.  To build without a network, see
# docs/guides/containers.md.

# Only zoo1 builds the image: services that build one tag at the same time can fail
# with "image already exists".
x-node: &node
  image: quorumlab:local
  pull_policy: never
  restart: "no"

x-environment: &environment
  ZOO_SERVERS: >-
    server.1=zoo1:2888:3888;2181
    server.2=zoo2:2888:3888;2181
    server.3=zoo3:2888:3888;2181
    server.4=zoo4:2888:3888:observer;2181
    server.5=zoo5:2888:3888:observer;2181
  ZOO_INIT_LIMIT: "10"
  ZOO_SYNC_LIMIT: "5"
  ZOO_4LW_COMMANDS_WHITELIST: "*"
  ZOO_CFG_EXTRA: quorumListenOnAllIPs=true
  # For labctl.  Whoever has the token and reaches port 8080 can inject faults.
  QUORUMLAB_LAB: ${LABCTL_LAB:-default}
  QUORUMLAB_TOKEN: ${QUORUMLAB_TOKEN:-compose}

services:
  zoo1:
    <<: *node
    build:
      context: .
      args:
        BASE_IMAGE: ${BASE_IMAGE:-python:3.14-slim}
    hostname: zoo1
    ports: ["127.0.0.1:2181:2181", "127.0.0.1:8081:8080"]
    volumes: ["zoo1:/data", "zoo1log:/datalog"]
    environment: { <<: *environment, ZOO_MY_ID: "1" }
  zoo2:
    <<: *node
    hostname: zoo2
    ports: ["127.0.0.1:2182:2181", "127.0.0.1:8082:8080"]
    volumes: ["zoo2:/data", "zoo2log:/datalog"]
    environment: { <<: *environment, ZOO_MY_ID: "2" }
  zoo3:
    <<: *node
    hostname: zoo3
    ports: ["127.0.0.1:2183:2181", "127.0.0.1:8083:8080"]
    volumes: ["zoo3:/data", "zoo3log:/datalog"]
    environment: { <<: *environment, ZOO_MY_ID: "3" }
  zoo4:
    <<: *node
    profiles: ["observers"]
    hostname: zoo4
    ports: ["127.0.0.1:2184:2181", "127.0.0.1:8084:8080"]
    volumes: ["zoo4:/data", "zoo4log:/datalog"]
    environment: { <<: *environment, ZOO_MY_ID: "4" }
  zoo5:
    <<: *node
    profiles: ["observers"]
    hostname: zoo5
    ports: ["127.0.0.1:2185:2181", "127.0.0.1:8085:8080"]
    volumes: ["zoo5:/data", "zoo5log:/datalog"]
    environment: { <<: *environment, ZOO_MY_ID: "5" }

volumes:
  zoo1:
  zoo1log:
  zoo2:
  zoo2log:
  zoo3:
  zoo3log:
  zoo4:
  zoo4log:
  zoo5:
  zoo5log:
