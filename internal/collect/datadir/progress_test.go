package datadir

import (
	"os"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestOwnerAndProgressOfRealData(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	s := newSpecimen(t, "3.7")
	status, err := s.Status(t.Context())
	etcdtest.OK(t, err)

	expect := func(state string, wantOwner uint64, wantIndex cluster.Opt[uint64]) {
		t.Helper()
		owner, ownerErr := Owner(s.path(""))
		index, err := Reached(t.Context(), s.path(""))
		if owner != cluster.ID(wantOwner) || index != wantIndex || ownerErr != nil || err != nil {
			t.Errorf("%s: member %v has reached %v, want %x and %v: %v, %v", state, owner, index, wantOwner, wantIndex, ownerErr, err)
		}
	}
	reached := cluster.Known(status.RaftIndex)

	expect("running", s.ID(), reached)
	s.stop()
	expect("stopped", s.ID(), reached)

	etcdtest.OK(t, os.Remove(s.path("snap/db")))
	expect("without a database", s.ID(), reached)

	first := s.lastLog()
	s.beginLogFile()
	etcdtest.OK(t, os.WriteFile(first, []byte("This is not the beginning of a log."), 0o600))
	expect("with a damaged first file", s.ID(), cluster.Opt[uint64]{})

	etcdtest.OK(t, os.RemoveAll(s.path("")))
	expect("without data", 0, cluster.Known[uint64](0))
}
