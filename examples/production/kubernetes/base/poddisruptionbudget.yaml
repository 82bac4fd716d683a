# Every cluster upgrade drains the nodes, and a drain ignores the Deployment's strategy. Without this
# budget, it would stop all replicas on a node at once. If those are all that you have, the service
# is down, and its maps and rate limits are lost.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: chat
  labels:
    app.kubernetes.io/name: chat
spec:
  maxUnavailable: 1
  # While two or more replicas are unready, a drain waits, even if they keep crashing. With
  # `unhealthyPodEvictionPolicy: AlwaysAllow` it would evict them, but also replicas that are only
  # overloaded and may have the last copy of a map.
  selector:
    matchLabels:
      app.kubernetes.io/name: chat
