# Packages the binaries that make has built, so that the image and the release archive contain the
# same binaries. The build context is .build. This cannot be a stage of ../Dockerfile, because
# Docker's classic builder runs even the stages that the target does not need.
FROM gcr.io/distroless/static-debian13:nonroot@sha256:f7f8f729987ad0fdf6b05eeeae94b26e6a0f613bdf46feea7fc40f7bd72953e6
ARG OS=linux
ARG ARCH=amd64

LABEL org.opencontainers.image.title="etcd-monitor" \
      org.opencontainers.image.description="Prometheus exporter and operations tool for etcd clusters" \
      org.opencontainers.image.source="https://github.com/etcd-monitor/etcd-monitor" \
      org.opencontainers.image.licenses="Apache-2.0"

COPY ${OS}-${ARCH}/etcd-monitor /bin/etcd-monitor
COPY ${OS}-${ARCH}/etcd-monitor-operator /bin/etcd-monitor-operator
COPY licenses/LICENSE /LICENSE
COPY licenses/${OS} /licenses

# The user is numeric, because Kubernetes cannot verify runAsNonRoot for a user name.
USER 65532:65532
EXPOSE 8080
ENTRYPOINT ["/bin/etcd-monitor"]
