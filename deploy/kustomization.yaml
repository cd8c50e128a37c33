# This file fails to build, on purpose. It once listed the Namespace, and an apply that prunes would delete that, with
# every state in it. Without any file here, Argo CD and Flux would apply the folder's other files, and prune too.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - MOVED to deploy/base. Before you switch, read docs/upgrading.md
