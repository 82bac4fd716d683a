# Lets the Prometheus Operator scrape the pods of ../kubernetes with their metrics token. Apply it in
# their namespace, and let Prometheus through ../kubernetes/networkpolicy.yaml.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: hearsay
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      app.kubernetes.io/name: hearsay
  podMetricsEndpoints:
    - port: http
      authorization:
        credentials:
          name: hearsay
          key: metrics-token
