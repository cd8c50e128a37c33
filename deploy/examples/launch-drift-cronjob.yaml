# Checks the stack prod, which `captf launch apply` has applied, for drift every night. The check takes the root module,
# the variables and the credentials of the last apply, so this file has none of them. Drift fails the Job with exit code 5.
# Apply it in the stack's namespace.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: captf-drift
---
# What a launch needs to start its Job, follow it and record its outcome. Like every account that may create a Job, this
# one can read all states of the namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: captf-drift
rules:
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, create, patch, delete]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list]
  - apiGroups: [""]
    resources: [pods/log, configmaps]
    verbs: [get]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list, create, update, patch, delete]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list, create, update, delete]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
  - apiGroups: [""]
    resources: [limitranges] # to give the pod default requests, without which a quota may refuse it
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: captf-drift
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: captf-drift
subjects:
  - kind: ServiceAccount
    name: captf-drift
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: prod-drift
spec:
  schedule: "17 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      activeDeadlineSeconds: 7200 # or a pod that cannot start would hold up every later check, and fail no Job
      backoffLimit: 2
      podFailurePolicy: # a killed pod and exit code 3 are retried
        rules:
          - action: FailJob
            onExitCodes: {containerName: captf, operator: In, values: [1, 2, 4, 5]}
      template:
        spec:
          serviceAccountName: captf-drift
          restartPolicy: Never
          containers:
            - name: captf
              image: localhost/captf:dev # from images/captf
              command: [captf, launch, drift, prod, --fail-on-drift]
              resources: {requests: {cpu: 10m, memory: 64Mi}}
              securityContext:
                runAsNonRoot: true
                runAsUser: 65532 # the image's own user is root
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
                seccompProfile: {type: RuntimeDefault}
