apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: workspaces.example.captf.io
spec:
  group: example.captf.io
  names: {kind: Workspace, plural: workspaces}
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
        - {name: Drifted, type: string, jsonPath: '.status.conditions[?(@.type=="Drifted")].status'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          description: A Terraform or OpenTofu module that is kept applied. Its deletionPolicy says what deleting it does.
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [image]
              properties:
                image: {type: string, description: "The image with the runtime and, without root, the module."}
                root:
                  type: string
                  description: "A root module that runs as it is: a path in the image, or git::URL//DIRECTORY?ref=REF, whose login is in envSecret."
                fetchEvery:
                  type: string
                  pattern: '^([0-9]{1,5}[hms]){1,3}$'
                  description: The time between looks at the branch of a root from git. 5m by default, and 0s for never.
                variables: {type: object, x-kubernetes-preserve-unknown-fields: true, description: Values for the module's variables.}
                variablesFrom:
                  type: array
                  description: Variables whose values come from Secrets and ConfigMaps.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    oneOf: [{required: [secret]}, {required: [configMap]}]
                    properties:
                      name: {type: string, description: The variable.}
                      secret: {type: string, maxLength: 253, pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$'}
                      configMap: {type: string, maxLength: 253, pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$'}
                      key: {type: string, description: The key in it. By default the name of the variable.}
                      json: {type: boolean, description: "The value is JSON, not a string. An outputsSecret says that by itself."}
                outputs: {type: array, items: {type: string}, description: The outputs to show in the status. One that is sensitive or contains a value from a Secret is not shown.}
                outputsSecret: {type: string, description: "A Secret to write the outputs into, sensitive ones too."}
                deletionPolicy:
                  type: string
                  enum: [Destroy, Review, Keep]
                  description: Destroy at once (the default), destroy after an approved plan, or keep the resources and the state.
                envSecret: {type: string, description: A Secret with environment variables for the providers.}
                volumeClaim: {type: string, description: A PersistentVolumeClaim to mount at /captf/data.}
                providerCache: {type: string, description: A PersistentVolumeClaim on which Jobs share their providers.}
                serviceAccount: {type: string, description: The ServiceAccount of the Jobs. captf-runner by default.}
                pullSecrets: {type: array, items: {type: string}, description: Secrets with the logins for the images.}
                resources:
                  type: object
                  description: The requests and limits of a Job's container.
                  properties:
                    requests: &quantities
                      type: object
                      additionalProperties:
                        x-kubernetes-int-or-string: true
                        pattern: '^[0-9]{1,12}(\.[0-9]{1,9})?([KMGT]i|[mkMGT])?$'
                    limits: *quantities
                nodeSelector: {type: object, additionalProperties: {type: string}, description: The labels of the nodes that Jobs may run on.}
                tolerations:
                  type: array
                  description: The tolerations of a Job's pod.
                  items:
                    type: object
                    properties:
                      key: {type: string}
                      operator: {type: string}
                      value: {type: string}
                      effect: {type: string}
                      tolerationSeconds: {type: integer, format: int64}
                driftEvery:
                  type: string
                  pattern: '^([0-9]{1,5}[hms]){1,3}$' # one that Go cannot parse would stop the whole watch
                  description: The time between drift checks, such as 1h30m. None by default.
                remediate: {type: boolean, description: Apply again when a check finds drift.}
                review: {type: string, enum: [Deletes, All], description: Which applies wait for approval. None by default.}
                approvedPlan: {type: string, description: Copy status.plan here to approve it.}
                paused: {type: boolean, description: Start no Jobs.}
            status:
              type: object
              properties:
                conditions: {type: array, items: {type: object, x-kubernetes-preserve-unknown-fields: true}, description: "Ready, Drifted and Fetched."}
                outputs: {type: object, x-kubernetes-preserve-unknown-fields: true}
                applied: {type: boolean, description: "It has been Ready, so a missing state is lost."}
                plan: {type: string, description: The hash of the plan that waits for approval.}
