# The reference controller. From the root of the repository:
#
#   docker build -f examples/controller/Dockerfile -t localhost/captf-example-controller:dev .
ARG GO_IMAGE=docker.io/library/golang:1.27
FROM --platform=${BUILDPLATFORM:-linux} ${GO_IMAGE} AS build
WORKDIR /src
COPY . .
ARG TARGETARCH
RUN CGO_ENABLED=0 GOARCH=${TARGETARCH} go build -C examples/controller -trimpath -ldflags '-s -w' -o /out/controller .

FROM scratch
COPY --from=build /out/controller /controller
USER 65532:65532
ENTRYPOINT ["/controller"]
