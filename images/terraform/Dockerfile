# Terraform and the runner, on Debian with sh, git and ssh: it runs a root as it is, and is a base for module images.
# The target bare has only the two programs, so its runtime and providers must be static.
# Terraform after 1.5.7 is under the BUSL: read its terms before you hand this image to others.
#
#   docker build -t localhost/captf-terraform:dev images/terraform
#   docker build -t localhost/captf-terraform-bare:dev --target bare images/terraform
ARG RUNNER=localhost/captf-runner:dev
ARG RUNTIME_IMAGE=hashicorp/terraform:1.15.5
ARG DISTRIBUTION=debian:12-slim
FROM ${RUNTIME_IMAGE} AS runtime

FROM ${DISTRIBUTION} AS distribution
ARG PACKAGES="ca-certificates git openssh-client"
RUN [ -z "$PACKAGES" ] || { apt-get update && apt-get install -y --no-install-recommends $PACKAGES && rm -rf /var/lib/apt/lists/*; }
# ssh refuses to run as a user without an entry.
RUN echo captf:x:65532:65532::/captf/work:/bin/sh >>/etc/passwd && echo captf:x:65532: >>/etc/group

FROM ${RUNNER} AS bare
COPY --from=runtime /bin/terraform /captf/runtime
LABEL captf.io/runtime="terraform"

FROM ${RUNNER} AS stock
COPY --from=distribution / /
COPY --from=runtime /bin/terraform /captf/runtime
LABEL captf.io/runtime="terraform"
