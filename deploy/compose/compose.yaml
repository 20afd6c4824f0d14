# Stores JSON posted to http://localhost:8080/orders in PostgreSQL. Grafana is at http://localhost:3000.
#
#   POSTGRES_PASSWORD=choose-one docker compose -f deploy/compose/compose.yaml up
name: mqb-example

services:
  mqb:
    build: { context: ../.., dockerfile: deploy/Dockerfile }
    restart: unless-stopped
    read_only: true
    stop_grace_period: 60s
    environment:
      DATABASE_URL: postgres://mqb:${POSTGRES_PASSWORD:?set a password}@postgres/mqb?sslmode=disable
    ports: ["127.0.0.1:8080:8080"]
    tmpfs: [/tmp]
    volumes:
      - ./mqb.yaml:/etc/mqb/mqb.yaml:ro
      - mqb:/data
    healthcheck:
      test: [CMD, node, -e, "fetch('http://127.0.0.1:9090/health').then((r) => process.exit(r.ok ? 0 : 1))"]
    depends_on:
      postgres: { condition: service_healthy }

  postgres:
    image: postgres:18
    environment:
      POSTGRES_USER: mqb
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?set a password}
    volumes: [postgres:/var/lib/postgresql]
    healthcheck:
      test: [CMD, pg_isready, --host, 127.0.0.1, --username, mqb]
      interval: 2s
      retries: 30

  prometheus:
    image: prom/prometheus:v3.5.0
    volumes:
      - ./prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ../monitoring/alerts.yaml:/etc/prometheus/alerts.yaml:ro

  grafana:
    image: grafana/grafana:12.1.0
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/mqb.json
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./grafana-datasource.yaml:/etc/grafana/provisioning/datasources/prometheus.yaml:ro
      - ../monitoring/dashboard.json:/etc/grafana/mqb.json:ro

volumes:
  mqb:
  postgres:
