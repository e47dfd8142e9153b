package drill

import (
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// An obstacle keeps the steps of a generated recovery from asking a member, or from writing.
type obstacle string

const (
	partition     obstacle = "a partition"
	fullDisk      obstacle = "a full disk"
	noMonitor     obstacle = "no etcd-monitor"
	noCredentials obstacle = "no credentials"
)

var obstacles = []obstacle{partition, fullDisk, noMonitor, noCredentials}

// adapt returns the options of a cluster that can have the obstacle.
func (o obstacle) adapt(options etcdtest.Options) etcdtest.Options {
	if o == partition {
		options.Members = 3
		options.Proxied = true
		options.ClientProxied = true
	}
	if o == noCredentials {
		options.TLS = etcdtest.TLS{Client: true, ClientAuth: true}
	}
	return options
}

// hindered returns a text as it runs on a machine that lacks what the obstacle takes away.
func (d *disaster) hindered(text string) string {
	switch d.obstacle {
	case noMonitor:
		return without(d.Site, text, "etcd-monitor")
	case noCredentials:
		return without(d.Site, "unset ETCDCTL_CERT ETCDCTL_KEY\n"+strings.ReplaceAll(text, d.Cluster.ClientCert().KeyFile, "absent.key"))
	default:
		return text
	}
}

// meetBefore begins the story with a false alarm: a plan from behind a partition is pasted on the majority.
func (d *disaster) meetBefore() {
	if d.obstacle != partition {
		return
	}

	m1, m2 := d.Machine(1), d.Machine(2)
	etcdtest.OK(d.T, d.Cluster.Isolate(0, etcdtest.Cut))
	m2.Repeat("ETCDCTL_ENDPOINTS=" + m2.ClientURL() + " etcdctl put /meanwhile acknowledged")

	for _, m := range d.Machines()[1:] {
		etcdtest.OK(d.T, d.Cluster.CutClient(m.Index()))
	}
	plan := m1.Run("etcd-monitor ctl --endpoints=" + m1.ClientURL() + " repair quorum")
	for _, m := range d.Machines()[1:] {
		etcdtest.OK(d.T, d.Cluster.HealClient(m.Index()))
	}

	d.pasteOnWorking(m2, plan)
	d.Cluster.Heal()
	d.RequireOutput(m1.Repeat("ETCDCTL_ENDPOINTS="+m1.ClientURL()+" etcdctl get /meanwhile"), "acknowledged")
}

// meetAfter pastes further plans on the recovered cluster, which must keep all its writes.
func (d *disaster) meetAfter(plan string) {
	machines := d.newMembers(plan)
	m := oneOf(d.random, machines...)

	switch d.obstacle {
	case partition:
		return
	case fullDisk:
		m.Run("ETCDCTL_ENDPOINTS=" + m.ClientURL() + " etcdctl snapshot save latest.db")
		moveToDisk(m, "$(( ($(du -sb moving | cut -f 1) + 64000000) * 5 / 4 ))") // etcd adds a spare log file.
		carryOut(d.Site, m.Run("etcd-monitor ctl --platform=systemd snapshot restore latest.db"))
	case noMonitor, noCredentials:
		for _, step := range Steps(reprinted(plan)) {
			isForOther := namedMachine.MatchString(step.Text) && !strings.Contains(step.Text, " "+m.Name())
			if strings.HasPrefix(step.Text, "On ") && !isForOther {
				d.pasteOnWorking(m, strings.Join(step.Commands, "\n"))
			}
		}
	}
	d.stillWorks(machines)
}

// pasteOnWorking pastes steps of a recovery on a member of a working majority, which they must leave alone.
func (d *disaster) pasteOnWorking(m *Machine, text string) {
	before := m.PID()
	output := m.Try(d.hindered(text))

	// This refusal comes after the command to stop, which misses a member that the drill has started by hand.
	triedToStop := strings.Contains(output, "is in use. Stop etcd first")
	if triedToStop || !m.Running() || m.PID() != before {
		d.T.Fatalf("with %s, the steps have stopped %s in a working cluster", d.obstacle, m.Name())
	}
}
