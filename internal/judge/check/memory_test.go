package check_test

import (
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

const mib = 1 << 20

func resident(m Member, bytes float64) Cluster {
	return Of(m).Metrics(1, values{cluster.DigestResidentMemory: bytes})
}

func TestMemoryIsReportedOnlyAboveExpectedUse(t *testing.T) {
	noSize := WithStatus(func(s *cluster.Status) { s.DBSize = cluster.Opt[int64]{} })
	expect(t, check.Memory, []found{
		{"at the limit", resident(WithDBSize(100*mib), 628*mib), ""},
		{"above it", resident(WithDBSize(100*mib), 629*mib), "info memory_beyond_database m1"},
		{"a small member", resident(WithDBSize(mib), 100*mib), ""},
		{"memory not measured", Of(WithDBSize(mib)), ""},
		{"size not reported", resident(noSize, GiB), ""},
	})
}

func TestMemoryStepNamesVersionSpecificFlag(t *testing.T) {
	for version, flag := range map[string]string{
		"3.4.45": "--snapshot-count=", "3.5.35": "--snapshot-count=", "3.6.0": "--snapshot-catchup-entries", "3.7.3": "--snapshot-catchup-entries",
	} {
		var first string
		for _, f := range resident(WithVersion(version), 8*GiB).Findings() {
			if f.ID == check.MemoryBeyondDatabase {
				first = f.Steps[0].Text
			}
		}
		if !strings.Contains(first, flag) {
			t.Errorf("%s: the first step is %q, want %s", version, first, flag)
		}
	}
}
