package ops

import (
	"encoding/json"
	"os"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/promise"
)

// TestPromiseLockAndHistoryFormatIsStable: during an upgrade, two versions share a cluster. Each must find the lock and
// the remedies of the other, or both would act at once.
func TestPromiseLockAndHistoryFormatIsStable(t *testing.T) {
	notes := promise.Offer{}
	notes.Add("key of the lock", lockKey)
	notes.Add("role of the lock", lockRolePrefix+"JSON")
	notes.AddJSON("lock", storedHolder{})

	notes.Add("key of the remedies", attemptsKey)
	notes.Add("role of the remedies", attemptsRolePrefix+"JSON")
	promise.Check(t, "notes", notes)
}

// TestPromiseOldRemedyHistoryIsReadable: the remedies that a released version has recorded still count against the limits.
func TestPromiseOldRemedyHistoryIsReadable(t *testing.T) {
	released := promise.Samples(t, "remedies.json", func() []byte {
		noon := time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)
		text, err := json.Marshal([]Attempt{
			{Policy: "fragmented", Begun: noon, Ended: noon.Add(time.Minute), Helped: true, By: "alice", Host: "a"},
			{Policy: "nospace", Begun: noon.Add(time.Hour), Ended: noon.Add(61 * time.Minute), Failure: "the alarm is still active", Host: "b"},
			{Policy: "nospace", Begun: noon.Add(2 * time.Hour), Host: "a"},
		})
		etcdtest.OK(t, err)
		return text
	})

	for _, file := range released {
		stored, err := os.ReadFile(file)
		etcdtest.OK(t, err)
		attempts, err := newestHistory([]string{string(stored)})
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}

		again, err := json.Marshal(attempts)
		etcdtest.OK(t, err)
		if err := promise.CheckJSONPreserved(stored, again); err != nil {
			t.Errorf("%s: a released version stored this record, and %v", file, err)
		}
	}
}
