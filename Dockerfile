# Only the runner: the image for a Job's init container, and the base of the images in images/.
#
#   docker build -t localhost/captf-runner:dev .
ARG GO_IMAGE=docker.io/library/golang:1.27
FROM --platform=${BUILDPLATFORM:-linux} ${GO_IMAGE} AS build
WORKDIR /src
COPY . .
ARG TARGETARCH
ARG VERSION=unknown
ARG COMMIT=unknown
RUN GOARCH=${TARGETARCH} sh scripts/rootfs.sh captf-runner /out

FROM scratch
COPY --from=build /out/captf-runner/ /
COPY --from=build --chown=65532:65532 /out/empty/ /captf/work/
ARG VERSION=unknown
LABEL org.opencontainers.image.title="captf-runner" \
      org.opencontainers.image.source="https://github.com/captf/captf-runner" \
      org.opencontainers.image.version="${VERSION}" \
      captf.io/contract="1"
USER 65532:65532
WORKDIR /captf/work
ENTRYPOINT ["/captf-runner"]
