package hosttest

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestOKToStopFindsThisHostsMember(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := withRemotePeers(t)

	// The manual's one-liner must get past the leader, and then past the follower that it has become.
	manual, err := os.ReadFile("../../../docs/operations.md")
	etcdtest.OK(t, err)
	oneLiner := regexp.MustCompile(`(?m)^sudo .* ok-to-stop .*$`).FindString(string(manual))
	m.takeLeadership()
	m.expect("etcd-monitor ctl --local ok-to-stop --wait=1h", 1, "node-a is the leader", "--hand-over")
	m.expect(strings.ReplaceAll(oneLiner, "sudo ", ""), 0, "to transfer leadership", "Yes, node-a may be stopped")
	m.expect(strings.ReplaceAll(oneLiner, "sudo ", ""), 0, "Yes, node-a may be stopped")

	m.stop()
	m.expect("etcd-monitor ctl ok-to-stop --local --wait=1m", 0, "Yes, node-a may be stopped")
	m.expect("etcd-monitor ctl ok-to-stop --local --hand-over b", 3, "node-a: it is not responding")
}

// takeLeadership makes the member of this host the leader of its remote peers.
func (m *member) takeLeadership() {
	m.t.Helper()
	id := regexp.MustCompile(`(\w+), started, node-a`).FindStringSubmatch(m.atPeer("member list"))[1]
	all := secureURL + ",https://" + addressOfB + ":2379,https://" + addressOfC + ":2379"
	m.Run(strings.Replace(m.ctlAt(Address), secureURL, all, 1) + "move-leader " + id)
}
