# Three agents on one machine that find each other by a DNS name, each with a volume of its own.
#
#   export HEARSAY_KEY=$(npx hearsay keygen) HEARSAY_TOKEN=$(npx hearsay keygen)
#   docker compose -f deploy/compose.yaml up --build --detach
#   curl -H "Authorization: Bearer $HEARSAY_TOKEN" http://127.0.0.1:4001/v1/members
#
# Keep both in `deploy/.env`, readable by you alone. Compose looks for it beside this file, and not
# in the current directory.
name: hearsay

x-agent: &agent
  # Without `image`, each agent gets a tag of its own. BuildKit can refuse to write one tag three times.
  build:
    context: ..
  environment: &environment
    # The name of all three, see `aliases`: every address that it resolves to is tried.
    HEARSAY_JOIN: agents
    HEARSAY_KEY: ${HEARSAY_KEY:?make one with `npx hearsay keygen`}
    HEARSAY_TOKEN: ${HEARSAY_TOKEN:?any secret text; the HTTP API asks for it}
    # Optional: the token for Prometheus, which opens only /metrics, and a token that only reads.
    HEARSAY_METRICS_TOKEN: ${HEARSAY_METRICS_TOKEN:-}
    HEARSAY_READ_TOKEN: ${HEARSAY_READ_TOKEN:-}
  networks: &networks
    gossip:
      aliases: [agents]
  restart: unless-stopped
  # An agent stays while a successor copies its keys. For a large store, add the time of that copy.
  stop_grace_period: 30s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  logging:
    driver: json-file
    options: { max-size: 10m, max-file: "3" }

services:
  agent-1:
    <<: *agent
    environment:
      <<: *environment
      HEARSAY_NAME: agent-1
    ports: ["127.0.0.1:4001:4001"]
    volumes: ["agent-1:/data"]
  agent-2:
    <<: *agent
    environment:
      <<: *environment
      HEARSAY_NAME: agent-2
    ports: ["127.0.0.1:4002:4001"]
    volumes: ["agent-2:/data"]
  agent-3:
    <<: *agent
    environment:
      <<: *environment
      HEARSAY_NAME: agent-3
    ports: ["127.0.0.1:4003:4001"]
    volumes: ["agent-3:/data"]

networks:
  gossip:

volumes:
  agent-1:
  agent-2:
  agent-3:
