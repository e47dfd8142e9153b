package check

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Every planned stop ends a log with a signal, so that is a finding only while its member is missing.

// bySignal is the Detail of a member that has shut down because it was told to. Since is the time of the signal.
const bySignal = "by signal"

// signals returns a finding for each member that is missing, and whose log ends with a signal.
func (l Logs) signals(e *Evidence) (found []Finding) {
	v := &e.Verdict
	for _, w := range l.Members {
		if w.Signal == "" || w.foreignTo(v) {
			continue
		}

		f := Finding{ID: Killed, Severity: cluster.Warning, Source: Log, Detail: bySignal, Since: w.SignalledAt}
		switch m := l.live(v, w.Label); {
		case m != nil && (runs(m) || e.peerPortOpen(m)):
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

// withSignal moves the signal from the findings of the log into the finding that the member is not running.
// As a cause of its own, it would hide what keeps the member from starting again.
func (in *inspection) withSignal(ofHost, logged []Finding) (_, _ []Finding) {
	isSignal := func(f Finding) bool { return f.Detail == bySignal && f.Member == in.label() }
	signal := slices.IndexFunc(logged, isSignal)
	stopped := slices.IndexFunc(ofHost, func(f Finding) bool { return f.ID == MemberStopped })

	if signal >= 0 && stopped >= 0 {
		f := &ofHost[stopped]
		f.Text += " " + logged[signal].Text
		f.Detail, f.Since = bySignal, logged[signal].Since
	}
	return ofHost, slices.DeleteFunc(slices.Clone(logged), isSignal)
}

// findTheSender is for a member that was told to stop. etcd does not learn by which program.
func findTheSender(s *Situation, site platform.Site, at time.Time) []display.Step {
	suspects := "a user, a package upgrade, a reboot, or its supervisor after a failed health check."
	if site.Manifest != "" {
		suspects = "the kubelet stops a static pod if its liveness probe fails, its manifest changes or its sandbox is recreated. " +
			"If that keeps happening, check that the kubelet and the container runtime use the same cgroup driver (SystemdCgroup in containerd)."
	}

	find := site.Do("Unless the member was stopped on purpose, find out what sent the signal: "+suspects+" On its host:", s.status)
	if !at.IsZero() {
		around := fmt.Sprintf("journalctl --no-pager --since=@%d --until=@%d", at.Add(-30*time.Second).Unix(), at.Add(5*time.Second).Unix())
		find.Commands = append(find.Commands, around)
	}
	return []display.Step{find, site.Do("Then start it and run this command again:", platform.Site.Resume)}
}
