# Point your Ingress or Gateway at this Service. It lists only the replicas that are ready.
apiVersion: v1
kind: Service
metadata:
  name: chat
  labels:
    app.kubernetes.io/name: chat
spec:
  selector:
    app.kubernetes.io/name: chat
  ports:
    - name: http
      port: 80
      protocol: TCP
      targetPort: http
---
# The replicas find each other by this name. It also lists those that are not ready, because a
# replica becomes ready only after it has found the others. So send no requests here.
apiVersion: v1
kind: Service
metadata:
  name: chat-peers
  labels:
    app.kubernetes.io/name: chat
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: chat
  ports:
    - name: tcp-gossip
      port: 7946
      protocol: TCP
      targetPort: tcp-gossip
    - name: udp-gossip
      port: 7946
      protocol: UDP
      targetPort: udp-gossip
    - name: tcp-links
      port: 8946
      protocol: TCP
      targetPort: tcp-links
