# `kubectl apply -k deploy/base` lets Jobs run in the namespace captf. For another namespace, change the name here.
#
# Do not add the Namespace: `kubectl delete -k` would then delete every state. deploy/namespace has it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: captf
resources: # `make generate` copies these from the folder above, where kustomize may not read
  - rbac.yaml
  - launch.yaml
