# The name that agents join by: it resolves to the address of each pod, also of those that are not
# ready, since they are members all the same.
apiVersion: v1
kind: Service
metadata:
  name: hearsay-gossip
  labels:
    app.kubernetes.io/name: hearsay
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: hearsay
  ports:
    - name: gossip-tcp
      port: 7946
      protocol: TCP
      targetPort: gossip-tcp
    - name: gossip-udp
      port: 7946
      protocol: UDP
      targetPort: gossip-udp
    - name: links
      port: 8946
      protocol: TCP
      targetPort: links
---
# The HTTP API of any agent that is ready.
apiVersion: v1
kind: Service
metadata:
  name: hearsay-http
  labels:
    app.kubernetes.io/name: hearsay
spec:
  # A client that stays with one agent reads its own writes, and they keep their order. It moves when
  # that pod stops being ready. The price: the pod that a rollout replaces last gets only new clients,
  # and the retries of a crashed pod's clients fail until Kubernetes has noticed.
  sessionAffinity: ClientIP
  selector:
    app.kubernetes.io/name: hearsay
  ports:
    - name: http
      port: 4001
      protocol: TCP
      targetPort: http
