# `make help` lists the targets. Only Go, make, bash and git are needed. Tools are built from the
# versions pinned under tools/, into a cache outside the source tree.
SHELL := bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help

# Go keeps its caches under HOME, but a CI job may not have a writable home directory.
ifneq ($(shell [ -d "$$HOME" ] && [ -w "$$HOME" ] && echo ok),ok)
export HOME := $(shell mkdir -p .cache && cd .cache && pwd)
# Otherwise the module cache is read-only, and the checkout cannot be deleted.
export GOFLAGS := $(strip $(GOFLAGS) -modcacherw)
endif

GO ?= go
# The number of integration tests that run in parallel. They mostly wait, but too many clusters slow
# each other down.
P ?= 4
# The timeout for each test process.
TIMEOUT ?= 30m
PACKAGES ?= ./...
# Unless PACKAGES is given, make test leaves these to make test-race: the operator, whose Kubernetes
# libraries take minutes to compile, and the harnesses of the other tiers.
OPERATOR = /api/etcd/|operator$$
HARNESSES = /testsupport/|/tests/(drill|faulttest|hosttest)$$|/tools/(benchcompare|demo|mutate|testrun)$$
NEWCOMER_PACKAGES = $$($(COMPILE) list -find ./... | grep -Ev '$(OPERATOR)|$(HARNESSES)')
BASIC_PACKAGES = $(if $(filter file,$(origin PACKAGES)),$(NEWCOMER_PACKAGES),$(PACKAGES))
# A regular expression for the names of the tests that test-rules, test-integration and golden run.
RUN ?=
# Limits test-race, test-rules, test-integration and test-kubernetes to one part in .ci/parts.txt.
TEST_PART ?=
FUZZTIME ?= 10s
ARCH ?= $(shell $(GO) env GOARCH)

VERSION := $(shell cat VERSION)
# The build date is the commit date, so that the same commit produces the same binary.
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
	printf '\043include <stdlib.h>\n' | $$($(GO) env CC) -x c -fsyntax-only - 2>/dev/null && echo -race -trimpath -gcflags=all=-dwarf=false $(UNWATCHED))
# Pointer checks take most of the run time of SQLite, which is translated from C, and bcrypt shares
# no memory. Do not exclude any other package from race detection: its uninstrumented copies of
# generic code would hide other packages' locks from the detector.
UNWATCHED = -gcflags=modernc.org/...=-d=checkptr=0 -gcflags=golang.org/x/crypto/blowfish=-race=false
# The race detector clears its shadow memory for each large allocation. By default it maps new pages
# to do so, and the page faults take longer than the tests themselves. By default it also sleeps for
# a second when a process exits.
export GORACE ?= clear_shadow_mmap_threshold=1073741824 atexit_sleep_ms=0
# If the race detector is unavailable, the tests run without it. In CI, that is an error.
FIND_RACE = race='$(RACE)'; [ -n "$$race" ] || { echo "*** NO RACE DETECTOR: this machine has no working C compiler ***"; [ -z '$(CI)' ]; }

COMPILE = GO='$(GO)' tools/compile.sh
BUILD = $(COMPILE) -ldflags '$(LDFLAGS)'
LINT = "$$(tools/build.sh golangci-lint)"

# A line that begins with "##@" names the group of the targets below it. Groups are listed in the
# order in which they first appear.
##@ Everyday
.PHONY: help
help: ## list the targets
	@awk -F ':.*## ' ' \
		/^##@ / { group = substr($$0, 5); if (!(group in rows)) { order[++groups] = group; rows[group] = "" } } \
		/^[a-z-]+:.*## / { rows[group] = rows[group] sprintf("  %-18s %s\n", $$1, $$2) } \
		END { for (i = 1; i <= groups; i++) printf "%s%s\n%s", (i > 1 ? "\n" : ""), order[i], rows[order[i]] }' $(MAKEFILE_LIST)

.PHONY: build
build: ## build bin/etcd-monitor
	@echo "building bin/etcd-monitor; the first build takes minutes"
	@$(BUILD) -o bin/etcd-monitor ./cmd/etcd-monitor

