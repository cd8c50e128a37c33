defaults:
  image: localhost/captf-opentofu:dev
  file: app
stacks:
  staging:
    var-file: staging.tfvars
  prod:
    var-file: prod.tfvars
    require-approval: true
