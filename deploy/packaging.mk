# Part of the Makefile: release archives, container images and installation.

# A workflow's token can write only to the repository owner's packages, and image names must be lower case.
REPOSITORY = $(or $(GITHUB_REPOSITORY),etcd-monitor/etcd-monitor)
OWNER = $(shell dirname '$(REPOSITORY)' | LC_ALL=C tr A-Z a-z)
IMAGE ?= ghcr.io/$(OWNER)/etcd-monitor
PREFIX ?= /usr/local
PLATFORMS = linux/amd64 linux/arm64 linux/ppc64le linux/s390x darwin/amd64 darwin/arm64 windows/amd64 windows/arm64

##@ Building and installing
.PHONY: all build-linux build-windows build-all
all: clean deps build test ## run clean, deps, build and test

build-linux: ## build bin/etcd-monitor_unix for linux/amd64
	GOOS=linux GOARCH=amd64 $(BUILD) -o bin/etcd-monitor_unix ./cmd/etcd-monitor

build-windows: ## build bin/etcd-monitor.exe for windows/amd64
	GOOS=windows GOARCH=amd64 $(BUILD) -o bin/etcd-monitor.exe ./cmd/etcd-monitor

build-all: build build-linux build-windows ## run build, build-linux and build-windows

# promu crossbuild sets GOOS and GOARCH, runs make PREFIX=.build/OS-ARCH build, and expects the
# binaries of .promu.yml there (base/rootfs/builder.sh in prometheus/golang-builder). Any other
# PREFIX is meant for make install, and a build must not write to it.
ifneq ($(filter .build/$(GOOS)-%,$(PREFIX)),)
build: $(PREFIX)/etcd-monitor $(PREFIX)/etcd-monitor-operator

.PHONY: $(PREFIX)/etcd-monitor $(PREFIX)/etcd-monitor-operator
$(PREFIX)/etcd-monitor $(PREFIX)/etcd-monitor-operator:
	$(BUILD) -o $@$(if $(filter windows,$(GOOS)),.exe) ./cmd/$(@F)
endif

##@ Releasing
.PHONY: crossbuild linked-licenses tarballs release reproducible
# The build user and branch are fixed, so that two builds of the same commit are identical.
crossbuild: BUILD_USER = release
crossbuild: BRANCH = HEAD
# The umask matters because the image keeps the modes of these files and runs as a different user.
# On macOS, make ignores .SHELLFLAGS, so the loop needs its own set -e.
crossbuild: ## build .build/OS-ARCH/etcd-monitor for each of PLATFORMS, plus the operator for Linux
	@set -e; umask 022; for p in $(PLATFORMS); do os=$${p%/*} arch=$${p#*/} ext=; [ $$os != windows ] || ext=.exe; \
		echo "$$os-$$arch"; rm -rf .build/$$os-$$arch; \
		GOOS=$$os GOARCH=$$arch $(BUILD) -o .build/$$os-$$arch/etcd-monitor$$ext ./cmd/etcd-monitor; \
		[ $$os != linux ] || GOOS=linux GOARCH=$$arch $(BUILD) -o .build/$$os-$$arch/etcd-monitor-operator ./cmd/etcd-monitor-operator; done

linked-licenses:
	tools/release.sh licenses $(PLATFORMS)

tarballs: crossbuild linked-licenses ## build only the archives, in .tarballs
	rm -rf .tarballs && mkdir .tarballs
	tools/release.sh archives .tarballs $(PLATFORMS)
	cd .tarballs && sha256sum *.tar.gz | tee sha256sums.txt

release: build crossbuild linked-licenses ## build all release files in .release; PLATFORMS=linux/amd64 selects one platform
	rm -rf .release && mkdir .release
	tools/release.sh archives .release $(PLATFORMS)
	tools/release.sh packages .release $(PLATFORMS)
	tools/release.sh sboms .release $(PLATFORMS)
	tools/release.sh chart .release
	cd .release && export LC_ALL=C && sha256sum etcd-monitor* | tee sha256sums.txt

# The second build uses a different directory, branch and umask, and an empty build cache.
reproducible: PLATFORMS = linux/$(ARCH)
reproducible: ## build the release of the last commit twice, for this architecture, and compare the checksums
	@dir=$$(mktemp -d); trap 'chmod -R u+w "$$dir"; rm -rf "$$dir"' EXIT; \
		git clone -q . "$$dir/first"; $(MAKE) -C "$$dir/first" release PLATFORMS='$(PLATFORMS)'; \
		umask 077; git clone -q . "$$dir/again"; git -C "$$dir/again" checkout -q -b again; \
		GOCACHE="$$dir/cache" $(MAKE) -C "$$dir/again" release PLATFORMS='$(PLATFORMS)'; \
		diff "$$dir"/{first,again}/.release/sha256sums.txt; echo "both builds have the same checksums"

