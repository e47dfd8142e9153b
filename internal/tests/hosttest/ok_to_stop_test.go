package hosttest

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestOKToStopFindsThisHostsMember(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := withRemotePeers(t)

	m.expect("etcd-monitor ctl --local ok-to-stop --wait=1m", 0, "Yes, node-a may be stopped")
	m.stop()
	m.expect("etcd-monitor ctl ok-to-stop --local --wait=1m", 0, "Yes, node-a may be stopped")
	m.expect("etcd-monitor ctl ok-to-stop --local b", 3, "node-a: it is not responding")
}
