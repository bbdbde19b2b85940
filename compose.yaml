# Three brokers with TLS, closed to clients without an API key. docs/guides/install.md#docker-compose has the details.
#
#   docker compose run --rm first-key    builds the image, starts the cluster, and prints an admin API key
#   docker compose down                  stops it and keeps the data; with --volumes it deletes data and secrets
name: synod

x-container: &container
  image: synod:local
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']

x-settings: &settings
  SYNOD_SEEDS: 1=broker-1:9080,2=broker-2:9080,3=broker-3:9080
  # Set it in .env after the first start, so that brokers without their volumes form no new cluster.
  SYNOD_CLUSTER_ID: ${SYNOD_CLUSTER_ID:-}
  SYNOD_CLUSTER_SECRET_FILE: /etc/synod/secret
  SYNOD_PUBLIC_HOST: 0.0.0.0
  SYNOD_PUBLIC_TLS_CERT_FILE: /etc/synod/tls.pem
  SYNOD_PUBLIC_TLS_KEY_FILE: /etc/synod/tls.key
  # The brokers encrypt their own traffic with the cluster secret.
  SYNOD_INTERNAL_HOST: 0.0.0.0
  SYNOD_MANAGEMENT_PORT: 9090
  # Kafka clients in other containers use the first port, and those on the host the second.
  SYNOD_KAFKA_PORT: 9092
  SYNOD_KAFKA_SECOND_PORT: 9094
  # Topics with 'archive' keep old records in a shared volume. For S3, set these in .env before the first such topic.
  SYNOD_ARCHIVE_TARGET: ${ARCHIVE_TARGET:-/archive}
  AWS_ACCESS_KEY_ID: ${ARCHIVE_ACCESS_KEY_ID:-}
  AWS_SECRET_ACCESS_KEY: ${ARCHIVE_SECRET_ACCESS_KEY:-}
  AWS_REGION: ${ARCHIVE_REGION:-}
  AWS_ENDPOINT_URL: ${ARCHIVE_ENDPOINT_URL:-}

x-broker: &broker
  <<: *container
  restart: unless-stopped
  stop_grace_period: 45s
  depends_on:
    setup: { condition: service_completed_successfully }
  healthcheck:
    # The script has no spaces, because podman would split it there.
    test: [CMD, node, -e, "fetch('http://127.0.0.1:9090/readyz').then((r)=>process.exit(r.ok?0:1))"]
    interval: 5s
    start_period: 5m

services:
  # Creates the cluster secret and a CA on the first start, and renews the certificate on every start.
  setup:
    <<: *container
    build: .
    pull_policy: build
    volumes: ['ca:/data', 'secrets:/etc/synod']
    entrypoint: [sh, -ec]
    command:
      - |
        umask 077
        test -s /etc/synod/secret || od -An -N32 -tx1 /dev/urandom | tr -d ' \n' > /etc/synod/secret
        synod tls init --folder /data broker-1,broker-2,broker-3 > /dev/null
        cp /data/ca.pem /etc/synod/ca.pem
        cp /data/broker-1.pem /etc/synod/tls.pem
        cp /data/broker-1.key /etc/synod/tls.key

  broker-1:
    <<: *broker
    environment:
      <<: *settings
      SYNOD_BROKER_ID: 1
      SYNOD_PUBLIC_URL: https://localhost:8080
      SYNOD_KAFKA_ADVERTISED: broker-1:9092
      SYNOD_KAFKA_SECOND_ADVERTISED: localhost:19092
    ports: ['127.0.0.1:8080:8080', '127.0.0.1:19092:9094']
    volumes: ['data-1:/data', 'archive:/archive', 'secrets:/etc/synod:ro']

  broker-2:
    <<: *broker
    environment:
      <<: *settings
      SYNOD_BROKER_ID: 2
      SYNOD_PUBLIC_URL: https://localhost:8081
      SYNOD_KAFKA_ADVERTISED: broker-2:9092
      SYNOD_KAFKA_SECOND_ADVERTISED: localhost:19093
    ports: ['127.0.0.1:8081:8080', '127.0.0.1:19093:9094']
    volumes: ['data-2:/data', 'archive:/archive', 'secrets:/etc/synod:ro']

  broker-3:
    <<: *broker
    environment:
      <<: *settings
      SYNOD_BROKER_ID: 3
      SYNOD_PUBLIC_URL: https://localhost:8082
      SYNOD_KAFKA_ADVERTISED: broker-3:9092
      SYNOD_KAFKA_SECOND_ADVERTISED: localhost:19094
    ports: ['127.0.0.1:8082:8080', '127.0.0.1:19094:9094']
    volumes: ['data-3:/data', 'archive:/archive', 'secrets:/etc/synod:ro']

  # Runs only on request. It keeps no log, so the API key appears only on your terminal.
  first-key:
    <<: *container
    profiles: [tools]
    depends_on:
      broker-1: { condition: service_healthy }
      broker-2: { condition: service_healthy }
      broker-3: { condition: service_healthy }
    network_mode: service:broker-1
    logging: { driver: none }
    environment: { <<: *settings, SYNOD_BROKER_ID: 1, SYNOD_PUBLIC_URL: 'https://localhost:8080' }
    volumes: ['secrets:/etc/synod:ro']
    command: [api-key, create, ops, --grant, admin]

volumes: { ca: {}, secrets: {}, data-1: {}, data-2: {}, data-3: {}, archive: {} }