# Only root can start the systemd instance that tests the deb package. sudo resets PATH, which the
# tests need to find go.
AS_ROOT = $(if $(SUDO),-exec "$(SUDO) --preserve-env env 'PATH=$$PATH' 'HOME=$$HOME'")

.PHONY: test-release
test-release: PLATFORMS = linux/$(ARCH)
test-release: ## install the packages, an archive and the module outside the checkout, and run each against etcd (as root, or with SUDO=sudo)
	$(MAKE) release PLATFORMS='$(PLATFORMS)'
	ETCD_MONITOR_RELEASE='$(CURDIR)/.release' $(ALL_TIERS) $(GO) test $(AS_ROOT) -count 1 -v -timeout 30m -run '^Test(Release|Systemd)' ./internal/tests/deploytest

# The release workflow calls the following targets. They need gh, docker, helm and GH_TOKEN. New
# GitHub packages are private, so make the image and the chart public after the first release.
TAG ?= v$(VERSION)
CHARTS ?= oci://ghcr.io/$(OWNER)/charts
REGISTRY = $(firstword $(subst /, ,$(IMAGE)))
REGISTRY_USER ?= $(GITHUB_ACTOR)
IMAGE_ARCHS = amd64 arm64
# pack_image builds the image. Its arguments are the architecture and the -t flags.
pack_image = docker build -f deploy/release.Dockerfile --platform linux/$(1) --build-arg ARCH=$(1) \
	--label org.opencontainers.image.source=https://github.com/$(REPOSITORY) $(2) .build

.PHONY: check-tag publish-files publish-image publish-chart
check-tag: ## check that TAG matches VERSION, and that the version is in the changelog and has been recorded
	@[ "$$TAG" = 'v$(VERSION)' ] || { echo "the tag is $$TAG, but the file VERSION has $(VERSION)"; exit 1; }
	@grep -qxF '## $(VERSION)' CHANGELOG.md || { echo "CHANGELOG.md has no section $(VERSION)"; exit 1; }
	@grep -qxF '## $(VERSION)' cmd/etcd-monitor/testdata/released-names.txt || { echo "$(VERSION) is not recorded: run make record-release"; exit 1; }
check-tag: export TAG := $(TAG)

