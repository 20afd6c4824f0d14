global:
  scrape_interval: 15s
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: mqb
    static_configs:
      - targets: ["mqb:9090"]
