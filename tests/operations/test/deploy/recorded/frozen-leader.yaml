# Recorded from real mqb processes, Kafka and PostgreSQL by tests/operations/test/deploy/alerts.nightly.test.ts. Do not edit.
# Time is scaled by 60: each sample is one second of the recording, and *_age_seconds is multiplied accordingly.
# All other values are as scraped. Series that no rule reads are omitted.
# The leader is suspended for 700 ms of each second, and then permanently; it keeps its slot.
rule_files: [../../../../../deploy/monitoring/alerts.yaml]
tests:
  - interval: 1m
    promql_expr_test:
      - expr: max by (alertname, route) (max_over_time(ALERTS{alertstate="firing",alertname=~"MqbEventLoopDelay|MqbDown|MqbNoLeader"}[1d]))
        eval_time: 22m
        exp_samples:
          - { labels: '{alertname="MqbEventLoopDelay"}', value: 1 }
          - { labels: '{alertname="MqbDown"}', value: 1 }
          - { labels: '{alertname="MqbNoLeader",route="customers"}', value: 1 }
    input_series:
      - series: up{job="mqb",instance="a"}
        values: 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 0 0 0 0 0 0 0
      - series: mqb_route_up{job="mqb",instance="a",route="customers"}
        values: 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 stale _ _ _ _ _ _
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="delivered"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 stale _ _ _ _ _ _
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="replied"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 stale _ _ _ _ _ _
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="filtered"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 stale _ _ _ _ _ _
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="deduplicated"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 stale _ _ _ _ _ _
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="dead_lettered"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 stale _ _ _ _ _ _
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="rejected"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 stale _ _ _ _ _ _
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="dropped"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 stale _ _ _ _ _ _
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="nacked"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 stale _ _ _ _ _ _
      - series: mqb_route_retained_bytes{job="mqb",instance="a",route="customers"}
        values: 56 56 56 56 56 56 56 56 56 56 56 56 56 56 56 56 stale _ _ _ _ _ _
      - series: mqb_route_oldest_undelivered_age_seconds{job="mqb",instance="a",route="customers"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 stale _ _ _ _ _ _
      - series: mqb_route_role{job="mqb",instance="a",route="customers",role="leader"}
        values: 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 stale _ _ _ _ _ _
      - series: mqb_route_role{job="mqb",instance="a",route="customers",role="standby"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 stale _ _ _ _ _ _
      - series: mqb_route_role{job="mqb",instance="a",route="customers",role="paused"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 stale _ _ _ _ _ _
      - series: nodejs_eventloop_lag_max_seconds{job="mqb",instance="a"}
        values: 0.04 0.032 0.72 0.716 0.713 0.719 0.706 0.72 0.713 0.741 0.746 0.714 0.708 0.708 0.721 0.738 stale _ _ _ _ _ _
      - series: up{job="mqb",instance="b"}
        values: 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1
      - series: mqb_route_up{job="mqb",instance="b",route="customers"}
        values: 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1
      - series: mqb_route_messages_total{job="mqb",instance="b",route="customers",outcome="delivered"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="b",route="customers",outcome="replied"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="b",route="customers",outcome="filtered"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="b",route="customers",outcome="deduplicated"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="b",route="customers",outcome="dead_lettered"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="b",route="customers",outcome="rejected"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="b",route="customers",outcome="dropped"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="b",route="customers",outcome="nacked"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_oldest_undelivered_age_seconds{job="mqb",instance="b",route="customers"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_role{job="mqb",instance="b",route="customers",role="leader"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_role{job="mqb",instance="b",route="customers",role="standby"}
        values: 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1
      - series: mqb_route_role{job="mqb",instance="b",route="customers",role="paused"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: nodejs_eventloop_lag_max_seconds{job="mqb",instance="b"}
        values: 0.033 0.033 0.028 0.032 0.033 0.028 0.034 0.063 0.051 0.032 0.034 0.029 0.03 0.035 0.045 0.036 0.036 0.04 0.042 0.034 0.033 0.037 0.044
