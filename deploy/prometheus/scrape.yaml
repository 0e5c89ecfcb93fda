# Prometheus configuration that monitors one licet cluster. Use one job for each cluster, with a name that starts
# with "licet": the alerts identify clusters by their job.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yaml

scrape_configs:
  - job_name: licet
    # For the cluster of the quick start, which has no TLS, use http and remove tls_config.
    scheme: https
    tls_config:
      # A copy of /etc/licet/ca.pem. Remove this if a public CA issued the API's certificates.
      ca_file: ca.pem
    metrics_path: /metrics
    authorization:
      # A copy of /etc/licet/metrics.token. Only Prometheus should be able to read it.
      credentials_file: metrics.token
    static_configs:
      - targets: ["bordeaux.example:7001", "lyon.example:7001", "paris.example:7001"]
