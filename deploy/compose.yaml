# Three Akamu nodes behind a load balancer, on one host. Use it for a trial, or as a model for three hosts.
# Set your host name in akamu.toml, then run in this directory:
#
#   docker compose up --detach
#   docker compose exec node1 akamu cluster status
#
# Each node has its own database, and all share the CA files. After the first start, move root-key.pem
# off the volume and keep it offline (see docs/guide/keys.md).
name: akamu

x-node: &node
  build:
    context: ..
    dockerfile: deploy/Containerfile
  image: akamu
  restart: unless-stopped
  stop_grace_period: 45s
  command: ["serve"]
  healthcheck:
    test: ["CMD", "akamu", "ready"]
    interval: 10s
    timeout: 5s
    start_period: 60s

services:
  node1:
    <<: *node
    hostname: node1
    volumes:
      - ./akamu.toml:/var/lib/akamu/akamu.toml:ro
      - ca:/ca
      - node1:/var/lib/akamu

  node2:
    <<: *node
    hostname: node2
    volumes:
      - ./akamu.toml:/var/lib/akamu/akamu.toml:ro
      - ca:/ca
      - node2:/var/lib/akamu

  node3:
    <<: *node
    hostname: node3
    volumes:
      - ./akamu.toml:/var/lib/akamu/akamu.toml:ro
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
      - ./haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro

volumes:
  ca:
  node1:
  node2:
  node3:
