package hosttest

import (
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestPrintedStepsFixChangedHostAddress makes only the changes that diagnose prints.
func TestPrintedStepsFixChangedHostAddress(t *testing.T) {
	suite.Integration(t)
	t.Parallel()

	const old = "192.0.2.99"
	m := usual(t, variables)
	for i, s := range m.settings {
		m.settings[i].value = strings.ReplaceAll(s.value, Address, old)
	}
	m.set("listen-client-urls", m.get("listen-client-urls")+",https://"+Address+":2379") // The test's client connects there.
	m.write()

	m.Run("ip address add " + old + "/32 dev lo")
	m.comesUp()
	m.stop()
	m.Run("ip address del " + old + "/32 dev lo; rm " + Journal)

	d := m.diagnose()
	if d.first().ID != check.AddressNotOfHost || len(d.first().Steps) != 2 {
		t.Fatal(d)
	}

	step := d.first().Steps[1]
	for _, match := range regexp.MustCompile(`ETCD_(\w+)=(\S+)`).FindAllStringSubmatch(step.Text, -1) {
		m.set(strings.ToLower(strings.ReplaceAll(match[1], "_", "-")), match[2])
	}
	m.write()
	m.comesUp()
	m.Run(step.Commands[len(step.Commands)-1])

	m.expect("cat /etc/etcd.env; etcd-monitor ctl --local member list", 0, "!"+old)
	m.Run("etcd-monitor ctl --local endpoint health --cluster")
}
