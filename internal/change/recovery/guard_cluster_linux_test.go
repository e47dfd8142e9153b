package recovery

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// remoteTools stands in for all programs that would reach a member. The variables m1 to m3 have the members' states.
const remoteTools = `#!/bin/sh
n=$(echo "$*" | sed -n 's/.*[ /]m\([1-3]\).*/\1/p')
case "${0##*/} $* $(printenv "m$n")" in
sleep* | docker* | etcd-monitor*snapshot*) ;;
curl*leaderless) printf 'etcd_server_id{server_id="%s"} 1\netcd_server_has_leader 0\n' "$n" ;;
curl*follows) printf 'etcd_server_id{server_id="%s"} 1\netcd_server_has_leader 1\n' "$n" ;;
talosctl*service*stopped) echo 'STATE    Failed' ;;
talosctl*service*hidden) printf 'STATE    Running\nEVENTS   [Preparing]: earlier\n' ;;
talosctl*status*hidden) echo "m$n   000000000000000$n   2 MB   false   etcdserver: no leader" ;;
*NODE* | rke* | etcd-manager-ctl*) echo replaced ;;
*) exit 7 ;;
esac
`

func TestRemoteRecoveryRequiresProofOfQuorumLoss(t *testing.T) {
	bin := t.TempDir()
	for name := range strings.FieldsSeq("sleep docker curl ctl etcd-monitor talosctl rke etcd-manager-ctl") {
		etcdtest.OK(t, os.WriteFile(filepath.Join(bin, name), []byte(remoteTools), 0o700))
	}

	dataOfM2 := t.TempDir()
	etcdtest.OK(t, os.MkdirAll(dataOfM2+"/member/wal", 0o700))
	etcdtest.OK(t, os.WriteFile(dataOfM2+"/member/wal/0.wal", []byte{2}, 0o600))

	const goesOn, asks, refuses = "replaced", "export QUORUM_IS_LOST", "has a quorum"
	for _, c := range []struct {
		on           platform.Name
		states, want string
		atM2         bool
	}{
		{on: platform.KOps, states: "m1=leaderless m2=leaderless", want: goesOn},
		{on: platform.KOps, states: "m1=leaderless", want: asks},
		{on: platform.KOps, states: "QUORUM_IS_LOST=1", want: goesOn},
		{on: platform.KOps, states: "m1=leaderless m2=follows QUORUM_IS_LOST=1", want: refuses},
		{on: platform.RKE1, states: "m1=leaderless", atM2: true, want: goesOn},
		{on: platform.RKE1, atM2: true, want: asks},
		{on: platform.Talos, states: "m1=leaderless m3=stopped", want: goesOn},
		{on: platform.Talos, states: "m1=hidden m3=stopped", want: goesOn},
		{on: platform.Talos, states: "m1=hidden", want: asks},
	} {
		request := given(runs(1, 50))
		request.Site = platform.Site{Name: c.on, PlanID: "1"}
		request.DataDir = t.TempDir()
		if c.atM2 {
			request.DataDir = dataOfM2
		}

		steps := Plan(request).SiteSteps
		cmd := exec.CommandContext(t.Context(), "sh", "-c", steps[len(steps)-2].Commands[0])
		cmd.Env = append(strings.Fields(c.states), "PATH="+bin+":"+os.Getenv("PATH"))
		out, err := cmd.CombinedOutput()
		if !strings.Contains(string(out), c.want) || (err == nil) != (c.want == goesOn) {
			t.Errorf("%+v: %v\n%s", c, err, out)
		}
	}
}
