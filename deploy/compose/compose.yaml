# Three Signet nodes with TLS on one machine, for trying failover. They share a TLS key, so this isn't for production.
#   docker compose up --build --wait
# docs/operate/containers.md shows how to initialize and unseal the nodes.
name: signet

x-container: &container
  image: signet
  pull_policy: never # the image is built from this clone
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *container
  stop_grace_period: 30s # requests in flight get 15 seconds
  depends_on:
    certificates: {condition: service_completed_successfully}

x-local-cli: &local-cli
  SIGNET_ADDR: https://127.0.0.1:8200
  SIGNET_CACERT: /etc/signet/shared/tls/ca.crt

services:
  # On the first start, this creates a CA and the nodes' certificate, and then discards the CA's key.
  certificates:
    <<: *container
    build: ../..
    network_mode: none
    healthcheck: {disable: true}
    volumes: ["shared:/var/lib/signet"] # a new volume at this path belongs to the image's user
    tmpfs: [/tmp]
    working_dir: /var/lib/signet
    entrypoint: [sh, -ec]
    command:
      - |
        test ! -d tls || exit 0
        rm -rf new
        signet tls ca --dir /tmp/ca >/dev/null
        signet tls cert node n1 n2 n3 --ca-dir /tmp/ca --dir new --ttl 3000d >/dev/null
        cp /tmp/ca/ca.crt new/
        mv new tls

  n1:
    <<: *node
    environment: {<<: *local-cli, NODE: n1}
    ports: ["127.0.0.1:8210:8200"]
    volumes: ["./signet.hcl:/etc/signet/signet.hcl:ro,z", "shared:/etc/signet/shared", "n1:/var/lib/signet"]

  n2:
    <<: *node
    environment: {<<: *local-cli, NODE: n2}
    ports: ["127.0.0.1:8220:8200"]
    volumes: ["./signet.hcl:/etc/signet/signet.hcl:ro,z", "shared:/etc/signet/shared:ro", "n2:/var/lib/signet"]

  n3:
    <<: *node
    environment: {<<: *local-cli, NODE: n3}
    ports: ["127.0.0.1:8230:8200"]
    volumes: ["./signet.hcl:/etc/signet/signet.hcl:ro,z", "shared:/etc/signet/shared:ro", "n3:/var/lib/signet"]

  # The CLI, with the addresses of all nodes: docker compose run --rm cli status
  cli:
    <<: *container
    profiles: [cli]
    command: [status]
    environment:
      SIGNET_ADDR: https://n1:8200,https://n2:8200,https://n3:8200
      SIGNET_CACERT: /etc/signet/shared/tls/ca.crt
      SIGNET_TOKEN: ${SIGNET_TOKEN:-}
    volumes: ["shared:/etc/signet/shared:ro"]

volumes:
  shared: # the certificates and the join token
  n1:
  n2:
  n3:
