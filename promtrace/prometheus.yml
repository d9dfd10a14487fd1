# Scrapes two members and "tenure ui". Start each of them with --listen.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [tenure-rules.yml]
scrape_configs:
  - job_name: tenure
    static_configs:
      - targets: ["10.0.0.1:9100", "10.0.0.2:9100", "10.0.0.3:9100"]