# This avoids go run, which reports every Ctrl-C as an error. It builds with the same flags as the
# exporter, so that nothing is compiled twice.
.PHONY: run
run: build ## run a local etcd cluster and an exporter that monitors it
	@$(BUILD) -o .build/run ./tools/run
	@exec .build/run --exporter bin/etcd-monitor --write-config .build/demo.yml

.PHONY: demo
demo: build ## run the whole system on this machine, with a menu of faults
	@$(BUILD) -o .build/demo ./tools/demo
	@for t in prometheus alertmanager pushgateway; do tools/build.sh $$t >/dev/null || exit; done
	@exec .build/demo --prometheus "$$(tools/build.sh prometheus)" \
		--alertmanager "$$(tools/build.sh alertmanager)" --pushgateway "$$(tools/build.sh pushgateway)"

# Each test declares its tier: see internal/testsupport/suite. CPU-heavy work must not run at the
# same time as a real cluster, so the tiers run one after another, even with make -j.
.NOTPARALLEL:
.PHONY: test check test-race test-rules test-integration test-all
# Less frequent garbage collection cuts compile and link time by a fifth.
test check test-race test-rules test-promtool lint: export GOGC ?= 400

# These targets run go directly. They use the flags of tools/compile.sh to share its build cache.
test-rules test-kubernetes lint generate golden manifests: export CGO_ENABLED = 0
test-rules test-kubernetes lint generate golden manifests: export GOFLAGS := $(strip $(GOFLAGS) -trimpath -gcflags=all=-dwarf=false)

# This reuses what make run has compiled, and needs no C compiler. make check and make lint run vet.
test: ## run the tests that need only Go: table tests, simulated members and the basics on real etcd
	$(COMPILE) test -vet off $(BASIC_PACKAGES)

check: ## check formatting, then run vet and the basic tests of all packages without real etcd
	@bad=$$(find . -name '*.go' -not -path './.cache/*' -exec gofmt -l {} +); \
		[ -z "$$bad" ] || { echo "not formatted (make fmt): $$bad"; exit 1; }
	$(COMPILE) test -short -vet all $(PACKAGES)

TESTRUN = GO='$(GO)' ETCDTEST_MEMBER='$(CURDIR)/.build/member' ETCDTEST_EXPORTER='$(CURDIR)/.build/etcd-monitor' \
	.build/testrun -timeout $(TIMEOUT) $(if $(CI),-skips .ci/skips.txt)
# These tests take minutes, so they start first. Otherwise a tier would end with idle CPUs.
LONG = ^Test(Kubernetes|PresetPodsRunOnRealNode|DiagnoseFindsSingleHostFaults|RepairQuorumAfterRandomDisasters|AlertsOfTwoSitesStaySeparate|MonitoringCausesNoRaftProposals|RealEtcdMetricsMatchIndependentClient)$$
in_part = -part '$(TEST_PART)' -results .build/tests-$(1)$(TEST_PART:%=-%).txt
tier = $(TESTRUN) -tier $(1) $(call in_part,$(1)) -first '$(LONG)' -run '$(value RUN)'
PROCESSORS = "$$(getconf _NPROCESSORS_ONLN)"
# For targets that choose their tests by name.
ALL_TIERS = ETCDTEST_TIER=all

##@ The full suite
test-race: test-programs ## run the basic tests of all packages with the race detector
	@$(FIND_RACE); $(TESTRUN) $(call in_part,race) -p $(PROCESSORS) $(PACKAGES) -- -count 1 -vet off $$race

test-rules: rule-tools test-programs ## test the rules and dashboards (promtool, replays, Grafana's library) and run other CPU-heavy tests
	@$(call tier,rules) -p 2 $(PACKAGES) -- -vet off

