# PostgreSQL, three replicas and a load balancer. The three secrets come from a file `.env`.
name: chat

services:
  database:
    image: postgres:17
    restart: unless-stopped
    environment:
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?}
    volumes: ["database:/var/lib/postgresql/data"]
    healthcheck:
      test: [CMD, pg_isready, --host, 127.0.0.1]
      interval: 2s
      start_period: 60s

  chat:
    build: .
    deploy: { replicas: 3 }
    restart: unless-stopped
    # More than the shutdown's delay (5 s) plus drainTimeoutMs (25 s).
    stop_grace_period: 40s
    # A deploy waits for this before it stops an old replica. Bash starts far faster than Node.
    healthcheck:
      test: [CMD, bash, -c, "exec 3<>/dev/tcp/127.0.0.1/3000 && printf 'GET /ready HTTP/1.0\\r\\nHost: 127.0.0.1:3000\\r\\n\\r\\n' >&3 && mapfile -u 3 answer && [[ $$answer == *' 200 '* ]]"]
      interval: 2s
      start_period: 40s
    depends_on:
      database: { condition: service_healthy }
    environment:
      DATABASE_URL: postgres://postgres:${POSTGRES_PASSWORD:?}@database/postgres
      SESSION_SECRET: ${SESSION_SECRET:?}
      HEARSAY_KEY: ${HEARSAY_KEY:?}
      # With this, the replicas also meet while the database is away.
      HEARSAY_JOIN: chat:7946

  balancer:
    image: haproxy:3.2
    restart: unless-stopped
    ports: ["127.0.0.1:3000:3000"]
    volumes: ["./haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro"]

volumes:
  database:
