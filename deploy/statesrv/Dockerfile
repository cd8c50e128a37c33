# The image for deploy/statesrv/kubernetes.yaml. To build it in the root of the repository:
#
#   docker build -f deploy/statesrv/Dockerfile -t localhost/statesrv:dev .
ARG GO_IMAGE=docker.io/library/golang:1.27
FROM --platform=${BUILDPLATFORM:-linux} ${GO_IMAGE} AS build
WORKDIR /src
COPY . .
ARG TARGETARCH
ARG VERSION=unknown
ARG COMMIT=unknown
RUN GOARCH=${TARGETARCH} sh scripts/rootfs.sh statesrv /out

FROM scratch
COPY --from=build /out/statesrv/ /
USER 65532:65532
ENTRYPOINT ["/statesrv"]
