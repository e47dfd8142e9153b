// Package golden compares generated files with what a test generates, and rewrites them if the test
// runs with -update. Only tests import it.
//
// tools/testrun finds the tests that call this package, as it finds tiers, so a new one needs no entry
// anywhere. make generate runs those without a tier, and make golden runs the others too.
package golden

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

var update = flag.Bool("update", false, "rewrite golden files and other generated files")

// Updating reports whether the test runs with -update. It is for files that [Check] cannot compare whole.
func Updating() bool { return *update }

// Check fails the test unless file has the generated content. With -update it writes the file instead,
// unless the test has already failed and the content therefore cannot be trusted.
func Check[T string | []byte](t testing.TB, file string, generated T) {
	t.Helper()

	// The cache of go test would miss changes to a relative path if TestMain has changed directory.
	path, err := filepath.Abs(file)
	if err != nil {
		t.Fatal(err)
	}
	stored, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	exists := err == nil

	switch {
	case exists && string(stored) == string(generated):
	case Updating() && t.Failed():
		t.Errorf("%s is not updated, because of the errors above", file)
	case Updating():
		write(t, path, []byte(generated))
	case !exists:
		t.Errorf("%s is missing: run %s", file, command(t))
	default:
		t.Errorf("%s is out of date: run %s, and read the diff\n%s", file, command(t), firstDifference(string(stored), string(generated)))
	}
}

func write(t testing.TB, path string, content []byte) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, content, 0o644); err != nil {
		t.Fatal(err)
	}
}

// command returns the command that runs the test with -update.
func command(t testing.TB) string {
	switch suite.TierOf(t) {
	case "":
		return "make generate"
	case "kubernetes":
		return "make manifests"
	default:
		return "make golden"
	}
}

// firstDifference describes the first line in which two different texts differ.
func firstDifference(stored, generated string) string {
	// Each line keeps its line break, so a text that ends early differs in its last element.
	have, want := strings.SplitAfter(stored, "\n"), strings.SplitAfter(generated, "\n")

	i := 0
	for have[i] == want[i] {
		i++
	}
	return fmt.Sprintf("line %d is %q\nand would become %q", i+1, have[i], want[i])
}