.PHONY: test-promtool
test-promtool: ## run promtool test rules on rules/tests/*.yml, one file per processor; test-rules is faster, because it loads only the rules that a test needs
	promtool=$$(tools/build.sh promtool) && \
		printf '%s\n' rules/tests/*.yml | xargs -n 1 -P $(PROCESSORS) "$$promtool" test rules

test-integration: tools test-programs ## test against real etcd 3.4 to 3.7, Prometheus, Alertmanager and more, with the race detector
	@$(FIND_RACE); rc=0; \
		$(call tier,integration) -other-tier alone -apart -p $(P) $(PACKAGES) -- -vet off $$race || rc=$$?; \
		$(call tier,alone) -other-tier integration -apart $(PACKAGES) -- -vet off $$race || rc=$$?; \
		exit $$rc

test-all: test test-race test-rules test-integration ## run test, test-race, test-rules and test-integration

.PHONY: test-programs
test-programs:
	$(COMPILE) -o .build/testrun ./tools/testrun
	$(COMPILE) -o .build/member ./tools/run
	$(COMPILE) -o .build/etcd-monitor ./cmd/etcd-monitor

# The Kubernetes release to download for tests, such as 1.34. By default, the pinned release is
# built from source.
KUBERNETES_RELEASE ?=
# The chart tests are skipped unless both paths are set.
KUBERNETES = kubernetes=$$(tools/kubernetes.sh $(KUBERNETES_RELEASE)); crds=$$(tools/build.sh operator-crds); \
	ETCD_MONITOR_KUBERNETES="$$kubernetes" ETCD_MONITOR_OPERATOR_CRDS="$$crds"

.PHONY: test-kubernetes test-operator manifests
test-kubernetes: test-programs ## test the chart on a real control plane (a 15-minute build, or set KUBERNETES_RELEASE=1.34); SHORT=1 skips load tests
	$(KUBERNETES) ETCDTEST_NO_LOAD=$(SHORT) $(call tier,kubernetes) -v $(if $(SHORT),-apart -p 3) ./internal/tests/deploytest -- -vet off

test-operator: test-programs ## test the Kubernetes guide, messages and disk alerts on the real Prometheus Operator (20 minutes once built); accepts KUBERNETES_RELEASE
	@for t in prometheus-operator prometheus alertmanager amtool; do tools/build.sh $$t; done
	$(KUBERNETES) $(ALL_TIERS) ETCD_MONITOR_TEST_OPERATOR=1 $(GO) test -count 1 -v -timeout 40m -run 'OnOperator$$' ./internal/tests/deploytest

##@ Generated files
manifests: ## generate deploy/kubernetes/*.yaml from the chart
	$(KUBERNETES) $(ALL_TIERS) $(GO) test -count 1 -run '^Test(Chart|Manifests)' -skip '^TestChartVersion$$' ./internal/tests/deploytest -update

##@ The full suite
# The test turns off downloads, so the modules must be in the cache beforehand.
.PHONY: test-powershell
test-powershell: ## test every build.ps1 command on Linux (needs pwsh); SHORT=1 skips the project's cross builds and tests
	$(GO) mod download
	$(ALL_TIERS) $(COMPILE) test -tags powershell -vet off -count 1 -v -timeout 100m $(if $(SHORT),-short) \
		-run '$(or $(value RUN),^TestPowerShell)' ./internal/tests/deploytest

# The test has no network, so the modules must be in the cache beforehand.
.PHONY: test-wine
test-wine: ## test the Windows binary under Wine against real etcd (needs Linux, root and Wine)
	$(GO) mod download
	$(ALL_TIERS) $(COMPILE) test -tags wine -exec '"$(CURDIR)/tools/wine.sh"' -vet off -count 1 -v -timeout 100m \
		-run '$(or $(value RUN),^TestWine)' ./internal/tests/deploytest

##@ Programs for tests
.PHONY: tools rule-tools etcd-versions test-packages
rule-tools: # the programs that the tests of rules and dashboards run
	@for t in promtool prometheus amtool prometheus-replay alertmanager-replay; do tools/build.sh $$t; done
	@tools/npm.sh display || echo "*** NO LIBRARY OF GRAFANA: what dashboards show cannot be tested ***" >&2

tools: rule-tools etcd-versions # the programs that tests run
	@for t in alertmanager alertmanager027 pushgateway node_exporter versitygw; do tools/build.sh $$t; done
	@tools/etcd-versions.sh --clients 3.6
	@tools/debian.sh || echo "*** NO PACKAGES OF DEBIAN 12: the guide will not be tested on a server ***" >&2
	@tools/axe.sh || echo "*** NO AXE-CORE: accessibility of pages will not be tested ***" >&2
	@tools/timescale.sh || echo "*** NO TIMESCALEDB: writing history to it will not be tested ***" >&2

etcd-versions: ## build or download the older etcd servers for tests and print their paths
	@tools/etcd-versions.sh

test-packages: ## install the Debian packages that some tests require (needs root or sudo)
	@tools/packages.sh

.PHONY: wine-packages
wine-packages: ## install the Debian packages that test-wine requires (needs root or sudo)
	@tools/packages.sh wine

##@ The full suite
.PHONY: vet-others
vet-others: ## run go vet for Windows and macOS
	@for os in windows darwin; do (set -x; GOOS=$$os $(GO) vet ./...); done

##@ Everyday
.PHONY: lint fmt
lint: ## run the pinned golangci-lint (its first build takes minutes)
	$(LINT) run --allow-parallel-runners ./...
	"$$(tools/build.sh actionlint)"

fmt: ## format the Go code
	$(LINT) fmt ./...

.PHONY: generate scenes pictures dashboard-pictures page-pictures golden record-release

# Runs the tests that call internal/testsupport/golden, with -update.
UPDATE = $(COMPILE) run ./tools/testrun -update -timeout $(TIMEOUT)
update_basic = $(UPDATE) -basic $(1) -- -vet off
CHART_TESTS = ./internal/tests/deploytest

# This is the order of the generators. Each step reads, or is compiled with, what the earlier ones write:
#   1. the parts of rules that repeat the inhibition rules and the catalogue of checks
#   2. the whole rule files, from their subjects
#   3. the configuration's table of alerts, from the rule files
#   4. the dashboards
#   5. the documents, golden files and test fixtures, none of which reads another
#   6. the chart's copies of rules and dashboards, and its schema, from docs/configuration.md
generate: ## regenerate everything that needs only Go; review the diff
	@$(call update_basic,-run '^Test(MutedRecords|CatchAllAlertCodes)' ./internal/tests/ruletest)
	@$(COMPILE) run ./tools/rules
	@$(call update_basic,-run '^TestAlertTableMatchesRules$$' ./internal/tests/ruletest)
	@$(COMPILE) run ./tools/dashboards
	@$(call update_basic,$$($(COMPILE) list -find ./... | grep -v '$(CHART_TESTS:.%=%)$$'))
	@$(call update_basic,$(CHART_TESTS))

##@ Generated files
scenes: ## record the series that the dashboard tests replay (twelve minutes)
	$(ALL_TIERS) $(GO) test -count 1 -timeout 30m ./dashboards -run '^TestRecordScenes$$' -record

pictures: dashboard-pictures page-pictures ## create docs/*.png

dashboard-pictures: ## draw the dashboard images from the recorded scenes (needs chromium and npm)
	ETCD_MONITOR_PICTURES=$(CURDIR)/docs $(ALL_TIERS) $(GO) test -count 1 ./dashboards -run '^TestDrawDashboardPictures$$'

page-pictures: tools ## take status page screenshots from real data (a quarter of an hour; needs chromium)
	ETCD_MONITOR_PICTURES=$(CURDIR)/docs $(ALL_TIERS) $(COMPILE) test -vet off -count 1 -timeout 1h -parallel 3 -run '^(TestStatusPageFollowsFailingCluster|TestFleetPageShowsManyClusters)$$' ./internal/run/app

# This runs one package at a time, because recording etcd's metrics starts four busy clusters.
golden: generate ## generate, then update the files that need real etcd, npm or pinned programs
	$(UPDATE) -run '$(value RUN)' $(PACKAGES) -- -vet off

.PHONY: check-generated
check-generated: golden ## fail if a generated file in the last commit is outdated
	git diff --exit-code

##@ Releasing
record-release: ## replace the list of released names with those of this version
	$(GO) test -count 1 ./cmd/etcd-monitor -run '^TestReleasedNames' -record-release '$(VERSION)'

##@ Long tests and measurements
.PHONY: bench bench-compare loadtest drills soak faults faults-record fuzz coverage
bench: ## run the microbenchmarks
	$(ALL_TIERS) $(GO) test -run '^$$' -bench . -benchmem ./...

ROUNDS ?= 5
MEMBERS ?= 1
bench-compare: build ## compare CPU use and throughput with etcd's own benchmark; accepts ROUNDS (5), MEMBERS (1), TLS=1
	theirs=$$(tools/build.sh etcd-benchmark); dir=$$([ -w /dev/shm ] && echo /dev/shm || echo "$${TMPDIR:-/tmp}"); \
		$(GO) run ./tools/benchcompare -etcd-benchmark "$$theirs" -rounds $(ROUNDS) -members $(MEMBERS) -tls=$(if $(TLS),true,false) -dir "$$dir"

loadtest: ## measure API latency with and without a quorum (one minute; needs an idle machine)
	ETCD_MONITOR_LOAD=1 $(ALL_TIERS) $(GO) test -count 1 -v -run '^TestAPILatencyUnderLoad$$' ./internal/run/app

drills: tools test-programs ## follow the runbooks on real etcd 3.5, 3.6 and 3.7 (DRILLS=3.5/leader selects a subset)
	ETCD_MONITOR_DRILLS=all $(ALL_TIERS) $(TESTRUN) ./internal/tests/drill \
		-- -count 1 -parallel 4 -timeout 2h -run '$(if $(DRILLS),^TestDrills$$/$(DRILLS),.)'

soak: tools ## run the soak tests and all randomised tests with a new seed (hours; SOAK=Walk or PART=1/6 selects a subset)
	@$(COMPILE) -o .build/testrun ./tools/testrun
	@GO='$(GO)' SOAK='$(SOAK)' PART='$(PART)' tools/soak.sh .build/testrun -skips .ci/skips.txt

FAULTS ?= all
faults: tools ## test the bundled alerts against real faults and write docs/fault-matrix.md (half an hour; FAULTS="a,b" selects a subset)
	ETCD_MONITOR_FAULTS="$(FAULTS)" $(ALL_TIERS) $(GO) test -count 1 -v -parallel 4 -timeout 2h ./internal/tests/faulttest -run '^Test(Faults|Messages)$$' -update -update-matrix
	$(ALL_TIERS) $(GO) test -count 1 ./internal/tests/faulttest -run '^TestEveryExtraAlertHasAReason$$'

SCRAPES ?= .build/scrapes
faults-record: ## record the faults missing from the SCRAPES directory, used to count notifications (needs an idle machine)
	mkdir -p $(SCRAPES)
	$(ALL_TIERS) $(GO) test -count 1 -v -timeout 2h -parallel 12 ./internal/tests/faulttest -run '^TestRecordFaultScenarios$$' -scrapes $(abspath $(SCRAPES))

fuzz: ## fuzz every target for FUZZTIME (10s each)
	@GO='$(GO)' tools/fuzz.sh $(FUZZTIME)

coverage: tools ## run all tests, write coverage.html, print the total
	$(ALL_TIERS) $(GO) test -p 1 -timeout 1h -coverpkg ./... -coverprofile coverage.out ./...
	$(GO) tool cover -html coverage.out -o coverage.html
	$(GO) tool cover -func coverage.out | tail -1

.PHONY: mutate-rules
mutate-rules: tools ## run mutation tests on the rules; the tests must detect 95% of the changes
	$(GO) run ./tools/mutate rules/etcd-monitor.rules.yml rules/etcd-native.rules.yml

##@ Everyday
.PHONY: clean
clean: ## remove build output but keep caches
	rm -rf bin .build .release .tarballs coverage.out coverage.html

# Cross builds, images, installation.
include deploy/packaging.mk
