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
      # An unhealthy route already raises the alert above.
      - alert: MqbRouteNeedsAttention
        expr: mqb_route_attention == 1 and on (job, instance, route) mqb_route_up == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Route {{ $labels.route }} delivers nothing ({{ $labels.reason }}); see mqb top"
      - alert: MqbMessagesDropped
        expr: sum by (job, route) (increase(mqb_route_messages_total{outcome=~"dropped|rejected"}[5m])) > 0
        labels: { severity: critical }
        annotations:
          summary: "Route {{ $labels.route }} dropped messages, or its source lost some; see its log"
      - alert: MqbDeadLetters
        expr: sum by (job, route) (increase(mqb_route_messages_total{outcome="dead_lettered"}[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "Route {{ $labels.route }} wrote dead letters"
      # Each replica reports the backlog of the whole source, so these rules take the maximum. They ignore paused routes.
      - alert: MqbOldUndeliveredMessages
        expr: |
          max by (job, route) (
            mqb_route_oldest_undelivered_age_seconds
            unless on (job, instance, route) mqb_route_role{role="paused"} == 1
          ) > 300
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Route {{ $labels.route }} is more than five minutes behind its source"
      # A small, constant backlog of a connected route can be the transaction markers of a Kafka topic.
      - alert: MqbRouteStalled
        expr: |
          max by (job, route) (
            mqb_endpoint_pending_messages{side="input"} > 0
            and on (job, instance, route) (
              mqb_route_oldest_undelivered_age_seconds > 0 or delta(mqb_endpoint_pending_messages{side="input"}[15m]) > 0
            )
            unless on (job, instance, route) mqb_route_role{role="paused"} == 1
          )
          and sum by (job, route) (rate(mqb_route_messages_total{outcome!="nacked"}[5m])) == 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "Route {{ $labels.route }} has a backlog and delivers nothing"
      - alert: MqbBacklogGrowing
        expr: |
          max by (job, route) (
            mqb_endpoint_pending_messages{side="input"} > 10000
            and deriv(mqb_endpoint_pending_messages{side="input"}[10m]) > 0
            unless on (job, instance, route) mqb_route_role{role="paused"} == 1
          )
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The backlog of route {{ $labels.route }} keeps growing"
      # Without dead_letter, a message that always fails is retried forever. Raise the limit if your delays total over a day.
      - alert: MqbMessagesWaitLong
        expr: |
          max by (job, route) (
            mqb_route_oldest_waiting_age_seconds
            unless on (job, instance, route) mqb_route_role{role="paused"} == 1
          ) > 86400
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A message of route {{ $labels.route }} has waited for a successful retry for over a day"
      # A paused route fills the server's disk too.
      - alert: MqbRetainedBytes
        expr: max by (job, route) (mqb_route_retained_bytes) > 2 ^ 30
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The source of route {{ $labels.route }} retains more than 1 GiB of log for it"
      - alert: MqbNoLeader
        expr: |
          max by (job, route) (mqb_route_role{role="standby"}) == 1
          unless max by (job, route) (mqb_route_role{role!="standby"}) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Route {{ $labels.route }} has only standbys; a frozen or unknown process holds its source"
      - alert: MqbEventLoopDelay
        expr: nodejs_eventloop_lag_max_seconds > 0.5 and on (job, instance) mqb_route_up
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The event loop of {{ $labels.instance }} is blocked; raise its CPU limit or lower batch_size"
