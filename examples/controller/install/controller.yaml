# The controller, for the namespace that this is applied to. Its Jobs need deploy/rbac.yaml of the repository's root.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: workspace-controller
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: workspace-controller
rules:
  # create is only for a dry run, which shows whether a Workspace is being deleted together with its CRD.
  - {apiGroups: [example.captf.io], resources: [workspaces], verbs: [list, watch, patch, create]}
  - {apiGroups: [example.captf.io], resources: [workspaces/status], verbs: [update]}
  # The rest is captf-launch, plus watches on Jobs, pods and Secrets. The Leases also serve to elect the leader.
  - {apiGroups: [batch], resources: [jobs], verbs: [get, list, watch, create, patch, delete]}
  - {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [secrets], verbs: [get, list, watch, create, update, patch, delete]}
  - {apiGroups: [""], resources: [configmaps], verbs: [get]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, create, update, patch, delete]}
  - {apiGroups: [""], resources: [events], verbs: [create]}
  - {apiGroups: [""], resources: [limitranges], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: workspace-controller
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: workspace-controller}
subjects:
  - {kind: ServiceAccount, name: workspace-controller}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: workspace-controller
spec:
  replicas: 2
  selector:
    matchLabels: {app: workspace-controller}
  template:
    metadata:
      labels: {app: workspace-controller}
    spec:
      serviceAccountName: workspace-controller
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: workspace-controller}}
      containers:
        - name: controller
          image: localhost/captf-example-controller:dev
          args: ["--namespace=$(NAMESPACE)", "--runner-image=$(RUNNER_IMAGE)", "--metrics-address=:8080", "--probe-address=:8081"]
          env:
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - {name: RUNNER_IMAGE, value: "localhost/captf-runner:dev"}
          ports:
            - {name: metrics, containerPort: 8080}
            - {name: probes, containerPort: 8081}
          livenessProbe: {httpGet: {path: /healthz, port: probes}, timeoutSeconds: 5}
          readinessProbe: {httpGet: {path: /readyz, port: probes}, timeoutSeconds: 5}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
          securityContext:
            runAsNonRoot: true
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
---
apiVersion: v1
kind: Service
metadata:
  name: workspace-controller-metrics
  labels: {app: workspace-controller}
spec:
  clusterIP: None # each replica is scraped, and only the leader counts Jobs
  selector: {app: workspace-controller}
  ports:
    - {name: metrics, port: 8080}
