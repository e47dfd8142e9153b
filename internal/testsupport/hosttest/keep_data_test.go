package hosttest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestAMemberKeepsItsData gives a member of three faults for which it need not be replaced.
func TestAMemberKeepsItsData(t *testing.T) {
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
	for _, command := range steps[0].Commands {
		if !strings.Contains(command, "systemctl") {
			m.Run(command)
		}
	}
	m.comesUp()
	m.Run(m.client(time.Minute) + "get a | grep kept")
}
