# The stacks of docs/tutorial.md. Each key is a flag of captf launch.
defaults:
  image: localhost/captf-opentofu:dev
stacks:
  demo:
    file: tutorial
  spot:
    file: eviction
