# The ServiceAccount of the Jobs, with exactly the permissions that it needs: to store a state and its lock, to send
# events, and to store a result that is too large for a termination message. Apply it to each namespace where Jobs run.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: captf-runner
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: captf-runner
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list, create, update, delete]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update]
  - apiGroups: [""]
    resources: [events, configmaps]
    verbs: [create]
  # For wrap, --stack and --unlock-stale: to see whether the pod that holds the lock has ended. And for a pod with more
  # than three containers: to see how much of its result the kubelet keeps.
  - apiGroups: [""]
    resources: [pods]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: captf-runner
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: captf-runner
subjects:
  - kind: ServiceAccount
    name: captf-runner
