# Cases that the recordings of real faults in recorded/ do not cover.
rule_files: [../../../../deploy/monitoring/alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - { series: 'mqb_route_up{job="mqb",route="a"}', values: 1 0x20 }
      - { series: 'mqb_route_up{job="mqb",route="b"}', values: 1x21 }
      - { series: 'mqb_endpoint_pending_messages{job="mqb",route="a",side="input"}', values: 5x21 }
      - { series: 'mqb_endpoint_pending_messages{job="mqb",route="b",side="input"}', values: 5x21 }
      - { series: 'mqb_route_messages_total{job="mqb",route="a",outcome="delivered"}', values: 7x21 }
      - { series: 'mqb_route_messages_total{job="mqb",route="a",outcome="nacked"}', values: 0+3x21 }
      - { series: 'mqb_route_messages_total{job="mqb",route="b",outcome="dropped"}', values: 0+1x21 }
      - { series: 'mqb_route_oldest_undelivered_age_seconds{job="mqb",route="a"}', values: 0+60x21 }
      - { series: 'mqb_route_oldest_waiting_age_seconds{job="mqb",route="b"}', values: 86000+60x21 }
      # A paused route, and an idle one whose backlog is a transaction marker.
      - { series: 'mqb_route_role{job="mqb",route="c",role="paused"}', values: 1x21 }
      - { series: 'mqb_endpoint_pending_messages{job="mqb",route="c",side="input"}', values: 20000+1000x21 }
      - { series: 'mqb_route_oldest_undelivered_age_seconds{job="mqb",route="c"}', values: 0+60x21 }
      - { series: 'mqb_route_messages_total{job="mqb",route="c",outcome="delivered"}', values: 7x21 }
      - { series: 'mqb_endpoint_pending_messages{job="mqb",route="d",side="input"}', values: 1x21 }
      - { series: 'mqb_route_oldest_undelivered_age_seconds{job="mqb",route="d"}', values: 0x21 }
      - { series: 'mqb_route_messages_total{job="mqb",route="d",outcome="delivered"}', values: 7x21 }
    promql_expr_test:
      - { eval_time: 20m, expr: 'ALERTS{route=~"c|d"}', exp_samples: [] }
    alert_rule_test:
      - eval_time: 20m
        alertname: MqbRouteUnhealthy
        exp_alerts:
          - exp_labels: { job: mqb, route: a, severity: critical }
            exp_annotations: { summary: Route a is unhealthy; /health gives the cause }
      - eval_time: 20m
        alertname: MqbRouteStalled
        exp_alerts:
          - exp_labels: { job: mqb, route: a, severity: critical }
            exp_annotations: { summary: Route a has a backlog and delivers nothing }
      - eval_time: 20m
        alertname: MqbMessagesWaitLong
        exp_alerts:
          - exp_labels: { job: mqb, route: b, severity: warning }
            exp_annotations: { summary: A message of route b has waited for a successful retry for over a day }
      - eval_time: 20m
        alertname: MqbMessagesDropped
        exp_alerts:
          - exp_labels: { job: mqb, route: b, severity: critical }
            exp_annotations: { summary: "Route b dropped messages, or its source lost some; see its log" }
