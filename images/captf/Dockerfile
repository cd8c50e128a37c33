# captf for pipelines, with the programs that it and examples/pipelines start. It has no entrypoint and runs as root,
# because CI services start their own shell in a job's image. From the root of the repository:
#
#   docker build -f images/captf/Dockerfile -t localhost/captf:dev .
ARG GO_IMAGE=docker.io/library/golang:1.27
ARG DISTRIBUTION=docker.io/library/debian:13-slim
FROM --platform=${BUILDPLATFORM:-linux} ${GO_IMAGE} AS build
WORKDIR /src
COPY . .
ARG TARGETARCH
ARG VERSION=unknown
ARG COMMIT=unknown
RUN GOARCH=${TARGETARCH} sh scripts/rootfs.sh captf /out

FROM ${DISTRIBUTION}
ARG PACKAGES="ca-certificates curl git git-lfs jq"
RUN [ -z "$PACKAGES" ] || { apt-get update && apt-get install -y --no-install-recommends $PACKAGES && rm -rf /var/lib/apt/lists/*; }
# A CI service checks out as another user. git would refuse that repository, and captf would upload less of it.
RUN git config --system safe.directory '*'
COPY --from=build /out/captf/usr/ /usr/
COPY --from=build /out/captf/captf /usr/local/bin/captf
ARG VERSION=unknown
LABEL org.opencontainers.image.title="captf" \
      org.opencontainers.image.source="https://github.com/captf/captf-runner" \
      org.opencontainers.image.version="${VERSION}"
CMD ["captf"]
