# The stock image with conftest and the script. mount.yaml brings the rules.
#
#   docker build -t localhost/captf-policy:dev examples/policy
ARG BASE=localhost/captf-opentofu:dev
ARG CONFTEST=docker.io/openpolicyagent/conftest:v0.68.0
FROM ${CONFTEST} AS conftest

FROM ${BASE}
COPY --from=conftest /conftest /usr/local/bin/conftest
COPY check-plan /check-plan
