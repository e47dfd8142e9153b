package local

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// Processes, sockets and locks are not read atomically. Without a second check, a member that starts or exits
// between the reads would appear to be stopped, with another program holding its ports and its database.

// exitGracePeriod is how long a process that is no longer listed may take to release its sockets and locks.
const exitGracePeriod = 200 * time.Millisecond

// recheckProcesses lists the processes again, and discards sockets and locks that are inconsistent with the first
// listing. It reports whether an etcd process has started or exited in the meantime.
func (m *machine) recheckProcesses(ctx context.Context) (changed bool) {
	contested := slices.ContainsFunc(m.Members, m.hasPortOrLockConflict)
	if contested {
		background.Sleep(ctx, exitGracePeriod)
	}

	now := readProcesses(m.accounts)
	started := slices.DeleteFunc(slices.Clone(now), func(p *process) bool { return hasPID(m.processes, p.pid) })
	if contested {
		m.dropTransientHolders(started)
	}
	return len(started) > 0 || len(now) != len(m.processes)
}

// hasPortOrLockConflict reports whether another process seems to hold the database or a port of a member.
func (m *machine) hasPortOrLockConflict(member *host.Member) bool {
	for _, l := range m.sockets {
		mayBeItsOwn := member.Process != nil && (l.PID == 0 || l.PID == member.Process.PID)
		if !mayBeItsOwn && member.Wants(l.Address) {
			return true
		}
	}
	return member.Data.LockedBy != 0
}

// dropTransientHolders drops the sockets and locks that have been released, or whose process has just started or is exiting.
func (m *machine) dropTransientHolders(started []*process) {
	passing := func(pid int) bool {
		if pid == 0 { // The holder's PID is unknown, so it could be any process that has just started.
			return len(started) > 0
		}
		holder := &process{pid: pid}
		exiting := holder.readProcFile("cmdline") == "" && holder.readProcFile("comm") != ""
		return exiting || hasPID(started, pid)
	}

	open := listeningSockets("/proc/self")
	maps.DeleteFunc(m.sockets, func(name string, l *host.Listener) bool { return open[name] == nil || passing(l.PID) })

	for _, member := range m.Members {
		d := &member.Data
		if d.LockedBy != 0 && (passing(d.LockedBy) || lockedBy(filepath.Join(d.OnHost, "member/snap/db")) != d.LockedBy) {
			d.LockedBy = 0
		}
	}
}

func hasPID(processes []*process, pid int) bool {
	return slices.ContainsFunc(processes, func(p *process) bool { return p.pid == pid })
}

// Runs reports whether the member's process is still running.
func Runs(m *host.Member) bool {
	return m.Process != nil && (&process{pid: m.Process.PID}).readProcFile("cmdline") != ""
}

// RefreshIfExited inspects the host again if m's process has exited, and returns the member's current state.
// Otherwise it returns m. It also replaces that member's entries in here.Listeners. The listeners of other
// members are left unchanged, so that they still match the processes from the first inspection.
func RefreshIfExited(ctx context.Context, here *host.Host, m *host.Member) *host.Member {
	if m.Process == nil || m.Definition == "" || Runs(m) {
		return m
	}

	now := Look(ctx)
	i := slices.IndexFunc(now.Members, func(same *host.Member) bool { return same.Definition == m.Definition && same.Site.Unit == m.Site.Unit })
	if i < 0 {
		return m
	}
	same := now.Members[i]

	outdated := func(l host.Listener) bool { return l.PID == m.Process.PID || same.Wants(l.Address) }
	here.Listeners = slices.DeleteFunc(slices.Clone(here.Listeners), outdated)
	for _, l := range now.Listeners {
		if same.Wants(l.Address) {
			here.Listeners = append(here.Listeners, l)
		}
	}
	return same
}
