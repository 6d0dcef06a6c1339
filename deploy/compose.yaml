# Three Akamu nodes behind a load balancer, on one host. Use it for a trial, or as a model for three hosts.
# Each node has its own database, and all share the CA files.
#
# Set your hostname and the CA's name in akamu.toml, then run in this directory:
#
#   docker compose run --rm node1 ca create
#   docker compose up --detach --wait
#
# docs/topics/containers.md covers the console, the root key, backups and upgrades.
name: akamu

x-node: &node
  image: akamu
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 45s
  # With --config, a missing file is an error, and does not start a trial node.
  command: ["serve", "--config", "/etc/akamu/akamu.toml"]
  healthcheck:
    test: ["CMD", "akamu", "ready"]
    # Each check starts Node.js. HAProxy has its own, faster checks.
    interval: 30s
    timeout: 15s
    start_period: 60s

services:
  node1:
    <<: *node
    hostname: node1
    # Builds the image for all nodes.
    build:
      context: ..
      dockerfile: deploy/Containerfile
      args: [AKAMU_COMMIT]
    # The web console, for this host only.
    ports:
      - "127.0.0.1:8081:8081"
    volumes:
      # A mount of the file alone would keep its old contents after an editor has replaced it.
      - .:/etc/akamu:ro
      - ca:/ca
      - node1:/var/lib/akamu

  node2:
    <<: *node
    hostname: node2
    volumes:
      - .:/etc/akamu:ro
      - ca:/ca
      - node2:/var/lib/akamu

  node3:
    <<: *node
    hostname: node3
    volumes:
      - .:/etc/akamu:ro
      - ca:/ca
      - node3:/var/lib/akamu

  balancer:
    image: docker.io/library/haproxy:3.2
    restart: unless-stopped
    depends_on: [node1, node2, node3]
    # Lets HAProxy listen on ports 80 and 443 without running as root.
    sysctls:
      net.ipv4.ip_unprivileged_port_start: "0"
    ports:
      - "443:443"
      - "80:80"
    volumes:
      # Only this file, because akamu.toml may contain secrets. Restart the balancer after an edit.
      - ./haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro

volumes:
  ca:
  node1:
  node2:
  node3:
