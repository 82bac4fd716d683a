apiVersion: apps/v1
kind: Deployment
metadata:
  name: chat
  labels:
    app.kubernetes.io/name: chat
spec:
  replicas: 3
  # Maps and rate limits exist only in the replicas' memory. So an old replica stops only after a
  # new one is ready and has a copy. The strategy Recreate would lose them in every deploy.
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      app.kubernetes.io/name: chat
  template:
    metadata:
      labels:
        app.kubernetes.io/name: chat
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # More than the shutdown's delay (5 s) plus drainTimeoutMs (25 s). The delay covers the requests
      # that still arrive after SIGTERM, so there is no preStop hook.
      terminationGracePeriodSeconds: 40
      # With the container's settings below, this meets the Pod Security Standard "restricted".
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      # A node that fails should not take all replicas with it.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: chat
          # During a deploy, count only the new replicas, since the old ones are about to go.
          matchLabelKeys: [pod-template-hash]
      containers:
        - name: chat
          # Build it from the example's Dockerfile, and push it to your cluster's registry.
          image: chat:1
          envFrom:
            - secretRef:
                name: chat
          env:
            # With this, the replicas also meet while the coordinator is away.
            - name: HEARSAY_JOIN
              value: chat-peers:7946
          ports:
            - name: http
              containerPort: 3000
              protocol: TCP
            - name: tcp-gossip
              containerPort: 7946
              protocol: TCP
            - name: udp-gossip
              containerPort: 7946
              protocol: UDP
            - name: tcp-links
              containerPort: 8946
              protocol: TCP
          # Never use /ready as a liveness probe: a healthy replica fails it while it joins or stops.
          readinessProbe:
            httpGet:
              path: /ready
              port: http
            periodSeconds: 2
            timeoutSeconds: 2
          resources:
            requests:
              cpu: 100m
              memory: 192Mi
            # There is no CPU limit, because a throttled replica answers late and can lose its locks.
            limits:
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
