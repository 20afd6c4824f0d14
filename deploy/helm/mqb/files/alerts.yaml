# Generated from deploy/monitoring/alerts.yaml.
groups:
  - name: mqb
    rules:
      - alert: MqbDown
        expr: up{job=~".*mqb.*"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}"
      - alert: MqbRouteUnhealthy
        expr: mqb_route_up == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Route {{ $labels.route }} is unhealthy; /health gives the cause"
      - alert: MqbMessagesDropped
        expr: sum by (job, route) (increase(mqb_route_messages_total{outcome=~"dropped|rejected"}[5m])) > 0
        labels: { severity: critical }
        annotations:
          summary: "Route {{ $labels.route }} dropped failed messages; add a dlq middleware to keep them"
      - alert: MqbDeadLetters
        expr: sum by (job, route) (increase(mqb_route_messages_total{outcome="dead_lettered"}[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "Route {{ $labels.route }} wrote dead letters"
      - alert: MqbRouteStalled
        expr: |
          max by (job, route) (mqb_endpoint_pending_messages{side="input"}) > 0
          and sum by (job, route) (rate(mqb_route_messages_total{outcome!="nacked"}[5m])) == 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "Route {{ $labels.route }} has a backlog and delivers nothing"
      - alert: MqbBacklogGrowing
        expr: |
          max by (job, route) (mqb_endpoint_pending_messages{side="input"}) > 10000
          and max by (job, route) (deriv(mqb_endpoint_pending_messages{side="input"}[10m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The backlog of route {{ $labels.route }} keeps growing"
