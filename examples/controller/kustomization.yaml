# This file fails to build, on purpose. It once listed the Namespace and the CRD, and an apply that prunes would delete
# them. Without any file here, Argo CD and Flux would apply hello.yaml, and prune too.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - MOVED to examples/controller/install. Before you switch, read docs/upgrading.md
