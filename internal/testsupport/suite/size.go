// Package suite decides in which run a test takes part, and gives random tests their seed.
//
// There are four sizes, and each test finds its own, so nobody keeps a list:
//
//	make check      go test -short   tests that start no other program, see [Starts]
//	make test       with [Quick]     also those that do, except the long ones, see [Long]
//	make test-all   go test          also the long ones
//	make soak       with [Soaking]   the tests named TestSoak, see [Soak]
package suite

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

const (
	// Quick is the environment variable that postpones the long tests.
	Quick = "ETCDTEST_QUICK"

	// Soaking is the environment variable that turns the soak tests on. A duration in it
	// overrides the length of those that run for a set time.
	Soaking = "ETCD_MONITOR_SOAK"

	// Postponed is in the output of a test that [Long] has skipped. By it, tools/testrun
	// knows what is left for make test-rest.
	Postponed = "postponed to make test-all: "
)

// Starts skips the test under -short. Every function that starts a program for a test calls it.
func Starts(t testing.TB, program string) {
	t.Helper()
	if testing.Short() {
		t.Skipf("starts %s: make test runs it", filepath.Base(program))
	}
}

// Command returns a command that is killed when the test ends. Under -short, it skips the test.
func Command(t testing.TB, program string, args ...string) *exec.Cmd {
	t.Helper()
	Starts(t, program)
	return exec.CommandContext(t.Context(), program, args...)
}

// Long leaves a test or subtest to make test-all, because it repeats another one with a different
// version, layout or interval, or because it waits for long. The reason says which.
//
// The test is later run by its name, so that name must be the same in every run, and a subtest
// must not depend on its siblings.
func Long(t testing.TB, reason string) {
	t.Helper()
	if testing.Short() || os.Getenv(Quick) != "" {
		t.Skip(Postponed + reason)
	}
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
