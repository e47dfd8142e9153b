package golden

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// recorder collects the errors of a test instead of failing it.
type recorder struct {
	testing.TB
	errors string
}

func (r *recorder) Errorf(format string, args ...any) { r.errors += fmt.Sprintf(format, args...) }

func (r *recorder) Failed() bool { return r.errors != "" }

func setUpdate(t *testing.T, value bool) {
	before := *update
	*update = value
	t.Cleanup(func() { *update = before })
}

func TestCheckComparesOrWrites(t *testing.T) {
	const generated = "a\nb\n"
	for name, c := range map[string]struct {
		stored, earlierError string
		update               bool
		wantError, wantFile  string
	}{
		"equal":           {stored: generated, wantFile: generated},
		"changed":         {stored: "a\nc\n", wantError: `line 2 is "c\n"`, wantFile: "a\nc\n"},
		"shorter":         {stored: "a\n", wantError: `line 2 is ""`, wantFile: "a\n"},
		"longer":          {stored: "a\nb\nc", wantError: `line 3 is "c"`, wantFile: "a\nb\nc"},
		"missing":         {wantError: "is missing: run make generate"},
		"rewritten":       {stored: "a\n", update: true, wantFile: generated},
		"created":         {update: true, wantFile: generated},
		"after a failure": {stored: "a\n", earlierError: "wrong", update: true, wantError: "is not updated", wantFile: "a\n"},
	} {
		t.Run(name, func(t *testing.T) {
			setUpdate(t, c.update)
			file := filepath.Join(t.TempDir(), "testdata", "file")
			if c.stored != "" {
				write(t, file, []byte(c.stored))
			}

			r := &recorder{TB: t, errors: c.earlierError}
			Check(r, file, generated)

			if r.Failed() != (c.wantError != "") || !strings.Contains(r.errors, c.wantError) {
				t.Errorf("the errors are %q, want %q", r.errors, c.wantError)
			}
			if got, _ := os.ReadFile(file); string(got) != c.wantFile {
				t.Errorf("the file has %q, want %q", got, c.wantFile)
			}
		})
	}
}

func TestFailureNamesTargetThatRunsTest(t *testing.T) {
	t.Setenv(suite.TierVariable, "all")
	setUpdate(t, false)
	file := filepath.Join(t.TempDir(), "file")
	write(t, file, []byte("old"))

	for target, declareTier := range map[string]func(testing.TB){
		"generate": func(testing.TB) {}, "golden": suite.Rules, "manifests": suite.Kubernetes,
	} {
		t.Run(target, func(t *testing.T) {
			declareTier(t)
			t.Run("subtest", func(t *testing.T) {
				r := &recorder{TB: t}
				Check(r, file, "new")
				if !strings.Contains(r.errors, "run make "+target) {
					t.Errorf("the errors are %q, want make %s", r.errors, target)
				}
			})
		})
	}
}
