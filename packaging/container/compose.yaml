# Three nodes on one host, with TLS and the user admin. docs/containers.md describes the first start.
name: gramme

x-node: &node
  image: gramme:0.6.0
  restart: unless-stopped
  # The drain takes at most 30 seconds.
  stop_grace_period: 60s
  # A node sizes its caches from this limit.
  mem_limit: 1g
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  secrets:
    - {source: cluster, target: /etc/gramme/secrets/cluster}
    - {source: password, target: /etc/gramme/secrets/password}

services:
  n1:
    <<: *node
    environment: {GRAMME_NAME: n1}
    ports: ["127.0.0.1:7379:7379", "127.0.0.1:7370:7370"]
    volumes: ["n1:/var/lib/gramme"]
  n2:
    <<: *node
    environment: {GRAMME_NAME: n2}
    ports: ["127.0.0.1:7479:7379", "127.0.0.1:7470:7370"]
    volumes: ["n2:/var/lib/gramme"]
  n3:
    <<: *node
    environment: {GRAMME_NAME: n3}
    ports: ["127.0.0.1:7579:7379", "127.0.0.1:7570:7370"]
    volumes: ["n3:/var/lib/gramme"]

volumes:
  n1:
  n2:
  n3:

secrets:
  cluster: {file: secrets/cluster}
  password: {file: secrets/password}
