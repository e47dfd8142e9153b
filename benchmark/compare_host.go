package benchmark

// This file decides whether other programs on the benchmark's host can explain a slower run.

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/grpc/codes"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

const (
	// The load of other programs has risen much if it grew by both of these. On a small host, that is enough to
	// double the p99 of a fast member.
	minLoadRise         = 0.15 // a fraction of the host
	minRelativeLoadRise = 0.2

	// etcd's own threads can explain a longer run queue if it grew by minMembersRise, or if it uses mostOfHost and
	// has little room to grow. Both are fractions of the host.
	minMembersRise, mostOfHost = 0.05, 0.5
)

// loadChange compares what other programs wanted of the host in two runs. 1 is as much as all of its cores can do.
type loadChange struct{ before, after float64 }

func (l loadChange) roseMuch() bool {
	return l.after-l.before > max(minLoadRise, minRelativeLoadRise*l.before)
}

// othersGrew reports whether other programs are known to have wanted much more of the host in the second run.
//
// The run queue is the better measure. It keeps growing when the host is full, and it shows what programs wanted
// rather than what etcd left them. But it includes etcd's waiting threads. If those can explain it, the others' share
// of the CPU must have risen too: a regression must not excuse itself by filling the host.
func othersGrew(before, after Report) bool {
	if !before.knowsHost() || !after.knowsHost() {
		return false
	}

	// An older report lacks the size of the host. If the benchmark had as many cores, the host is presumably the same.
	old, now := &before.Server.Client, after.Server.Client
	if old.HostCores == 0 && old.Cores == now.Cores {
		old.HostCores = now.HostCores
	}

	// A member with another address may still run on this host, for example in a container.
	share := loadChange{before: before.otherShare(), after: after.otherShare()}
	membersRise := max(0, after.memberCores()-before.memberCores()) / after.hostCores()
	if !now.SameHost {
		share.after -= membersRise
	}

	if old.HostRunnable == nil || now.HostRunnable == nil {
		return share.roseMuch()
	}

	queue := loadChange{before: before.otherQueue(), after: after.otherQueue()}
	etcdMayExplainQueue := membersRise > minMembersRise || after.memberCores()/after.hostCores() > mostOfHost
	return queue.roseMuch() && (share.roseMuch() || !etcdMayExplainQueue)
}

// describeBusierHost gives the evidence of a pair for which othersGrew holds.
func describeBusierHost(p pair) string {
	load := func(r Result) string {
		text := percent(r.Server.Client.HostBusy) + " busy"
		if threads := r.Server.Client.HostRunnable; threads != nil {
			text += fmt.Sprintf(" with %.1f runnable threads", *threads)
		}
		return text + " in " + r.Name
	}

	programs := "other programs"
	if !p.after.knowsMembersCPU() {
		programs = "other programs, perhaps etcd among them,"
	}
	return programs + " took much more of the host: it was " + load(p.after) + ", and " + load(p.before)
}

// excuseByLoad withdraws the verdict on each figure that a busier host can make worse, if the host was busier in the
// needed number of pairs.
func (c *Comparison) excuseByLoad(pairs []pair, needed int) {
	busier := lists.Filter(pairs, func(p pair) bool { return othersGrew(p.before.Report, p.after.Report) })
	if len(busier) < needed {
		return
	}
	c.busierHost = describeBusierHost(busier[0])

	refused := slices.ContainsFunc(pairs, func(p pair) bool { return p.after.hasRefusals() })
	for i, f := range c.Figures {
		stands := f.Name == errorsFigure && refused
		if f.Worse && !stands {
			c.Figures[i].Worse, c.Figures[i].undecided = false, true
		}
	}
}

// hasRefusals reports whether an operation failed for a reason that a lack of CPU cannot cause. etcd reports its own
// timeouts and elections as Unavailable.
func (r Report) hasRefusals() bool {
	return slices.ContainsFunc(r.Errors, func(e ErrorReport) bool {
		return e.Code != codes.DeadlineExceeded.String() && e.Code != codes.Unavailable.String()
	})
}

// contention returns the fraction of the host's CPU that other programs used, or 0 if the host was
// not saturated. The results can be distorted by roughly that fraction.
func (r Report) contention() float64 {
	if valueOrZero(r.Server.Client.HostBusy) <= hostBusyThreshold || !r.knowsHost() {
		return 0
	}
	return r.otherShare()
}

// otherShare returns the fraction of the host's CPU that neither the benchmark nor a local member is known to have used.
func (r Report) otherShare() float64 {
	return max(0, valueOrZero(r.Server.Client.HostBusy)-r.ownCores()/r.hostCores())
}

// otherQueue returns the host's runnable threads per core, apart from those on which the benchmark or a member ran.
func (r Report) otherQueue() float64 {
	return max(0, valueOrZero(r.Server.Client.HostRunnable)-r.ownCores()) / r.hostCores()
}

// ownCores returns how many of the host's cores the benchmark and the members are known to have used.
func (r Report) ownCores() float64 {
	if r.Server.Client.SameHost {
		return r.clientCores() + r.memberCores()
	}
	return r.clientCores()
}

func (r Report) knowsHost() bool { return r.Server.Client.HostBusy != nil && r.hostCores() > 0 }

func (r Report) knowsMembersCPU() bool {
	return slices.ContainsFunc(r.Server.Members, func(m MemberReport) bool { return m.CPUCores != nil })
}

// hostCores falls back on the cores that the benchmark could use, which are all that an older report has.
func (r Report) hostCores() float64 {
	return float64(cmp.Or(r.Server.Client.HostCores, r.Server.Client.Cores))
}
