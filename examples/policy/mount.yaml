# Mounts the ConfigMap policies. It is a patch for --job-patch, for a Workspace's jobPatch, and for a Job of your own,
# which also needs the image and the argument --policy=/check-plan:
#
#   kubectl patch --local -f deploy/examples/apply.yaml --patch-file examples/policy/mount.yaml -o yaml
spec:
  template:
    spec:
      containers: [{name: runner, volumeMounts: [{name: policies, mountPath: /policies, readOnly: true}]}]
      volumes: [{name: policies, configMap: {name: policies}}]
