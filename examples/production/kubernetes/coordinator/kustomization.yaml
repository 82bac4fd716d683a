# The same replicas, with Kubernetes as the coordinator in place of PostgreSQL. Create the secret as
# ../base/kustomization.yaml shows, and then:
#
#   kubectl apply --kustomize kubernetes/coordinator
#
# Each purchase takes a lock, which here is a Lease object. So purchases load the API server, and
# they wait or fail while it is away. Prefer ../base if your application locks in its requests.
#
# Choose before the first deploy. A rolling deploy cannot change the coordinator: a new replica needs
# a lock to start, and gets none until the last replica with the other coordinator has left.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
  - role.yaml
patches:
  - path: deployment.yaml
