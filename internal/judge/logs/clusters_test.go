package logs

import (
	"fmt"
	"testing"
)

func TestLogsOfSeparateClustersAreReported(t *testing.T) {
	run := func(second float64, name, memberID, clusterID string) string {
		return line(second, "info", "starting an etcd server", fmt.Sprintf(`,"name":%q`, name)) +
			line(second, "info", "restarting local member", fmt.Sprintf(`,"local-member-id":%q,"cluster-id":%q`, memberID, clusterID))
	}

	for name, test := range map[string]struct {
		logs []string
		want string
	}{
		"one cluster":    {logs: []string{run(0, "a", "a1", "c1"), run(0, "b", "b1", "c1")}},
		"each ran alone": {logs: []string{run(0, "a", "a1", "c1"), run(9, "b", "b1", "c2")}, want: "cluster_id_mismatch"},
		"a restore":      {logs: []string{run(0, "a", "a1", "c1") + run(50, "a", "a2", "c2"), run(0, "b", "b1", "c1") + run(50, "b", "b2", "c2")}},
	} {
		if got := ids(explain(t, test.logs...)); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
