package ruletest

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// testdata is this package's directory of that name, seen from the directory rules.
const testdata = "../internal/tests/ruletest/testdata/"

// TestMain changes to the directory rules.
// It also lets the test program serve as a member, for a plain go test that has not built one.
func TestMain(m *testing.M) {
	etcdtest.Main()

	if err := os.Chdir("../../../rules"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// absolute returns the path by which to open a file. The cache of go test does not know that TestMain
// has changed the directory, so with a relative path it would miss changes to the file.
func absolute(t *testing.T, name string) string {
	t.Helper()
	path, err := filepath.Abs(name)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(absolute(t, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func writeFile(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}
