# What the Kubernetes coordinator needs, in the chat's own namespace.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: chat
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: chat
rules:
  # Each claim, lock and singleton is a Lease. Expired ones are listed and deleted.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list, create, update, delete]
  # The pods find each other in the EndpointSlices of their Service.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: chat
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: chat
subjects:
  - kind: ServiceAccount
    name: chat
