# Recorded from real mqb processes and servers by tests/operations/test/deploy/alerts.nightly.test.ts. Do not edit.
# Time is scaled by 60: each sample is one second of the recording, and *_age_seconds is multiplied accordingly.
# All other values are as scraped. Series that no rule reads are omitted.
# The file of one route does not exist, and that of another is empty.
rule_files: [../../../../../deploy/monitoring/alerts.yaml]
tests:
  - interval: 1m
    promql_expr_test:
      - expr: max by (alertname, route) (max_over_time(ALERTS{alertstate="firing",alertname=~"MqbRouteNeedsAttention"}[1d]))
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="MqbRouteNeedsAttention",route="missing"}', value: 1 }
    input_series:
      - series: up{job="mqb",instance="a"}
        values: 1 1 1 1 1 1 1
      - series: mqb_route_up{job="mqb",instance="a",route="missing"}
        values: 1 1 1 1 1 1 1
      - series: mqb_route_up{job="mqb",instance="a",route="idle"}
        values: 1 1 1 1 1 1 1
      - series: mqb_route_attention{job="mqb",instance="a",route="missing",reason="rejecting"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_attention{job="mqb",instance="a",route="missing",reason="waiting"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_attention{job="mqb",instance="a",route="missing",reason="source_missing"}
        values: 1 1 1 1 1 1 1
      - series: mqb_route_attention{job="mqb",instance="a",route="idle",reason="rejecting"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_attention{job="mqb",instance="a",route="idle",reason="waiting"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_attention{job="mqb",instance="a",route="idle",reason="source_missing"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="missing",outcome="delivered"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="missing",outcome="filtered"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="missing",outcome="deduplicated"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="missing",outcome="dead_lettered"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="missing",outcome="rejected"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="missing",outcome="dropped"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="missing",outcome="nacked"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="idle",outcome="delivered"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="idle",outcome="filtered"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="idle",outcome="deduplicated"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="idle",outcome="dead_lettered"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="idle",outcome="rejected"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="idle",outcome="dropped"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="idle",outcome="nacked"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_oldest_undelivered_age_seconds{job="mqb",instance="a",route="missing"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_oldest_undelivered_age_seconds{job="mqb",instance="a",route="idle"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_role{job="mqb",instance="a",route="missing",role="leader"}
        values: 1 1 1 1 1 1 1
      - series: mqb_route_role{job="mqb",instance="a",route="missing",role="standby"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_role{job="mqb",instance="a",route="missing",role="paused"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_role{job="mqb",instance="a",route="idle",role="leader"}
        values: 1 1 1 1 1 1 1
      - series: mqb_route_role{job="mqb",instance="a",route="idle",role="standby"}
        values: 0 0 0 0 0 0 0
      - series: mqb_route_role{job="mqb",instance="a",route="idle",role="paused"}
        values: 0 0 0 0 0 0 0
      - series: nodejs_eventloop_lag_max_seconds{job="mqb",instance="a"}
        values: 0.037 0.033 0.024 0.023 0.023 0.025 0.024
