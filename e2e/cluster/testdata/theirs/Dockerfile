# An image as a user may have it: a distribution and OpenTofu, with nothing of this project.
FROM ghcr.io/opentofu/opentofu:1.13.15-minimal AS runtime
FROM docker.io/library/debian:13-slim AS distribution

FROM scratch
COPY --from=distribution / /
COPY --from=runtime /usr/local/bin/tofu /usr/local/bin/tofu
