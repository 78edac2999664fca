# Three nodes on one machine, at 127.0.0.1:7070, 7071 and 7072. docs/deploy.md shows how to build the image and the secret.

name: hearsay

x-node: &node
  image: hearsay
  pull_policy: never
  # Also after a restart of the machine, which `on-failure` does not cover.
  restart: unless-stopped
  # The node derives its own memory limit from this one.
  mem_limit: 1g
  stop_grace_period: 30s
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']

x-environment: &environment
  HEARSAY_SECRET: ${HEARSAY_SECRET:?set it to the output of `hearsay secret`}
  HEARSAY_SEEDS: n1:7070,n2:7070,n3:7070
  HEARSAY_VOTERS: n1,n2,n3

services:
  n1:
    <<: *node
    environment: { <<: *environment, HEARSAY_NAME: n1, HEARSAY_ADVERTISE: 'n1:7070' }
    ports: ['127.0.0.1:7070:7070']
    volumes: ['n1:/data']
  n2:
    <<: *node
    environment: { <<: *environment, HEARSAY_NAME: n2, HEARSAY_ADVERTISE: 'n2:7070' }
    ports: ['127.0.0.1:7071:7070']
    volumes: ['n2:/data']
  n3:
    <<: *node
    environment: { <<: *environment, HEARSAY_NAME: n3, HEARSAY_ADVERTISE: 'n3:7070' }
    ports: ['127.0.0.1:7072:7070']
    volumes: ['n3:/data']

volumes:
  n1:
  n2:
  n3:
