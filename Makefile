# `make help` lists the targets. Only Go, make, bash and git are needed; tools
# are built from the pins below tools/ into a cache outside the tree.
SHELL := bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help

# Go keeps its caches below HOME. A CI job may have none that it can write to.
ifneq ($(shell [ -d "$$HOME" ] && [ -w "$$HOME" ] && echo ok),ok)
export HOME := $(shell mkdir -p .cache && cd .cache && pwd)
# Otherwise the module cache is read-only, and the checkout cannot be deleted.
export GOFLAGS := $(strip $(GOFLAGS) -modcacherw)
endif

GO ?= go
# Packages tested at a time. Most of them wait for etcd members, but with too many
# of those on few cores, elections time out.
P ?= 3
# For one package, on a machine that has other work, too.
TIMEOUT ?= 45m
# The packages that `make test` tests, in this order: the longest first, so that none is
# left at the end.
PACKAGES ?= ./internal/run/app ./rules ./internal/collect/observe ./cmd/etcd-monitor ./internal/change/remedy ./benchmark ./internal/keep/store/sql ./internal/change/ops ./internal/testsupport/drill ./...
FUZZTIME ?= 10s
ARCH ?= $(shell $(GO) env GOARCH)

VERSION := $(shell cat VERSION)
# The commit's date, not today's: the same commit gives the same binary.
BUILD_DATE ?= $(shell git log -1 --format=%cd --date=format:%Y%m%d-%H:%M:%S 2>/dev/null || echo unknown)
BUILD_USER ?= $(shell id -un)@$(shell uname -n)
BRANCH = $(shell git rev-parse --abbrev-ref HEAD 2>/dev/null || echo unknown)
stamp = -X github.com/prometheus/common/version.$(1)=$(2)
LDFLAGS = -s -w $(call stamp,Version,$(VERSION)) $(call stamp,BuildUser,$(BUILD_USER)) \
	$(call stamp,BuildDate,$(BUILD_DATE)) \
	$(call stamp,Revision,$(shell git rev-parse HEAD 2>/dev/null || echo unknown)) \
	$(call stamp,Branch,$(BRANCH))

# The race detector needs cgo, a C compiler and its headers.
RACE = $(shell [ "$$($(GO) env CGO_ENABLED)" = 1 ] && \
	printf '\043include <stdlib.h>\n' | $$($(GO) env CC) -x c -fsyntax-only - 2>/dev/null && echo -race $(UNWATCHED))
# The checks of pointers take most of the time of SQLite, which is translated C, and bcrypt shares
# no memory. Leave no other package out: its copies of generic code would hide the locks of others.
UNWATCHED = -gcflags=modernc.org/...=-d=checkptr=0 -gcflags=golang.org/x/crypto/blowfish=-race=false
# The detector clears its memory for each large allocation. If it maps new pages for that, as it
# would, the page faults take longer than the tests that cause them.
export GORACE ?= clear_shadow_mmap_threshold=1073741824
NO_RACE = echo "*** NO RACE DETECTOR: this machine has no working C compiler ***"

COMPILE = GO='$(GO)' tools/compile.sh
BUILD = $(COMPILE) -ldflags '$(LDFLAGS)'
LINT = "$$(tools/build.sh golangci-lint)"
# Without .cache and .git.
GREP_TESTS = grep -r --include='*_test.go' --exclude-dir='.?*'
# The packages with something that released versions have promised.
PROMISES = $$($(GREP_TESTS) -l '^func TestPromise' . | xargs -n1 dirname | sort -u)

.PHONY: help
help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  %-16s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

.PHONY: build
build: ## build bin/etcd-monitor
	$(BUILD) -o bin/etcd-monitor ./cmd/etcd-monitor

# Not with go run, which reports every Ctrl-C as an error. With the same flags as the
# exporter, so that nothing is compiled twice.
.PHONY: run
run: build ## run a local etcd cluster and an exporter that monitors it
	$(BUILD) -o .build/run ./tools/run
	@exec .build/run --exporter bin/etcd-monitor

.PHONY: demo
demo: build tools ## run the whole system on this machine, with a menu of faults
	$(BUILD) -o .build/demo ./tools/demo
	@exec .build/demo --prometheus "$$(tools/build.sh prometheus)" \
		--alertmanager "$$(tools/build.sh alertmanager)" --pushgateway "$$(tools/build.sh pushgateway)"

# Each test chooses its own size: see internal/testsupport/suite.
.PHONY: check test test-all test-rest
check: ## formatting, vet and every test that starts no other program: before every commit
	@bad=$$(find . -name '*.go' -not -path './.cache/*' -exec gofmt -l {} +); \
		[ -z "$$bad" ] || { echo "not formatted (make fmt): $$bad"; exit 1; }
	@race='$(RACE)'; [ -n "$$race" ] || $(NO_RACE); \
		set -x; $(GO) test -short -vet all $$race -p $(P) -timeout 10m $(PACKAGES)

TESTRUN = GO='$(GO)' .build/testrun -elections .ci/elections.txt
# What make test has left to make test-rest.
POSTPONED = .build/postponed.txt

# $(call run_tests,ARGUMENTS OF TESTRUN) tests with the race detector. No result comes from Go's cache,
# which does not know the programs that a test builds.
run_tests = race='$(RACE)'; rc=0; \
	ETCDTEST_MEMBER='$(CURDIR)/.build/member' ETCDTEST_EXPORTER='$(CURDIR)/.build/etcd-monitor' \
		$(TESTRUN) $(1) -- -count 1 -vet all $$race -p $(P) -timeout $(TIMEOUT) || rc=$$?; \
	[ -n "$$race" ] || $(NO_RACE); exit $$rc

test: tools test-programs ## that, and each capability once on real etcd, Prometheus and Alertmanager
	@# Without the race detector, as released, this package makes its system calls in another way.
	$(COMPILE) test -vet off ./benchmark/rpc/internal/socket
	@$(call run_tests,-postpone $(POSTPONED) $(PACKAGES))

test-all: test ## that, and the repetitions over versions, layouts and intervals, and what waits for long
	@$(MAKE) --no-print-directory test-rest

# tools/faults raises alerts if its members get the processor late, so it is favoured.
test-rest: tools test-programs ## what make test has left to make test-all
	@$(call run_tests,-favour ./tools/faults -rest $(POSTPONED))

.PHONY: test-programs
test-programs:
	$(COMPILE) -o .build/testrun ./tools/testrun
	$(COMPILE) -o .build/member ./tools/run
	$(COMPILE) -o .build/etcd-monitor ./cmd/etcd-monitor

# The Kubernetes for tests: a release to download, such as 1.34. By default, the
# pinned one is built.
KUBERNETES_RELEASE ?=
# Without both paths, the tests of the chart are skipped.
KUBERNETES = kubernetes=$$(tools/kubernetes.sh $(KUBERNETES_RELEASE)); crds=$$(tools/build.sh operator-crds); \
	ETCD_MONITOR_KUBERNETES="$$kubernetes" ETCD_MONITOR_OPERATOR_CRDS="$$crds"

.PHONY: test-kubernetes manifests
test-kubernetes: test-programs ## the chart on a real control plane: built in a quarter of an hour, or KUBERNETES_RELEASE=1.34; SHORT=1 without load
	$(KUBERNETES) ETCDTEST_NO_LOAD=$(SHORT) $(TESTRUN) -v ./deploy \
		-- -count 1 -timeout 30m -run '^Test(Kubernetes|Node|Chart|Manifests)'

manifests: ## generate deploy/kubernetes/*.yaml from the chart
	$(KUBERNETES) $(GO) test -count 1 -run '^Test(Chart|Manifests)' ./deploy -update

.PHONY: tools etcd-versions test-packages
tools: etcd-versions # the programs that tests run
	@for t in promtool prometheus amtool alertmanager alertmanager027 prometheus-replay alertmanager-replay pushgateway versitygw; do tools/build.sh $$t; done
	@tools/etcd-versions.sh --clients 3.6
	@tools/axe.sh || echo "*** NO AXE-CORE: accessibility of pages will not be tested ***" >&2
	@tools/npm.sh display || echo "*** NO LIBRARY OF GRAFANA: what dashboards show cannot be tested ***" >&2
	@tools/timescale.sh || echo "*** NO TIMESCALEDB: writing history to it will not be tested ***" >&2

etcd-versions: ## build or download the older etcd servers for tests, print their paths
	@tools/etcd-versions.sh

test-packages: ## install the Debian packages without which some tests are skipped; needs root or sudo
	@tools/packages.sh

.PHONY: vet-others
vet-others: ## go vet for Windows and macOS
	@for os in windows darwin; do (set -x; GOOS=$$os $(GO) vet ./...); done

.PHONY: lint fmt
lint: ## run the pinned golangci-lint (its first build takes minutes)
	$(LINT) run --allow-parallel-runners ./...
	"$$(tools/build.sh actionlint)"

fmt: ## format the tree
	$(LINT) fmt ./...

.PHONY: generate scenes pictures dashboard-pictures page-pictures golden record-release docs
generate: ## generate dashboards/*.json from tools/dashboards, and their copies in the chart
	$(GO) run ./tools/dashboards
	$(GO) test ./deploy -run '^TestChartHoldsWhatIsShipped$$' -update

scenes: ## record the series that the tests of the dashboards replay, in twelve minutes
	$(GO) test -count 1 -timeout 30m ./dashboards -run '^TestRecordScenes$$' -record

pictures: dashboard-pictures page-pictures ## create docs/*.png

dashboard-pictures: ## create the pictures of dashboards from the recorded scenes (needs chromium and npm)
	ETCD_MONITOR_PICTURES=$(CURDIR)/docs $(GO) test -count 1 ./dashboards -run '^TestPictures$$'

page-pictures: tools ## create the pictures of pages from an hour of real data (needs chromium)
	ETCD_MONITOR_PICTURES=$(CURDIR)/docs $(GO) test -count 1 -timeout 2h -parallel 3 -run '^(TestPage|TestFleetPage)$$' ./internal/run/app

golden: ## rewrite golden files and generated documents; read the diff
	@packages=$$({ $(GREP_TESTS) -l '"update"' . || true; } | xargs -r -n1 dirname | sort -u); \
		[ -z "$$packages" ] || $(GO) test $$packages -update

.PHONY: check-generated
check-generated: golden ## fail if a generated file in the last commit is outdated
	git diff --exit-code

# Its name begins with the date, because releases are read in the order of their names.
RELEASE = $(shell git log -1 --format=%cs)_$(VERSION)
record-release: ## record what this version offers, and later ones must keep, in internal/testsupport/promise
	@[ ! -e internal/testsupport/promise/released/$(RELEASE) ] || { echo "$(RELEASE) is recorded already, and never changes"; exit 1; }
	ETCD_MONITOR_RECORD_RELEASE=$(RELEASE) $(GO) test -count 1 $(PROMISES) -run '^TestPromise'
	mv internal/testsupport/promise/corrections.txt internal/testsupport/promise/released/$(RELEASE)/lost.txt
	grep '^#' internal/testsupport/promise/released/$(RELEASE)/lost.txt > internal/testsupport/promise/corrections.txt

docs: golden ## regenerate docs/ from the code (the same tests write both)

.PHONY: bench bench-compare loadtest drills soak faults faults-record fuzz coverage
bench: ## run the micro benchmarks
	$(GO) test -run '^$$' -bench . -benchmem ./...

ROUNDS ?= 5
MEMBERS ?= 1
bench-compare: build ## compare the benchmark with etcd's own: CPU and throughput as ratios, ROUNDS (5), MEMBERS (1), TLS=1
	theirs=$$(tools/build.sh etcd-benchmark); dir=$$([ -w /dev/shm ] && echo /dev/shm || echo "$${TMPDIR:-/tmp}"); \
		$(GO) run ./tools/benchcompare -etcd-benchmark "$$theirs" -rounds $(ROUNDS) -members $(MEMBERS) -tls=$(if $(TLS),true,false) -dir "$$dir"

loadtest: ## measure the latency of the API, with a quorum and without (a minute, on an idle machine)
	ETCD_MONITOR_LOAD=1 $(GO) test -count 1 -v -run '^TestLoad$$' ./internal/run/app

drills: tools test-programs ## carry out the runbooks on real etcd 3.5, 3.6 and 3.7 (DRILLS=3.5/leader for some)
	ETCD_MONITOR_DRILLS=all $(TESTRUN) ./internal/testsupport/drill \
		-- -count 1 -timeout 2h -run '$(if $(DRILLS),^TestDrills$$/$(DRILLS),.)'

soak: tools ## the soak tests, and all random tests, with a new seed (hours; SOAK=Walk or PART=1/6 for some)
	@GO='$(GO)' SOAK='$(SOAK)' PART='$(PART)' tools/soak.sh

FAULTS ?= all
faults: tools ## test the bundled alerts on real clusters with faults, write docs/fault-matrix.md (half an hour; FAULTS="a,b" for some)
	ETCD_MONITOR_FAULTS="$(FAULTS)" $(GO) test -count 1 -v -timeout 2h ./tools/faults -run '^Test(Faults|Messages)$$' -update
	$(GO) test -count 1 ./tools/faults -run '^TestSecondMessagesHaveReasons$$'

SCRAPES ?= .build/scrapes
faults-record: ## record the faults that the directory SCRAPES lacks, for the count of messages (needs an idle machine)
	mkdir -p $(SCRAPES)
	$(GO) test -count 1 -v -timeout 2h -parallel 12 ./tools/faults -run '^TestRecord$$' -scrapes $(abspath $(SCRAPES))

fuzz: ## fuzz every target for FUZZTIME (10s each)
	@GO='$(GO)' tools/fuzz.sh $(FUZZTIME)

coverage: tools ## run all tests, write coverage.html, print the total
	$(GO) test -p $(P) -timeout $(TIMEOUT) -coverpkg ./... -coverprofile coverage.out ./...
	$(GO) tool cover -html coverage.out -o coverage.html
	$(GO) tool cover -func coverage.out | tail -1

.PHONY: mutate-rules
mutate-rules: tools ## mutation tests of the rules: the tests must detect 95 % of the changes
	$(GO) run ./tools/mutate rules/etcd-monitor.rules.yml rules/etcd-native.rules.yml

.PHONY: clean
clean: ## remove build output, but no caches
	rm -rf bin .build .release .tarballs coverage.out coverage.html

# Cross builds, images, installation.
include deploy/packaging.mk
