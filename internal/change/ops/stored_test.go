package ops

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/storedtest"
)

// During an upgrade, two versions share a cluster. Each must find the lock and the remedies of the other, or both
// would act at once.
func TestStoredLockAndRemediesAreFound(t *testing.T) {
	for now, released := range map[string]string{
		lockKey:            "/etcd-monitor/operation",
		lockRolePrefix:     "etcd-monitor-operation ",
		attemptsKey:        "/etcd-monitor/remedies",
		attemptsRolePrefix: "etcd-monitor-remedies ",
	} {
		if now != released {
			t.Errorf("%q has become %q", released, now)
		}
	}

	storedtest.OpensWhole(t, "testdata/lock.json", storedtest.Decode[storedHolder])
	storedtest.OpensWhole(t, "testdata/remedies.json", func(text []byte) ([]Attempt, error) { return newestHistory([]string{string(text)}) })
}
