# steps.yaml names these after the Deployment, and drops the account if the Deployment has its own.
# The account "default" gets no rights, because other pods share it.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: DEPLOYMENT-tenure
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: DEPLOYMENT-tenure
rules:
  # No resourceNames: each member makes a Lease with a new name.
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, watch, create, update, delete]}
  - {apiGroups: [""], resources: [pods], verbs: [list, patch]} # for --pod-label
---
# Its name also gets that of the account. So the old pods keep their rights in a rollout to another account.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: DEPLOYMENT-tenure
  labels: {tenure: rights}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: DEPLOYMENT-tenure}
subjects:
  - {kind: ServiceAccount, name: ACCOUNT}
