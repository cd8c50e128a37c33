# `kubectl apply -k examples/controller/install` installs the controller, and what its Jobs need, in this namespace.
#
# Do not add the Namespace or the CRD: `kubectl delete -k` would then delete every state, or every team's Workspaces.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: captf
resources:
  - ../../../deploy/base
  - controller.yaml
patches:
  # Name your two images here.
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: workspace-controller}
      spec:
        template:
          spec:
            containers:
              - name: controller
                image: localhost/captf-example-controller:dev
                env:
                  - {name: RUNNER_IMAGE, value: "localhost/captf-runner:dev"}
