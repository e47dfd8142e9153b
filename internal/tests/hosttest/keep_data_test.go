package hosttest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestRepairStepsAvoidNeedlessMemberReplace injects faults that can be repaired in place into one member of a
// three-member cluster.
func TestRepairStepsAvoidNeedlessMemberReplace(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := oneOfThree(t, variables)
	m.Run(m.client(time.Minute) + "put a kept")
	m.stop()

	m.Run("mv " + dataDir + " " + dataDir + "-before; install -d -m 700 " + dataDir + "; chown --reference=" + dataDir + "-before " + dataDir)
	m.Run(`echo '{"level":"fatal","ts":"'$(date -u +%FT%T.999Z)'","caller":"etcdmain/etcd.go:204","msg":"discovery failed",` +
		`"error":"member 1 has already been bootstrapped"}' >` + Journal)
	if steps := fmt.Sprint(m.diagnose().first().Steps); !strings.Contains(steps, dataDir+"-before") || strings.Contains(steps, "member replace") {
		t.Errorf("with another data directory: %s", steps)
	}

	m.Run("mv -T " + dataDir + "-before " + dataDir + "; truncate -s 10000 " + dataDir + "/member/snap/db; rm " + Journal)
	steps := m.diagnose().first().Steps
	if len(steps) == 0 || strings.Contains(fmt.Sprint(steps), "member replace") {
		t.Fatalf("with a damaged database: %s", steps)
	}

	// The step is cut out of the text, as an operator would do it. The test itself starts etcd.
	m.Run("ln -s /bin/true /usr/local/sbin/systemctl")
	m.Write("/run/repair", printedStep.FindString(m.Run(diagnose+" || true")))
	m.expect("unshare --mount sh -c 'mkdir /run/data; mount --bind "+dataDir+" /run/data; mount -t tmpfs -o size=1m none /var/lib; "+
		"mkdir "+dataDir+"; mount --bind /run/data "+dataDir+"; sh /run/repair'", 1, "bytes are needed")
	m.Run("sh /run/repair")
	m.comesUp()
	m.Run(m.client(time.Minute) + "get a | grep kept")
}
