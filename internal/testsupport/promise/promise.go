// Package promise compares what the program offers with what released versions
// offered, so that nothing that users build on disappears unnoticed. Only tests
// import it.
//
// The directory interfaces has a file for each kind of promise, such as commands or metrics. Each line
// gives the releases that made a promise, its name, and its meaning, such as a type and a default. The
// directory released has a subdirectory for each release, with sample files that the release wrote.
package promise

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Variable names the release to record, if it is set. `make record-release` sets it.
const Variable = "ETCD_MONITOR_RECORD_RELEASE"

// Offer has the meaning of each thing that the program offers, by its name.
type Offer map[string]string

// Add adds a thing. An empty meaning promises only that it exists.
func (o Offer) Add(name, meaning string) { o[clean(name)] = clean(meaning) }

// clean makes a text fit into a line.
func clean(s string) string { return strings.Join(strings.Fields(s), " ") }

// Promise is a thing that releases offered.
type Promise struct {
	Kind, Name, Meaning string
	Since, Last         string // the first and the last release that offered it in this way
}

// Dir is the directory of this package in the source tree.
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

// Check reports every promise of this kind that the offer does not keep. If a
// release is being recorded, it writes the offer instead.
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

// CheckFunc is like Check, with a function that returns how a promise is broken, or
// "" if it is kept.
func CheckFunc(t *testing.T, kind string, now Offer, broken func(Promise) string) {
	t.Helper()
	dir := Dir(t)
	if release := os.Getenv(Variable); release != "" {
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

// promises returns each name with its meaning, sorted and in the form that a ledger stores.
func (o Offer) promises() []string {
	var promises []string
	for name, meaning := range o {
		promises = append(promises, strings.TrimSuffix(name+"\t"+meaning, "\t"))
	}
	slices.Sort(promises)
	return promises
}
