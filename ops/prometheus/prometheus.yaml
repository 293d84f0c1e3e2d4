# Scrapes one institution on its own machine. See docs/operators/monitoring.md.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - ../alerts.yaml

# If `statusTokenFile` is set, add this to each job:
#   authorization: { credentials_file: /etc/prometheus/stele-status-token }
# If `admin.tls` is set, also add `scheme: https` and a `tls_config`.
scrape_configs:
  - job_name: stele-node
    static_configs:
      - targets: ['127.0.0.1:8546']
  - job_name: stele-custodian
    static_configs:
      - targets: ['127.0.0.1:8650']
  # Remove this job if you run no gateway.
  - job_name: stele-gateway
    static_configs:
      - targets: ['127.0.0.1:8651']
