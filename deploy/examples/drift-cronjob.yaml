# Checks the stack demo for drift every night. The result is in the termination message of the Job's pod. Drift is not an
# error: the exit code is 0. To fail the Job instead, give --fail-on-drift, and add its exit code 5 to the values below.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: demo-drift
spec:
  schedule: "17 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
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
              args: [run, --op=drift, --root=/src, --stack=demo]
              volumeMounts: [{name: root, mountPath: /src}]
              securityContext:
                runAsNonRoot: true
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
                seccompProfile: {type: RuntimeDefault}
          volumes: [{name: root, configMap: {name: demo-root}}]
