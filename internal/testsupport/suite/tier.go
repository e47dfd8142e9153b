// Package suite decides in which run a test takes part, and gives random tests their seed.
//
// Plain go test runs what needs only Go. Any other test begins with the name of its tier:
//
//	[Rules]         make test-rules
//	[Integration]   make test-integration
//	[Alone]         make test-integration, at its end
//	[Kubernetes]    make test-kubernetes
//	[Soak]          make soak
//
// tools/testrun finds these calls in the source: in a test, and in the functions of its package's
// tests that it calls, but not in methods. .ci/parts.txt says which tests of a tier the gate runs.
package suite

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	// TierVariable is the environment variable that turns on the tests of one tier, or of "all".
	TierVariable = "ETCDTEST_TIER"

	// Soaking is the environment variable that turns on the soak tests, and all tiers with them. A
	// duration in it overrides the length of those that run for a set time.
	Soaking = "ETCD_MONITOR_SOAK"

	// OtherTier and the name of a tier are the reason for which a test of that tier is skipped.
	OtherTier = "it runs with " + TierVariable + "="
)

// Tiers are the names of the tiers. Each is that of its function, in lower case.
var Tiers = []string{"rules", "integration", "alone", "kubernetes"}

// Rules marks a test that computes, with a tool such as promtool or for long, and does not depend
// on the clock. It keeps all processors busy, so it must not start a cluster.
func Rules(t testing.TB) {
	t.Helper()
	only(t, "rules")
}

// Integration marks a test that runs real programs, or needs root or Linux. A few of them run at a time.
func Integration(t testing.TB) {
	t.Helper()
	only(t, "integration")
}

// Alone marks a test that needs the machine for itself: it requires that real etcd is not slow, or
// its load would make that of other tests slow.
func Alone(t testing.TB) {
	t.Helper()
	only(t, "alone")
}

// Kubernetes marks a test that needs Helm or a control plane.
func Kubernetes(t testing.TB) {
	t.Helper()
	only(t, "kubernetes")
}

func only(t testing.TB, tier string) {
	t.Helper()
	switch wanted := wantedTier(); {
	case wanted == tier, wanted == "all":
		t.Attr(TierVariable, tier) // By this, tools/testrun finds a test that names two tiers, and so runs in neither.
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

// mainJobs has the tests that have called MainJob.
var mainJobs sync.Map

// MainJob lets a test start the etcd of our go.mod in plain go test, except with -short. Anything
// may run beside it, so it must pass however slow that etcd is.
func MainJob(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("starts etcd: make test runs it")
	}
	mainJobs.Store(t, true)
}

// Starts fails a test that has no tier for this program. Every function that starts a program for
// a test calls it, so that plain go test goes on needing only Go.
func Starts(t testing.TB, program string) {
	t.Helper()
	_, isMainJob := mainJobs.Load(t)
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

// Soak skips the test unless make soak runs it. The reason says what it costs.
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
