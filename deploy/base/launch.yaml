# The permissions of whoever launches Jobs. captf-launch is for a controller that uses runner/launch; a person who runs
# `captf launch` also needs captf-launch-follow. The Jobs themselves need neither, but rbac.yaml. Bind the roles in each
# namespace where Jobs run:
#
#   kubectl create rolebinding captf-launch -n NAMESPACE --clusterrole captf-launch --serviceaccount NAMESPACE:NAME
#   kubectl create rolebinding captf-launch-NAME -n NAMESPACE --clusterrole captf-launch --user NAME
#   kubectl create rolebinding captf-launch-follow-NAME -n NAMESPACE --clusterrole captf-launch-follow --user NAME
#
# A pipeline needs both roles too. If it logs in as a ServiceAccount, write --serviceaccount NAMESPACE:NAME in place of --user NAME.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: captf-launch
rules:
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, create, patch, delete]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list, create, update, patch, delete]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list, create, update, patch, delete]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
  # Optional. Pods get default requests only where no LimitRange could refuse them.
  - apiGroups: [""]
    resources: [limitranges]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: captf-launch-follow
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [delete]
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  - apiGroups: [""]
    resources: [events]
    verbs: [list]
  # To say at once that the Job's ServiceAccount is missing.
  - apiGroups: [""]
    resources: [serviceaccounts]
    verbs: [get]
