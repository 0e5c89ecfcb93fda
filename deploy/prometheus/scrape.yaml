# Prometheus configuration that monitors one licet cluster. Use one job for each cluster, with a name that starts
# with "licet": the alerts identify clusters by their job.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yaml

scrape_configs:
  - job_name: licet
    # If the API uses TLS, set this to https. Also set tls_config.ca_file unless a public CA issued its certificates.
    scheme: http
    metrics_path: /metrics
    authorization:
      # A copy of the token in auth.metrics_token_file. Only Prometheus should be able to read it.
      credentials_file: metrics.token
    static_configs:
      - targets: ["127.0.0.1:7001", "127.0.0.1:7002", "127.0.0.1:7003"]
