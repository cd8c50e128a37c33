# Optional: lets the kubernetes provider look for an object after a kill, so that a retry asks less often. That helps
# with objects that the Job's own account cannot get or list, as in another cluster.
# The provider must also be allowed to list that object's kind. Change the subject to the account that it uses.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: captf-list-crds
rules:
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: captf-list-crds
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: captf-list-crds
subjects:
  - kind: ServiceAccount
    name: captf-runner
    namespace: demo
