# Packs the binaries that make has compiled, so that the image has the same ones as the release
# archive. Its context is .build. It cannot be a stage of ../Dockerfile, because Docker's classic
# builder also runs the stages that the result does not need.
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

# By number: Kubernetes' runAsNonRoot cannot check a name.
USER 65532:65532
EXPOSE 8080
ENTRYPOINT ["/bin/etcd-monitor"]
