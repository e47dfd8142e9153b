package census

import (
	"encoding/json"
	"os"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/promise"
)

// TestPromise: --since reads all of a census that a released version has saved.
func TestPromise(t *testing.T) {
	released := promise.Samples(t, "census.json", func() []byte {
		client := etcdtest.New(t, etcdtest.Options{Members: 1}).Client(t)
		fill(t, client)
		c, err := Count(save(t, client))
		etcdtest.OK(t, err)

		c.Cluster, c.ClusterID, c.TakenAt = "east", "cdf818194e3a8c32", time.Unix(now, 0).UTC()
		text, err := json.MarshalIndent(c, "", "  ")
		etcdtest.OK(t, err)
		return text
	})

	for _, file := range append(released, "testdata/format1.json") {
		saved, err := os.ReadFile(file)
		etcdtest.OK(t, err)
		c, err := Parse(saved)
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}

		again, err := json.Marshal(c)
		etcdtest.OK(t, err)
		if err := promise.CheckJSONPreserved(saved, again); err != nil {
			t.Errorf("%s: a released version saved this census, and %v", file, err)
		}
	}
}
