package hosttest

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestLocalCommandsReachPeersWithPassword(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := withRemotePeers(t)
	m.atPeer("user add root:" + rootPassword)
	m.atPeer("user grant-role root root")
	m.atPeer("auth enable")
	m.Write("/run/private/password", rootPassword)
	m.Write("/run/monitor.yml", "etcd: {auth: {username: root, password_file: /run/private/password}}\n")

	const (
		byFlag  = "etcd-monitor ctl --local --user=root:" + rootPassword
		defrag  = " defrag --min-gain=0 --min-quota-share=0 --dry-run"
		replace = " member replace c d --peer-urls=https://192.0.2.13:2380 --dry-run"
	)
	for _, ctl := range []string{
		byFlag,
		"ETCDCTL_USER=root:" + rootPassword + " etcd-monitor ctl --local",
		"etcd-monitor ctl --local --config.file=/run/monitor.yml",
	} {
		m.expect(ctl+" ok-to-stop --hand-over --wait=1m", 0, "Yes, node-a may be stopped")
		m.expect(ctl+defrag, 0, "b frees", "c frees")
		m.expect(ctl+replace, 0)
	}

	// A printed command has no --local, so it must name the peers.
	m.expect(byFlag+" member add d --peer-urls=https://192.0.2.13:2380 --yes", 0, addressOfB+":2379")

	// Only the member list names c now.
	m.set("initial-cluster", "node-a=https://"+Address+":2380,b=https://"+addressOfB+":2380")
	m.write()
	m.Run("systemctl restart etcd")
	m.expect(byFlag+" ok-to-stop b --hand-over --wait=1m", 1, "c: no endpoint reaches it")

	// Only the settings name b, once the data is gone.
	m.Run("systemctl stop etcd; rm -r " + dataDir + "/member")
	m.expect(byFlag+" ok-to-stop", 3, "get no password", "no member is responding")
	m.expect("etcd-monitor ctl --local get key --user=root:"+rootPassword, 2, "get no password")
	m.expect("echo get key --user=root:"+rootPassword+" | etcd-monitor ctl --local batch || true", 0, "get no password")
	m.expect("ETCDCTL_USER=root:"+rootPassword+" "+diagnose+" || true", 0, "get no password")
}
