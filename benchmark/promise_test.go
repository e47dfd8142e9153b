package benchmark

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/promise"
)

// TestPromise: programs read the report, and rules and dashboards what is pushed.
func TestPromise(t *testing.T) {
	results := promise.Offer{}
	for _, m := range slices.Concat(outcomeMetrics(OutcomeFailed, time.Time{}, 0), resultMetrics(Report{})) {
		results.Add(m.name, strings.TrimSpace("gauge "+m.label))
	}
	results.AddJSON("report", Report{})
	promise.Check(t, "benchmark", results)
}

// TestPromiseOldReportsRemainReadable: "benchmark compare" reads the reports of released versions.
func TestPromiseOldReportsRemainReadable(t *testing.T) {
	reread := func(file string) (before, after []byte) {
		before, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		r, err := ReadReport(bytes.NewReader(before))
		if err != nil {
			t.Fatalf("%s: a released version wrote this report: %v", file, err)
		}
		if after, err = json.MarshalIndent(r, "", "  "); err != nil {
			t.Fatal(err)
		}
		return before, after
	}
	const name = "benchmark-result.json"
	for _, file := range promise.Samples(t, name, func() []byte {
		files, _ := filepath.Glob(filepath.Join(promise.Dir(t), "released", "*", name))
		_, now := reread(files[len(files)-1])
		return now
	}) {
		before, after := reread(file)
		if err := promise.CheckJSONPreserved(before, after); err != nil {
			t.Errorf("%s: a released version wrote this report, and %v", file, err)
		}
	}
}
