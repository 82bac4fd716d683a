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
        # The command `hearsay`, run in a replica's pod, joins the cluster on ports that Linux picks.
        - port: 32768
          endPort: 60999
          protocol: TCP
        - port: 32768
          endPort: 60999
          protocol: UDP
    # Add a `from` that names your ingress controller. The chat believes the header X-Forwarded-For,
    # so whoever reaches this port directly can evade the limit on logins.
    - ports:
        - port: 3000
          protocol: TCP
