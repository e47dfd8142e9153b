package observe

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Kubernetes is recognised by the keys that its API servers write, unless we may not read them.
func TestKubernetesIsRecognisedByItsKeys(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Members: 1})
	c := newObserver(t, e.Endpoints(), as("watcher", password))
	if is := c.Kubernetes(t.Context()); is.OK {
		t.Errorf("before the first round: %v", is)
	}
	judge(t, c)
	if is := c.Kubernetes(t.Context()); is != cluster.Known(false) {
		t.Errorf("another cluster: %v", is)
	}
	for _, key := range []string{"/registry/namespaces/kube-system", "compact_rev_key"} {
		_, err := e.Client(t).Put(t.Context(), key, "17")
		etcdtest.OK(t, err)
		if is := c.Kubernetes(t.Context()); is != cluster.Known(true) {
			t.Errorf("%s: %v", key, is)
		}
		_, err = e.Client(t).Delete(t.Context(), key)
		etcdtest.OK(t, err)
	}
	etcdtest.OK(t, e.EnableAuth(t.Context(), users))
	if is := c.Kubernetes(t.Context()); is.OK {
		t.Errorf("without permission: %v", is)
	}
}
