# Terraform and the runner, on Debian with sh, git, jq and ssh: it runs a root as it is, and is a base for module images.
# The target bare has only the two programs, so its runtime and providers must be static.
# Terraform after 1.5.7 is under the BUSL: read its terms before you hand this image to others.
#
#   docker build -t localhost/captf-terraform:dev images/terraform
#   docker build -t localhost/captf-terraform-bare:dev --target bare images/terraform
ARG RUNNER=localhost/captf-runner:dev
ARG RUNTIME_IMAGE=official
ARG DISTRIBUTION=docker.io/library/debian:13-slim
# Dependabot updates this line. Before you take a new release, test it: see "Test a newer runtime" in CONTRIBUTING.md.
FROM docker.io/hashicorp/terraform:1.15.5 AS official
FROM ${RUNTIME_IMAGE} AS runtime
# The licence is in this folder. WORKDIR creates the folder in an image that has none, so that the COPY below works.
WORKDIR /usr/share/doc/terraform

FROM ${DISTRIBUTION} AS distribution
ARG PACKAGES="ca-certificates git jq openssh-client"
RUN [ -z "$PACKAGES" ] || { apt-get update && apt-get install -y --no-install-recommends $PACKAGES && rm -rf /var/lib/apt/lists/*; }
# ssh refuses to run as a user without an entry.
RUN echo captf:x:65532:65532::/captf/work:/bin/sh >>/etc/passwd && echo captf:x:65532: >>/etc/group

FROM ${RUNNER} AS bare
COPY --from=runtime /bin/terraform /captf/runtime
COPY --from=runtime /usr/share/doc/terraform/ /usr/share/doc/terraform/
LABEL captf.io/runtime="terraform"

FROM ${RUNNER} AS stock
COPY --from=distribution / /
COPY --from=runtime /bin/terraform /captf/runtime
COPY --from=runtime /usr/share/doc/terraform/ /usr/share/doc/terraform/
LABEL captf.io/runtime="terraform"
