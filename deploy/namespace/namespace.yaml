apiVersion: v1
kind: Namespace
metadata:
  name: captf
  # Deleting the namespace deletes every state and every backup in it, so Argo CD and Flux must not.
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    pod-security.kubernetes.io/enforce: restricted
