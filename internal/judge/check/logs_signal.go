package check

import (
	"fmt"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Every planned shutdown ends the log with a signal, so a signal is reported only while the member is down.

// detailBySignal is the Detail of a finding about a member that shut down on a signal. The finding's Since is the
// time of the signal.
const detailBySignal = "by signal"

// shutdownSignalFindings returns a finding for each member that is down and whose log ends with a shutdown signal.
func (l Logs) shutdownSignalFindings(e *Evidence) (found []Finding) {
	v := &e.Verdict
	for _, w := range l.Members {
		if w.Signal == "" || w.foreignTo(v) {
			continue
		}

		f := Finding{ID: Killed, Severity: cluster.Warning, Source: Log, Detail: detailBySignal, Since: w.SignalledAt}
		switch m := l.liveMember(v, w.Label); {
		case m != nil && (isUp(m) || e.peerPortOpen(m)):
			continue
		case m != nil:
			f.Member = m.Label
		case w.onThisHost:
			f.Member = w.Label
		case !allFailWith(v.Failed, cluster.ReasonRefused) || v.Up:
			continue
		}

		f.Text = "The log of " + w.Label + " ends with a shutdown: it was told to stop by " + w.Signal
		if !f.Since.IsZero() && f.Since.Before(e.Now) {
			f.Text += " " + display.Duration(e.Now.Sub(f.Since)) + " ago"
		}
		f.Text += "."
		found = append(found, f)
	}
	return found
}

// findSignalSender returns the steps for finding out what sent a member its shutdown signal, which etcd itself
// cannot log.
func findSignalSender(s *Situation, site platform.Site, at time.Time) []display.Step {
	suspects := "a user, a package upgrade, a reboot, or its supervisor after a failed health check."
	if site.Manifest != "" {
		suspects = "the kubelet stops a static pod if its liveness probe fails, its manifest changes or its sandbox is recreated. " +
			"If that keeps happening, check that the kubelet and the container runtime use the same cgroup driver (SystemdCgroup in containerd)."
	}

	find := site.Do("Unless the member was stopped on purpose, find out what sent the signal: "+suspects+" On its host:", s.statusCommands)
	if !at.IsZero() {
		around := fmt.Sprintf("journalctl --no-pager --since=@%d --until=@%d", at.Add(-30*time.Second).Unix(), at.Add(5*time.Second).Unix())
		find.Commands = append(find.Commands, around)
	}
	return []display.Step{find, site.Do("Then start it and run this command again:", platform.Site.Resume)}
}
