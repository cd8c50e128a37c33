# The root module of the examples. For one of your own, run: kubectl create configmap demo-root --from-file=FOLDER
apiVersion: v1
kind: ConfigMap
metadata:
  name: demo-root
data:
  main.tf: |
    resource "terraform_data" "greeting" {
      input = "hello from a Job"
    }

    output "greeting" {
      value = terraform_data.greeting.output
    }
