# OpenTofu and the runner, on Debian with sh, git, jq and ssh: it runs a root as it is, and is a base for module images.
# The target bare has only the two programs, so its runtime and providers must be static.
#
#   docker build -t localhost/captf-opentofu:dev images/opentofu
#   docker build -t localhost/captf-opentofu-bare:dev --target bare images/opentofu
ARG RUNNER=localhost/captf-runner:dev
ARG RUNTIME_IMAGE=official
ARG DISTRIBUTION=docker.io/library/debian:13-slim
# Dependabot updates this line. Before you take a new release, test it: see "Test a newer runtime" in CONTRIBUTING.md.
FROM ghcr.io/opentofu/opentofu:1.13.15-minimal AS official
FROM ${RUNTIME_IMAGE} AS runtime

FROM ${DISTRIBUTION} AS distribution
ARG PACKAGES="ca-certificates git jq openssh-client"
RUN [ -z "$PACKAGES" ] || { apt-get update && apt-get install -y --no-install-recommends $PACKAGES && rm -rf /var/lib/apt/lists/*; }
# ssh refuses to run as a user without an entry.
RUN echo captf:x:65532:65532::/captf/work:/bin/sh >>/etc/passwd && echo captf:x:65532: >>/etc/group

FROM ${RUNNER} AS bare
COPY --from=runtime /usr/local/bin/tofu /captf/runtime
LABEL captf.io/runtime="opentofu"

FROM ${RUNNER} AS stock
COPY --from=distribution / /
COPY --from=runtime /usr/local/bin/tofu /captf/runtime
LABEL captf.io/runtime="opentofu"
