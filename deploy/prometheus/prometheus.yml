# Scrapes the agents and looks at them by the rules beside this file:
#
#   promtool check config prometheus.yml && prometheus --config.file prometheus.yml
#
# Put the agents' HEARSAY_METRICS_TOKEN, which opens only /metrics, in the file `hearsay-metrics-token`.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [hearsay.rules.yml]

scrape_configs:
  - job_name: hearsay
    metrics_path: /metrics
    authorization:
      type: Bearer
      credentials_file: hearsay-metrics-token
    # For agents with --http-tls-cert:
    # scheme: https
    # tls_config: { ca_file: hearsay-ca.pem }
    static_configs:
      - targets: ["10.0.0.5:4001", "10.0.0.6:4001", "10.0.0.7:4001"]
    # One DNS name for all agents, as in deploy/compose.yaml, instead of the targets:
    # dns_sd_configs:
    #   - { names: [agents], type: A, port: 4001 }
    # The pods of deploy/kubernetes, likewise: ready or not, by the one port that has metrics.
    # kubernetes_sd_configs:
    #   - { role: pod, namespaces: { names: [hearsay] } }
    # relabel_configs:
    #   - { source_labels: [__meta_kubernetes_pod_container_port_name], regex: http, action: keep }
    #   - { source_labels: [__meta_kubernetes_pod_name], target_label: instance }