publish-files:
	awk '/^## / { ours = $$2 == "$(VERSION)"; next } ours' CHANGELOG.md | \
		sed -E 's|\]\(([^):]+)\)|](https://github.com/$(REPOSITORY)/blob/v$(VERSION)/\1)|g' > .build/notes.md
	gh release create 'v$(VERSION)' --verify-tag --title 'v$(VERSION)' --notes-file .build/notes.md .release/*

# deploy/release.Dockerfile runs no commands, so no emulation is needed. The workflow attests the
# digest that this target prints.
publish-image:
	echo "$$GH_TOKEN" | docker login $(REGISTRY) -u '$(REGISTRY_USER)' --password-stdin
	set -e; for arch in $(IMAGE_ARCHS); do \
		$(call pack_image,$$arch,-t $(IMAGE):$(VERSION)-$$arch); docker push $(IMAGE):$(VERSION)-$$arch; done
	docker buildx imagetools create -t $(IMAGE):$(VERSION) -t $(IMAGE):latest $(IMAGE_ARCHS:%=$(IMAGE):$(VERSION)-%)
	digest=$$(docker buildx imagetools inspect $(IMAGE):$(VERSION) --format '{{json .Manifest.Digest}}' | tr -d '"'); \
		printf 'name=%s\ndigest=%s\n' '$(IMAGE)' "$$digest" | tee -a "$${GITHUB_OUTPUT:-/dev/null}"

publish-chart:
	echo "$$GH_TOKEN" | helm registry login $(REGISTRY) -u '$(REGISTRY_USER)' --password-stdin
	helm push .release/etcd-monitor-$(VERSION).tgz $(CHARTS)

.PHONY: licenses
licenses: ## write the licences of all linked modules to docs/dependencies.md
	GOROOT="$$($(GO) env GOROOT)" "$$(tools/build.sh go-licenses)" report ./cmd/... --template tools/pinned/licenses/table.md.tmpl 2>/dev/null | grep -v "^| github.com/etcd-monitor/" > docs/dependencies.md

.PHONY: vulncheck
vulncheck: ## check the linked code for known vulnerabilities (needs internet access)
	$(GO) run golang.org/x/vuln/cmd/govulncheck@v1.9.0 ./...

##@ Building and installing
.PHONY: deps deps-update
deps: ## download the modules and check them against go.sum
	$(GO) mod download
	$(GO) mod verify

deps-update: ## update all modules to their latest versions; review the changes in go.mod
	$(GO) get -u ./...
	$(GO) mod tidy

# The quotes allow spaces. A leading ~/ stays outside them, because zsh and sh pass it on unexpanded.
INSTALL_DIR = $(subst "~/,~/","$(DESTDIR)$(PREFIX)/bin")

# Under sudo, Go is often not in PATH. In that case, the binary from an earlier make build is installed.
.PHONY: install uninstall
install: $(if $(shell command -v $(GO) 2>/dev/null),build) ## copy the binary to PREFIX/bin (PREFIX=/usr/local)
	@[ -f bin/etcd-monitor ] || { echo "bin/etcd-monitor is missing, and Go is not in PATH: run make build first, without sudo" >&2; exit 1; }
	umask 022 && mkdir -p $(INSTALL_DIR)
	install -m 0755 bin/etcd-monitor $(INSTALL_DIR)/etcd-monitor

uninstall: ## remove the binary from PREFIX/bin
	rm -f $(INSTALL_DIR)/etcd-monitor

ENDPOINTS ?= localhost:2379
API_PORT ?= 8080
HEALTH_INTERVAL ?= 30s
METRICS_INTERVAL ?= 10s

##@ Your own cluster, and Docker
.PHONY: run-custom benchmark
run-custom: build ## monitor ENDPOINTS on API_PORT with HEALTH_INTERVAL and METRICS_INTERVAL
	bin/etcd-monitor --endpoints=$(ENDPOINTS) --api-port=$(API_PORT) \
		--health-check-interval=$(HEALTH_INTERVAL) --metrics-interval=$(METRICS_INTERVAL)

benchmark: build ## benchmark ENDPOINTS with 10000 mixed operations
	bin/etcd-monitor --endpoints=$(ENDPOINTS) --run-benchmark --benchmark-type=mixed --benchmark-ops=10000

# GitHub sets GITHUB_REPOSITORY in every workflow, even one that only builds these sources. Unless
# IMAGE is given, the image is therefore also tagged with the name that the chart and the manual
# use.
DOCUMENTED_IMAGE = ghcr.io/etcd-monitor/etcd-monitor
BUILT_IMAGES = $(sort $(IMAGE) $(if $(filter file,$(origin IMAGE)),$(DOCUMENTED_IMAGE)))

.PHONY: docker-build docker-test docker-run docker-stop dev dev-stop
docker-build: ## build the container image (needs docker)
	$(MAKE) crossbuild linked-licenses PLATFORMS=linux/$(ARCH)
	$(call pack_image,$(ARCH),$(foreach image,$(BUILT_IMAGES),-t $(image):$(VERSION) -t $(image):latest))

docker-test: docker-build ## build the image and start both of its programs
	docker run --rm --network none --read-only --cap-drop ALL $(IMAGE):$(VERSION) --version
	docker run --rm --network none --read-only --cap-drop ALL --entrypoint /bin/etcd-monitor-operator $(IMAGE):$(VERSION) --version

docker-run: ## run the image on the host network, monitoring ENDPOINTS
	docker run -d --name etcd-monitor --network host --read-only --cap-drop ALL \
		$(IMAGE):$(VERSION) --endpoints=$(ENDPOINTS) --api-port=$(API_PORT)

docker-stop: ## stop and remove the container that docker-run started
	docker stop etcd-monitor
	docker rm etcd-monitor

COMPOSE = ETCD_MONITOR_IMAGE=$(IMAGE) ETCD_MONITOR_VERSION=$(VERSION) docker compose -f deploy/compose.yaml

# The containers run as other users, which cannot read the mounted files if the checkout was made
# with umask 077.
dev: docker-build ## start etcd, the exporter, Prometheus, Alertmanager and Grafana in Docker
	find deploy/compose deploy/grafana dashboards rules/*.rules.yml ! -perm -044 -exec chmod go+rX {} +
	$(COMPOSE) up -d
	@echo "status http://localhost:8080  Prometheus http://localhost:9090  Alertmanager http://localhost:9093  Grafana http://localhost:3000 (admin, admin)"

dev-stop: ## stop the dev containers and remove their data
	$(COMPOSE) down -v
