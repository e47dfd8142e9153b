// Package promise checks backward compatibility. It compares the program's public interfaces with those of
// released versions, so that nothing that users rely on disappears unnoticed. Only tests import it.
//
// A promise is one element of an interface, such as a flag or a metric. The interfaces/ directory has a file
// for each kind of promise. Each line lists the releases that made a promise, its name, and its meaning, such
// as a type and a default. The released/ directory has a subdirectory for each release, with sample files
// written by that release.
package promise

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// RecordReleaseEnv names the environment variable that switches the tests from checking promises to recording them.
// Its value is the name of the release to record. `make record-release` sets it.
const RecordReleaseEnv = "ETCD_MONITOR_RECORD_RELEASE"

// Offer describes an interface of the current program. It maps the name of each element, such as a flag or a
// metric, to its meaning, such as a type and a default.
type Offer map[string]string

// Add adds an interface element, such as a flag. If meaning is empty, only the element's existence is promised.
func (o Offer) Add(name, meaning string) { o[collapseSpaces(name)] = collapseSpaces(meaning) }

// collapseSpaces replaces each run of white space with one space and trims the ends, so that s fits on one line.
func collapseSpaces(s string) string { return strings.Join(strings.Fields(s), " ") }

// Promise is an interface element, such as a flag or a metric, that a release has provided and that later
// versions must keep.
type Promise struct {
	Kind, Name, Meaning string
	Since, Last         string // the first and last releases in which it had this meaning
}

// Dir returns the directory of this package in the source tree.
func Dir(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return filepath.Join(dir, "internal", "testsupport", "promise")
		}
		if parent := filepath.Dir(dir); parent != dir {
			dir = parent
			continue
		}
		t.Fatal("go.mod is in no directory above the test")
	}
}

// Check fails the test for each released promise of this kind that is missing from, or has another meaning
// in, the current interface. If a release is being recorded, it records the current interface instead.
func Check(t *testing.T, kind string, now Offer) {
	t.Helper()
	CheckFunc(t, kind, now, func(p Promise) string {
		switch meaning, ok := now[p.Name]; {
		case !ok:
			return "is gone"
		case meaning != p.Meaning:
			return fmt.Sprintf("is now %q, and was %q", meaning, p.Meaning)
		}
		return ""
	})
}

// CheckFunc is like Check, but uses a custom comparison. The broken function describes how a promise is
// broken, or returns "" if it is kept.
func CheckFunc(t *testing.T, kind string, now Offer, broken func(Promise) string) {
	t.Helper()
	dir := Dir(t)
	if release := os.Getenv(RecordReleaseEnv); release != "" {
		if err := recordOffer(dir, kind, release, now); err != nil {
			t.Error(err)
		}
		return
	}
	h, err := read(dir, kind)
	if err != nil {
		t.Fatal(err)
	}
	for _, problem := range h.problems(broken) {
		t.Error(problem)
	}
	for _, exception := range h.needless() {
		t.Error(exception)
	}
}

// promises returns one sorted line for each element, consisting of its name and any meaning, separated by a
// tab. The files in interfaces/ use this format.
func (o Offer) promises() []string {
	var promises []string
	for name, meaning := range o {
		promises = append(promises, strings.TrimSuffix(name+"\t"+meaning, "\t"))
	}
	slices.Sort(promises)
	return promises
}
