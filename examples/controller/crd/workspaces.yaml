---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: workspaces.example.captf.io
spec:
  group: example.captf.io
  names:
    kind: Workspace
    listKind: WorkspaceList
    plural: workspaces
    singular: workspace
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .status.conditions[?(@.type=="Drifted")].status
      name: Drifted
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: Workspace is a Terraform or OpenTofu module that is kept applied.
          Its deletionPolicy says what deleting it does.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: WorkspaceSpec is what a person asks for.
            properties:
              adoptByName:
                description: After a kill, let an apply without an approval take an
                  object with the planned name, and overwrite its values. That can
                  be an older object.
                type: boolean
              answers:
                description: Answers to status.questions. Each holds once, so one
                  that stays here never answers a later question.
                items:
                  description: Answer settles a question, as captf state recover does.
                  properties:
                    dismiss:
                      description: Forget the question, because the object does not
                        exist or is taken care of. No object is touched.
                      type: boolean
                    import:
                      description: The ID by which the next apply or destroy imports
                        the object of a create.
                      minLength: 1
                      type: string
                    question:
                      description: The id of the question in status.questions.
                      type: string
                  required:
                  - question
                  type: object
                  x-kubernetes-validations:
                  - message: 'give either import or dismiss: true'
                    rule: has(self.__import__) != (has(self.dismiss) && self.dismiss)
                type: array
                x-kubernetes-list-map-keys:
                - question
                x-kubernetes-list-type: map
              approvedPlan:
                description: The hash of the plan that is approved. captf approve
                  copies it from status.plan.
                type: string
              backendConfig:
                description: KEY=VALUE settings for the backend that the root declares.
                  Credentials go into envSecret instead.
                items:
                  type: string
                type: array
              backendWorkspace:
                description: An existing workspace of that backend.
                type: string
              deletionPolicy:
                description: Destroy at once (the default), destroy after an approved
                  plan, or keep the resources and the state.
                enum:
                - Destroy
                - Review
                - Keep
                type: string
              driftEvery:
                description: The time between drift checks, such as 1h30m. None by
                  default.
                pattern: ^([0-9]{1,5}[hms]){1,3}$
                type: string
              envSecret:
                description: A Secret with environment variables for the providers.
                type: string
              fetchEvery:
                description: The time between looks at the branch of a root from git.
                  5m by default, and 0s for never.
                pattern: ^([0-9]{1,5}[hms]){1,3}$
                type: string
              image:
                description: The image with the runtime and, without root, the module.
                type: string
              jobPatch:
                description: A strategic merge patch for each Job, as the text of
                  the file that captf launch --job-patch takes.
                type: string
              nodeSelector:
                additionalProperties:
                  type: string
                description: The labels of the nodes that Jobs may run on.
                type: object
              outputs:
                description: |-
                  The outputs to show in the status. One that is sensitive or contains a value from a Secret is not shown.
                  Without root, outputsSecret then gets only these.
                items:
                  type: string
                type: array
              outputsSecret:
                description: A Secret to write the outputs into. It gets the sensitive
                  ones too, unless the root has its own backend.
                type: string
              passEnv:
                description: 'The TF_ and KUBE_ variables of envSecret that Terraform
                  gets, as with --pass-env: names, or prefixes such as TF_TOKEN_*.'
                items:
                  type: string
                type: array
              paused:
                description: Start no Jobs.
                type: boolean
              policy:
                description: |-
                  The absolute path of a program in the Job's container. It reads the JSON of each plan with changes, and refuses
                  the plan unless it exits with 0. A destroy is not checked.
                pattern: ^/
                type: string
              providerCache:
                description: A PersistentVolumeClaim on which Jobs share their providers.
                type: string
              pullSecrets:
                description: Secrets with the logins for the images.
                items:
                  type: string
                type: array
              refreshEvery:
                description: |-
                  The time between refreshes, which update the state and the outputs. None by default.
                  A refresh also passes changes that were made by hand on to the readers of outputsSecret, so give those review: Deletes.
                pattern: ^([0-9]{1,5}[hms]){1,3}$
                type: string
              remediate:
                description: Apply again when a check finds drift.
                type: boolean
              resources:
                description: The requests and limits of a Job's container.
                properties:
                  limits:
                    additionalProperties:
                      description: Quantity is an amount, such as 500m or 2Gi.
                      pattern: ^[0-9]{1,12}(\.[0-9]{1,9})?([KMGT]i|[mkMGT])?$
                      x-kubernetes-int-or-string: true
                    type: object
                  requests:
                    additionalProperties:
                      description: Quantity is an amount, such as 500m or 2Gi.
                      pattern: ^[0-9]{1,12}(\.[0-9]{1,9})?([KMGT]i|[mkMGT])?$
                      x-kubernetes-int-or-string: true
                    type: object
                type: object
              review:
                description: Which applies wait for approval. None by default.
                enum:
                - Deletes
                - All
                type: string
              root:
                description: 'A root module that runs as it is: a path in the image,
                  or git::URL//DIRECTORY?ref=REF, whose login is in envSecret.'
                type: string
              serviceAccount:
                description: The ServiceAccount of the Jobs. captf-runner by default.
                type: string
              spot:
                description: Let autoscalers evict the pods, so that they get the
                  notice of a spot node.
                type: boolean
              takeOver:
                description: Manage the stack that captf launch has started under
                  this name. It has to stay set.
                type: boolean
              tolerations:
                description: The tolerations of a Job's pod.
                items:
                  description: |-
                    The pod this Toleration is attached to tolerates any taint that matches
                    the triple <key,value,effect> using the matching operator <operator>.
                  properties:
                    effect:
                      description: |-
                        effect indicates the taint effect to match. Empty means match all taint effects.
                        When specified, allowed values are NoSchedule, PreferNoSchedule and NoExecute.
                      type: string
                    key:
                      description: |-
                        key is the taint key that the toleration applies to. Empty means match all taint keys.
                        If the key is empty, operator must be Exists; this combination means to match all values and all keys.
                      type: string
                    operator:
                      description: |-
                        operator represents a key's relationship to the value.
                        Valid operators are Exists, Equal, Lt, and Gt. Defaults to Equal.
                        Exists is equivalent to wildcard for value, so that a pod can
                        tolerate all taints of a particular category.
                        Lt and Gt perform numeric comparisons (requires feature gate TaintTolerationComparisonOperators).
                      type: string
                    tolerationSeconds:
                      description: |-
                        tolerationSeconds represents the period of time the toleration (which must be
                        of effect NoExecute, otherwise this field is ignored) tolerates the taint. By default,
                        it is not set, which means tolerate the taint forever (do not evict). Zero and
                        negative values will be treated as 0 (evict immediately) by the system.
                      format: int64
                      type: integer
                    value:
                      description: |-
                        value is the taint value the toleration matches to.
                        If the operator is Exists, the value should be empty, otherwise just a regular string.
                      type: string
                  type: object
                type: array
              variables:
                description: Values for the module's variables.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              variablesFrom:
                description: Variables whose values come from Secrets and ConfigMaps.
                items:
                  description: VariableSource takes the value of a variable from a
                    Secret or a ConfigMap.
                  properties:
                    configMap:
                      description: ObjectName is the name of an object in the Workspace's
                        namespace.
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    json:
                      description: The value is JSON, not a string. An outputsSecret
                        says that by itself.
                      type: boolean
                    key:
                      description: The key in it. By default the name of the variable.
                      type: string
                    name:
                      description: The variable.
                      type: string
                    secret:
                      description: ObjectName is the name of an object in the Workspace's
                        namespace.
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                  required:
                  - name
                  type: object
                  x-kubernetes-validations:
                  - message: name either a secret or a configMap
                    rule: has(self.secret) != has(self.configMap)
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              volumeClaim:
                description: A PersistentVolumeClaim to mount at /captf/data.
                type: string
            required:
            - image
            type: object
          status:
            description: 'WorkspaceStatus is for people: decisions read only Applied
              and ApplyStarted.'
            properties:
              applied:
                description: It has been Ready, so a missing state is lost.
                type: boolean
              applyStarted:
                description: An apply has started, so there may be resources even
                  if the deletion of the namespace has removed the state.
                type: boolean
              conditions:
                description: Ready, Drifted, Fetched and StateReadable.
                x-kubernetes-preserve-unknown-fields: true
              outputs:
                type: object
                x-kubernetes-preserve-unknown-fields: true
              plan:
                description: The hash of the plan that waits for approval.
                type: string
              questions:
                description: What only a person can settle after a run was interrupted.
                  Answer in spec.answers.
                items:
                  description: Question is about a create, an update, an action or
                    a provisioner that was interrupted.
                  properties:
                    address:
                      description: The resource or the action.
                      type: string
                    blocks:
                      description: The question has stopped a run. Others block nothing,
                        such as that about a resource which may exist twice.
                      type: boolean
                    candidates:
                      description: The import IDs of objects that the create may have
                        made.
                      items:
                        type: string
                      type: array
                    id:
                      description: The name of the question in an answer. No later
                        question has the same.
                      type: string
                    text:
                      description: What is asked, and what each answer does.
                      type: string
                  type: object
                type: array
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
