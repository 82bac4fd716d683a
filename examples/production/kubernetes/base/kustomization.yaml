# Three replicas of the chat, with its PostgreSQL as the coordinator. Bring your own database.
#
#   kubectl create secret generic chat --from-literal=DATABASE_URL=postgres://chat:secret@db.internal/chat \
#     --from-literal=HEARSAY_KEY="$(openssl rand -base64 32)" --from-literal=SESSION_SECRET="$(openssl rand -base64 32)"
#   kubectl apply --kustomize kubernetes/base
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - services.yaml
  - deployment.yaml
  - poddisruptionbudget.yaml
  - networkpolicy.yaml
