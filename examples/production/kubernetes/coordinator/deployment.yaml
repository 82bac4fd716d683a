# What differs from ../base/deployment.yaml.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: chat
spec:
  template:
    spec:
      serviceAccountName: chat
      automountServiceAccountToken: true
      containers:
        - name: chat
          env:
            - name: HEARSAY_COORDINATOR
              value: kubernetes:chat-peers
