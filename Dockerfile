# Builds the image from source. make docker-build and releases use deploy/release.Dockerfile, and a
# test checks that the two files match.

# Go cross-compiles without emulation. Docker's classic builder sets neither BUILDPLATFORM nor
# TARGETARCH, and interprets "linux" as the host's platform.
ARG BUILDPLATFORM=linux

# As in the workflows, the tag follows Go's patch releases.
FROM --platform=${BUILDPLATFORM} docker.io/library/golang:1.27-trixie AS build
WORKDIR /src

COPY go.mod go.sum ./
RUN go mod download

COPY . .
ARG TARGETARCH
ARG OS=linux
ARG ARCH=${TARGETARCH}
RUN arch="${ARCH:-$(go env GOARCH)}" && \
    make crossbuild linked-licenses PLATFORMS="$OS/$arch" && \
    mv ".build/$OS-$arch" .build/programs

FROM gcr.io/distroless/static-debian13:nonroot@sha256:f7f8f729987ad0fdf6b05eeeae94b26e6a0f613bdf46feea7fc40f7bd72953e6
ARG OS=linux

LABEL org.opencontainers.image.title="etcd-monitor" \
      org.opencontainers.image.description="Prometheus exporter and operations tool for etcd clusters" \
      org.opencontainers.image.source="https://github.com/etcd-monitor/etcd-monitor" \
      org.opencontainers.image.licenses="Apache-2.0"

COPY --from=build /src/.build/programs/etcd-monitor /bin/etcd-monitor
COPY --from=build /src/.build/programs/etcd-monitor-operator /bin/etcd-monitor-operator
COPY --from=build /src/.build/licenses/LICENSE /LICENSE
COPY --from=build /src/.build/licenses/${OS} /licenses

# The user is numeric, because Kubernetes cannot verify runAsNonRoot for a user name.
USER 65532:65532
EXPOSE 8080
ENTRYPOINT ["/bin/etcd-monitor"]
