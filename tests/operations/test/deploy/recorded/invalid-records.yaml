# Recorded from real mqb processes, Kafka and PostgreSQL by tests/operations/test/deploy/alerts.nightly.test.ts. Do not edit.
# Time is scaled by 60: each sample is one second of the recording, and *_age_seconds is multiplied accordingly.
# All other values are as scraped. Series that no rule reads are omitted.
# One route dead-letters a record, and another drops it.
rule_files: [../../../../../deploy/monitoring/alerts.yaml]
tests:
  - interval: 1m
    promql_expr_test:
      - expr: max by (alertname, route) (max_over_time(ALERTS{alertstate="firing",alertname=~"MqbDeadLetters|MqbMessagesDropped"}[1d]))
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="MqbDeadLetters",route="orders"}', value: 1 }
          - { labels: '{alertname="MqbMessagesDropped",route="lossy"}', value: 1 }
    input_series:
      - series: up{job="mqb",instance="a"}
        values: 1 1 1 1
      - series: mqb_route_up{job="mqb",instance="a",route="orders"}
        values: 1 1 1 1
      - series: mqb_route_up{job="mqb",instance="a",route="lossy"}
        values: 1 1 1 1
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="delivered"}
        values: 1 1 1 1
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="replied"}
        values: 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="filtered"}
        values: 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="deduplicated"}
        values: 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="dead_lettered"}
        values: 0 0 1 1
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="rejected"}
        values: 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="dropped"}
        values: 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="nacked"}
        values: 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="lossy",outcome="delivered"}
        values: 1 1 1 1
      - series: mqb_route_messages_total{job="mqb",instance="a",route="lossy",outcome="replied"}
        values: 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="lossy",outcome="filtered"}
        values: 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="lossy",outcome="deduplicated"}
        values: 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="lossy",outcome="dead_lettered"}
        values: 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="lossy",outcome="rejected"}
        values: 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="lossy",outcome="dropped"}
        values: 0 0 1 1
      - series: mqb_route_messages_total{job="mqb",instance="a",route="lossy",outcome="nacked"}
        values: 0 0 0 0
      - series: mqb_endpoint_pending_messages{job="mqb",instance="a",route="orders",side="input"}
        values: 1 1 1 0
      - series: mqb_endpoint_pending_messages{job="mqb",instance="a",route="lossy",side="input"}
        values: 1 1 1 1
      - series: mqb_route_oldest_undelivered_age_seconds{job="mqb",instance="a",route="orders"}
        values: 0 0 0 0
      - series: mqb_route_oldest_undelivered_age_seconds{job="mqb",instance="a",route="lossy"}
        values: 0 0 0 0
      - series: mqb_route_role{job="mqb",instance="a",route="orders",role="leader"}
        values: 1 1 1 1
      - series: mqb_route_role{job="mqb",instance="a",route="orders",role="standby"}
        values: 0 0 0 0
      - series: mqb_route_role{job="mqb",instance="a",route="orders",role="paused"}
        values: 0 0 0 0
      - series: mqb_route_role{job="mqb",instance="a",route="lossy",role="leader"}
        values: 1 1 1 1
      - series: mqb_route_role{job="mqb",instance="a",route="lossy",role="standby"}
        values: 0 0 0 0
      - series: mqb_route_role{job="mqb",instance="a",route="lossy",role="paused"}
        values: 0 0 0 0
      - series: nodejs_eventloop_lag_max_seconds{job="mqb",instance="a"}
        values: 0.042 0.073 0.05 0.05
