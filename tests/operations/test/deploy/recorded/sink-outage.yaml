# Recorded from real mqb processes, Kafka and PostgreSQL by tests/operations/test/deploy/alerts.nightly.test.ts. Do not edit.
# Time is scaled by 60: each sample is one second of the recording, and *_age_seconds is multiplied accordingly.
# All other values are as scraped. Series that no rule reads are omitted.
# From the third sample on, the sinks refuse connections.
rule_files: [../../../../../deploy/monitoring/alerts.yaml]
tests:
  - interval: 1m
    promql_expr_test:
      - expr: max by (alertname, route) (max_over_time(ALERTS{alertstate="firing",alertname=~"MqbRouteUnhealthy|MqbOldUndeliveredMessages|MqbRouteStalled|MqbBacklogGrowing|MqbRetainedBytes"}[1d]))
        eval_time: 36m
        exp_samples:
          - { labels: '{alertname="MqbRouteUnhealthy",route="orders"}', value: 1 }
          - { labels: '{alertname="MqbRouteUnhealthy",route="customers"}', value: 1 }
          - { labels: '{alertname="MqbOldUndeliveredMessages",route="orders"}', value: 1 }
          - { labels: '{alertname="MqbOldUndeliveredMessages",route="customers"}', value: 1 }
          - { labels: '{alertname="MqbRouteStalled",route="orders"}', value: 1 }
          - { labels: '{alertname="MqbBacklogGrowing",route="orders"}', value: 1 }
          - { labels: '{alertname="MqbRetainedBytes",route="customers"}', value: 1 }
    input_series:
      - series: up{job="mqb",instance="a"}
        values: 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1
      - series: mqb_route_up{job="mqb",instance="a",route="orders"}
        values: 1 1 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_up{job="mqb",instance="a",route="customers"}
        values: 1 1 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="delivered"}
        values: 1001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001 2001
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="replied"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="filtered"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="deduplicated"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="dead_lettered"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="rejected"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="dropped"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="orders",outcome="nacked"}
        values: 0 0 512 512 512 512 512 512 512 512 512 512 512 512 512 512 512 512 512 512 512 512 512 512 512 512 512 512 512 512 512 512 512 512 512 512 512
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="delivered"}
        values: 0 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="replied"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="filtered"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="deduplicated"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="dead_lettered"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="rejected"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="dropped"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_messages_total{job="mqb",instance="a",route="customers",outcome="nacked"}
        values: 0 0 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1
      - series: mqb_endpoint_pending_messages{job="mqb",instance="a",route="orders",side="input"}
        values: 1 0 0 2000 2000 4000 5000 5000 7000 7000 7000 10000 11000 11000 11000 14000 14000 16000 16000 18000 18000 20000 20000 22000 22000 24000 25000 25000 27000 27000 29000 29000 31000 32000 32000 34000 35000
      - series: mqb_route_retained_bytes{job="mqb",instance="a",route="customers"}
        values: 185704 372680 48875024 99206672 149538320 199869968 250201968 300533264 350864912 401196736 451528208 501859856 552191680 602523152 652854976 703186448 753518096 803849920 854181392 904513040 954844688 1005176336 1055507984 1105839632 1156171280 1206503104 1256834576 1307166224 1357497872 1407829520 1458161168 1508492816 1558824464 1609156288 1659487760 1709819408 1760151232
      - series: mqb_route_oldest_undelivered_age_seconds{job="mqb",instance="a",route="orders"}
        values: 0 0 55.62 122.52 187.8 253.32 321.9 386.82 458.94 526.5 590.82 656.64 729.12 792.9 857.22 947.16 1011.66 1080.78 1153.02 1219.5 1282.2 1350.18 1414.08 1482.36 1549.14 1616.22 1684.02 1746.54 1819.5 1884.72 1950.6 2014.74 2084.64 2152.32 2216.76 2285.16 2352.12
      - series: mqb_route_oldest_undelivered_age_seconds{job="mqb",instance="a",route="customers"}
        values: 55.38 0 49.68 116.52 181.8 247.32 315.9 380.88 452.94 520.5 584.82 650.64 723.18 786.9 851.22 941.16 1005.66 1074.78 1147.02 1213.5 1276.2 1344.18 1408.08 1476.36 1543.14 1610.22 1678.02 1740.6 1813.92 1878.72 1944.6 2008.74 2078.64 2146.32 2210.76 2279.16 2346.12
      - series: mqb_route_role{job="mqb",instance="a",route="orders",role="leader"}
        values: 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1
      - series: mqb_route_role{job="mqb",instance="a",route="orders",role="standby"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_role{job="mqb",instance="a",route="orders",role="paused"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_role{job="mqb",instance="a",route="customers",role="leader"}
        values: 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1
      - series: mqb_route_role{job="mqb",instance="a",route="customers",role="standby"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: mqb_route_role{job="mqb",instance="a",route="customers",role="paused"}
        values: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
      - series: nodejs_eventloop_lag_max_seconds{job="mqb",instance="a"}
        values: 0.158 0.306 0.185 0.036 0.046 0.034 0.058 0.037 0.058 0.038 0.041 0.035 0.065 0.062 0.047 0.078 0.037 0.049 0.039 0.044 0.034 0.123 0.042 0.044 0.037 0.036 0.053 0.041 0.045 0.084 0.373 0.05 0.031 0.062 0.035 0.035 0.034
