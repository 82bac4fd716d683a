apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: chat
  labels:
    app.kubernetes.io/name: chat
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: chat
  policyTypes: [Ingress]
  ingress:
    # Only the replicas reach hearsay's ports.
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: chat
      ports:
        - port: 7946
          protocol: TCP
        - port: 7946
          protocol: UDP
        - port: 8946
          protocol: TCP
    # Add a `from` that names your ingress controller. The chat believes the header X-Forwarded-For,
    # so whoever reaches this port directly can evade the limit on logins.
    - ports:
        - port: 3000
          protocol: TCP
