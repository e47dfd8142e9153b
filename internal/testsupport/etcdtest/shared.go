package etcdtest

import (
	"context"
	"sync"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// shared is the cluster of the tests that only read. It ends with its last user, because idle
// members cost more in a minute than a new start does.
var shared struct {
	mu      sync.Mutex // guards the fields below
	cluster *Cluster
	users   int
}

// Shared returns the endpoints of three healthy members, for a test that only reads. Tests that
// run at the same time get the same cluster. If one of them writes, it fails.
func Shared(t testing.TB) []string {
	t.Helper()
	suite.Starts(t, "etcd")

	shared.mu.Lock()
	defer shared.mu.Unlock()
	if shared.users == 0 {
		ctx, cancel := context.WithTimeout(t.Context(), startLimit)
		defer cancel()
		c, err := Start(ctx, Options{})
		OK(t, err)
		shared.cluster = c
	}

	shared.users++
	t.Cleanup(func() { leaveShared(t) })
	return shared.cluster.Endpoints()
}

func leaveShared(t testing.TB) {
	t.Helper()
	shared.mu.Lock()
	defer shared.mu.Unlock()

	const untouched = 1 // the revision of a new cluster
	switch status, err := shared.cluster.Member(0).Status(context.Background()); {
	case err != nil:
		t.Errorf("the shared cluster: %v", err)
	case status.Header.Revision != untouched:
		t.Error("this test or one beside it has written to the shared cluster: use etcdtest.New for that")
	}
	if t.Failed() {
		t.Log(shared.cluster.logs())
	}

	if shared.users--; shared.users == 0 {
		if err := shared.cluster.Close(); err != nil {
			t.Errorf("close the shared cluster: %v", err)
		}
	}
}
