# A module with a provider. The provider's mirror is in the image, so a Job downloads nothing.
#
#   docker build -f images/examples/mirror/Dockerfile -t localhost/captf-example-mirror:dev .
ARG BASE=localhost/captf-opentofu:dev
ARG GO_IMAGE=docker.io/library/golang:1.27
# This provider is in no registry. For those that are, `tofu providers mirror -platform=linux_amd64 DIR` writes the mirror.
FROM --platform=${BUILDPLATFORM:-linux} ${GO_IMAGE} AS build
WORKDIR /src
COPY scripts/tools/probe/ .
ARG TARGETARCH
RUN export CGO_ENABLED=0 GOARCH=${TARGETARCH} && go build -trimpath -ldflags '-s -w' \
    -o "/out/providers/example.test/captf/probe/0.1.0/linux_$(go env GOARCH)/terraform-provider-probe_v0.1.0" .

FROM ${BASE}
COPY images/examples/mirror/module/ /captf/module/
COPY --from=build /out/providers/ /captf/providers/
