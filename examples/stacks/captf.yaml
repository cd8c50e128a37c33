defaults:
  image: localhost/captf-opentofu:dev
stacks:
  network:
    file: network
  app:
    file: app
    var-from: [cidr=network.cidr]
