# Recorded from real mqb processes, Kafka and PostgreSQL by tests/operations/test/deploy/alerts.nightly.test.ts. Do not edit.
# Time is scaled by 60: each sample is one second of the recording, and *_age_seconds is multiplied accordingly.
# All other values are as scraped. Series that no rule reads are omitted.
# A leader and a standby that share a topic, busy and then idle.
rule_files: [../../../../../deploy/monitoring/alerts.yaml]
tests:
  - interval: 1m
    promql_expr_test:
      - expr: max by (alertname, route) (max_over_time(ALERTS{alertstate="firing",alertname=~".+"}[1d]))
        eval_time: 34m
        exp_samples: []
    input_series:
      - series: up{job="mqb",instance="b"}
        values: 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1
      - series: mqb_route_up{job="mqb",instance="b",route="orders"}
        values: 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1
      - series: mqb_route_up{job="mqb",instance="b",route="customers"}
        values: 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1
      - series: mqb_route_messages_total{job="mqb",instance="b",route="orders",outcome="delivered"}
        values: 103 209 313 427 525 623 713 800 902 1001 1109 1212 1314 1422 1501 1604 1694 1801 1801 1801 1801 1801 1801 1801 1801 1801 1801 1801 1801 1801 1801 1801 1801 1801 1801
      - series: mqb_route_messages_total{job="mqb",instance="b",route="orders",outcome="replied"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="b",route="orders",outcome="filtered"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="b",route="orders",outcome="deduplicated"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="b",route="orders",outcome="dead_lettered"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="b",route="orders",outcome="rejected"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="b",route="orders",outcome="dropped"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="b",route="orders",outcome="nacked"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="b",route="customers",outcome="delivered"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="b",route="customers",outcome="replied"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="b",route="customers",outcome="filtered"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="b",route="customers",outcome="deduplicated"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="b",route="customers",outcome="dead_lettered"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="b",route="customers",outcome="rejected"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="b",route="customers",outcome="dropped"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="b",route="customers",outcome="nacked"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_endpoint_pending_messages{job="mqb",instance="b",route="orders",side="input"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_oldest_undelivered_age_seconds{job="mqb",instance="b",route="orders"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_oldest_undelivered_age_seconds{job="mqb",instance="b",route="customers"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_role{job="mqb",instance="b",route="orders",role="leader"}
        values: 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1
      - series: mqb_route_role{job="mqb",instance="b",route="orders",role="standby"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_role{job="mqb",instance="b",route="orders",role="paused"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_role{job="mqb",instance="b",route="customers",role="leader"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_role{job="mqb",instance="b",route="customers",role="standby"}
        values: 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1
      - series: mqb_route_role{job="mqb",instance="b",route="customers",role="paused"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: nodejs_eventloop_lag_max_seconds{job="mqb",instance="b"}
        values: 0.124 0.052 0.066 0.071 0.196 0.071 0.104 0.104 0.108 0.049 0.047 0.075 0.049 0.059 0.089 0.106 0.077 0.099 0.042 0.035 0.034 0.038 0.036 0.029 0.029 0.038 0.04 0.035 0.042 0.038 0.045 0.033 0.028 0.038 0.035
      - series: up{job="mqb",instance="a"}
        values: 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1
      - series: mqb_route_up{job="mqb",instance="a",route="orders"}
        values: 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1
      - series: mqb_route_up{job="mqb",instance="a",route="customers"}
        values: 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="delivered"}
        values: 98 192 288 374 476 578 688 801 899 1000 1092 1189 1287 1379 1500 1597 1707 1800 1800 1800 1800 1800 1800 1800 1800 1800 1800 1800 1800 1800 1800 1800 1800 1800 1800
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="replied"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="filtered"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="deduplicated"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="dead_lettered"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="rejected"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="dropped"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="nacked"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="delivered"}
        values: 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 18 18 18 18 18 18 18 18 18 18 18 18 18 18 18 18 18
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="replied"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="filtered"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="deduplicated"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="dead_lettered"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="rejected"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="dropped"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="nacked"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_endpoint_pending_messages{job="mqb",instance="a",route="orders",side="input"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_retained_bytes{job="mqb",instance="a",route="customers"}
        values: 36800 73488 56 37616 74424 111968 148776 186320 223224 264176 300952 338536 375320 412904 449688 56 36960 74520 74520 74520 74520 74520 74520 74520 74520 74520 74520 74520 74520 74520 3104 3104 3104 3104 3104
      - series: mqb_route_oldest_undelivered_age_seconds{job="mqb",instance="a",route="orders"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_oldest_undelivered_age_seconds{job="mqb",instance="a",route="customers"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_role{job="mqb",instance="a",route="orders",role="leader"}
        values: 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1
      - series: mqb_route_role{job="mqb",instance="a",route="orders",role="standby"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_role{job="mqb",instance="a",route="orders",role="paused"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_role{job="mqb",instance="a",route="customers",role="leader"}
        values: 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1
      - series: mqb_route_role{job="mqb",instance="a",route="customers",role="standby"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_role{job="mqb",instance="a",route="customers",role="paused"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: nodejs_eventloop_lag_max_seconds{job="mqb",instance="a"}
        values: 0.141 0.069 0.061 0.077 0.095 0.068 0.059 0.081 0.083 0.073 0.055 0.123 0.052 0.044 0.101 0.083 0.123 0.072 0.039 0.046 0.076 0.038 0.033 0.046 0.036 0.044 0.039 0.054 0.043 0.049 0.042 0.042 0.035 0.043 0.037
