# What an application with HEARSAY_COORDINATOR=kubernetes needs. Apply it in the application's
# namespace, and give its pods `serviceAccountName: hearsay-coordinator`.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: hearsay-coordinator
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: hearsay-coordinator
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
  name: hearsay-coordinator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: hearsay-coordinator
subjects:
  - kind: ServiceAccount
    name: hearsay-coordinator
