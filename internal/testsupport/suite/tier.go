// Package suite assigns tests to tiers and provides seeds for random tests.
//
// Plain go test runs the tests that need only Go. Every other test begins by calling the function
// for its tier:
//
//	[Rules]         make test-rules
//	[Integration]   make test-integration
//	[Alone]         make test-integration, at its end
//	[Kubernetes]    make test-kubernetes
//	[Soak]          make soak
//
// tools/testrun finds these calls in the source code. It looks in each test and in the package's
// test helper functions that the test calls, but not in methods. .ci/parts.txt lists which tests
// of each tier the CI gate runs.
package suite

import (
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	// TierVariable names the environment variable that selects which tier to run. The value "all" selects every tier.
	TierVariable = "ETCDTEST_TIER"

	// Soaking names the environment variable that enables the soak tests and all tiers. If its value is a
	// duration, soak tests that run for a set time use that duration instead of their default.
	Soaking = "ETCD_MONITOR_SOAK"

	// OtherTier begins the skip message of a test whose tier is not selected. The name of the tier follows.
	OtherTier = "it runs with " + TierVariable + "="
)

// Tiers lists the tier names. Each is the name of the tier's function in lower case.
var Tiers = []string{"rules", "integration", "alone", "kubernetes"}

// Rules marks a CPU-heavy test that does not depend on timing, such as one that runs promtool. These tests
// keep all CPUs busy, so they must not start a cluster.
func Rules(t testing.TB) {
	t.Helper()
	requireTier(t, "rules")
}

// Integration marks a test that runs real programs, or needs root or Linux. Only a few such tests run concurrently.
func Integration(t testing.TB) {
	t.Helper()
	requireTier(t, "integration")
}

// Alone marks a test that needs the machine to itself, either because it requires a real etcd to be fast or
// because its load would slow down other tests' clusters.
func Alone(t testing.TB) {
	t.Helper()
	requireTier(t, "alone")
}

// Kubernetes marks a test that needs Helm or a control plane.
func Kubernetes(t testing.TB) {
	t.Helper()
	requireTier(t, "kubernetes")
}

// declaredTiers maps the name of each test that has declared a tier to that tier.
var declaredTiers sync.Map

// TierOf returns the tier that the test or one of its parents has declared, or "" if there is none.
func TierOf(t testing.TB) string {
	for name := t.Name(); name != "."; name = path.Dir(name) {
		if tier, ok := declaredTiers.Load(name); ok {
			return tier.(string)
		}
	}
	return ""
}

func requireTier(t testing.TB, tier string) {
	t.Helper()
	switch wanted := wantedTier(); {
	case wanted == tier, wanted == "all":
		t.Attr(TierVariable, tier) // Lets tools/testrun detect a test that declares two tiers and so never runs.
		declaredTiers.Store(t.Name(), tier)
	case wanted == "", slices.Contains(Tiers, wanted):
		t.Skip(OtherTier + tier)
	default:
		t.Fatalf("%s=%s: want all, or one of %s", TierVariable, wanted, strings.Join(Tiers, ", "))
	}
}

func wantedTier() string {
	if os.Getenv(Soaking) != "" {
		return "all"
	}
	return os.Getenv(TierVariable)
}

// mainJobTests is the set of tests that have called MainJob.
var mainJobTests sync.Map

// MainJob marks a test that starts a real etcd (the version in go.mod) but still runs under plain go test. It
// skips the test with -short. Any other test may run concurrently, so the test must pass however slow etcd
// is.
func MainJob(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("starts etcd: make test runs it")
	}
	mainJobTests.Store(t, true)
}

// Starts declares that the test is about to start program, and fails the test unless it has declared a tier
// that allows this. Every helper that starts a program calls Starts, which ensures that plain go test needs
// only Go.
func Starts(t testing.TB, program string) {
	t.Helper()
	_, isMainJob := mainJobTests.Load(t)
	_, isBenchmark := t.(*testing.B)

	switch tier := wantedTier(); {
	case isMainJob, isBenchmark:
	case tier == "":
		t.Fatalf("the test starts %s, so it must begin with suite.Integration or another tier", filepath.Base(program))
	case tier == "rules" && program == "etcd":
		t.Fatal("the test starts etcd, so it must begin with suite.Integration, not with suite.Rules")
	}
}

// Command returns a command that is killed when the test ends.
func Command(t testing.TB, program string, args ...string) *exec.Cmd {
	t.Helper()
	Starts(t, program)
	return exec.CommandContext(t.Context(), program, args...)
}

// Soak skips the test unless it is run by make soak. reason explains why the test is expensive.
func Soak(t testing.TB, reason string) {
	t.Helper()
	if os.Getenv(Soaking) == "" {
		t.Skip(reason + ": make soak runs it")
	}
}

// SoakFor is [Soak] for a test that runs for a set time. It returns that time.
func SoakFor(t testing.TB, usual time.Duration) time.Duration {
	t.Helper()
	Soak(t, "takes "+usual.String())

	if length, err := time.ParseDuration(os.Getenv(Soaking)); err == nil {
		return length
	}
	return usual
}
