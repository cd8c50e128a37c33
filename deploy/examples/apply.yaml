# Applies the root in root.yaml to the stack demo. If the pod is killed or evicted, the next one finishes the apply.
apiVersion: batch/v1
kind: Job
metadata:
  name: demo-apply
spec:
  backoffLimit: 4
  podReplacementPolicy: Failed # the next pod starts only when the last one has ended
  podFailurePolicy:
    rules:
      - action: FailJob # these exit codes need a change or a person; a lost pod and exit code 3 are retried
        onExitCodes: {containerName: runner, operator: In, values: [1, 2, 4]}
  template:
    spec:
      serviceAccountName: captf-runner
      restartPolicy: Never
      containers:
        - name: runner
          image: localhost/captf-opentofu:dev
          args: [run, --op=apply, --root=/src, --stack=demo]
          volumeMounts: [{name: root, mountPath: /src}]
          securityContext:
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
      volumes: [{name: root, configMap: {name: demo-root}}]
