apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: hearsay
  labels:
    app.kubernetes.io/name: hearsay
spec:
  serviceName: hearsay-gossip
  replicas: 3
  # They find each other whoever comes first.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels:
      app.kubernetes.io/name: hearsay
  template:
    metadata:
      labels:
        app.kubernetes.io/name: hearsay
      # /metrics needs the metrics token, which a prometheus.io/scrape annotation cannot supply. Use
      # the job in ../prometheus/prometheus.yml, or podmonitor.yaml beside it.
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # More than HEARSAY_SHUTDOWN_DELAY plus 30 s. An agent stays while a successor copies its keys,
      # so for a large store, add the time of that copy.
      terminationGracePeriodSeconds: 40
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: hearsay
      containers:
        - name: agent
          # Built from the Dockerfile of this repository and put where your cluster takes images from.
          image: hearsay:0.17.0
          imagePullPolicy: IfNotPresent
          env:
            # A pod that comes back has the name of before, and another address.
            - name: HEARSAY_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: HEARSAY_ADVERTISE
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: HEARSAY_JOIN
              value: hearsay-gossip
            # The Service still sends requests for a few seconds after SIGTERM.
            - name: HEARSAY_SHUTDOWN_DELAY
              value: 5s
            # An agent that reaches no other cannot tell whether they are lost or it is cut off. One
            # that clients still reach is more likely the survivor, and Kubernetes takes the pods of a
            # lost node out of the Service by itself. The price: if clients do reach an agent that is
            # cut off, they can read old values. Such an agent still refuses conditional writes.
            - name: HEARSAY_READY_WHEN_CUT_OFF
              value: "true"
            - name: HEARSAY_KV_MAX_BYTES
              value: 64MiB
            # Under this memory limit, Node would collect garbage after every MiB that it allocates.
            - name: NODE_OPTIONS
              value: --max-semi-space-size=16
            - name: HEARSAY_KEY
              valueFrom:
                secretKeyRef:
                  name: hearsay
                  key: gossip-key
            - name: HEARSAY_TOKEN
              valueFrom:
                secretKeyRef:
                  name: hearsay
                  key: http-token
            - name: HEARSAY_METRICS_TOKEN
              valueFrom:
                secretKeyRef:
                  name: hearsay
                  key: metrics-token
                  optional: true
          ports:
            - name: gossip-tcp
              containerPort: 7946
              protocol: TCP
            - name: gossip-udp
              containerPort: 7946
              protocol: UDP
            - name: links
              containerPort: 8946
              protocol: TCP
            - name: http
              containerPort: 4001
              protocol: TCP
          startupProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 2
            failureThreshold: 30
          livenessProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 5
            timeoutSeconds: 2
          # See "Sizing" in docs/operations/agent.md. Memory: 100 MiB plus four times HEARSAY_KV_MAX_BYTES.
          resources:
            requests:
              cpu: 500m
              memory: 356Mi
            limits:
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
