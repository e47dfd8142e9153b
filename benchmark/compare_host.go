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
	// The load of other programs has risen much if it grew by both of these. A tenth of the host is enough to double
	// the p99 of a fast member.
	minLoadRise         = 0.1 // a fraction of the host
	minRelativeLoadRise = 0.2

	// dominantShare is the part of the host above which other programs are taken to have filled its run queue.
	dominantShare = 0.5
)

// loadChange compares what other programs wanted of the host in two runs. 1 is as much as all of its cores can do.
type loadChange struct{ before, after float64 }

func (l loadChange) roseMuch() bool {
	return l.after-l.before > max(minLoadRise, minRelativeLoadRise*l.before)
}

// otherLoad returns the load of other programs in two runs. What the benchmark and etcd are known to have used
// never counts towards a rise, so that a regression cannot excuse itself by filling the host.
func otherLoad(before, after Report) (l loadChange, known bool) {
	if !before.knowsHost() || !after.knowsHost() {
		return loadChange{}, false
	}

	// An older report lacks the size of the host. If the benchmark had as many cores, the host is presumably the same.
	if old, now := &before.Server.Client, after.Server.Client; old.HostCores == 0 && old.Cores == now.Cores {
		old.HostCores = now.HostCores
	}
	l = loadChange{before: before.otherShare(), after: after.otherShare()}

	// A member with another address may still run on this host, for example in a container.
	membersRise := max(0, after.memberCores()-before.memberCores()) / after.hostCores()
	if !after.Server.Client.SameHost {
		l.after -= membersRise
	}

	// A share cannot exceed the whole host, and it also grows if etcd leaves more to programs that were waiting. The
	// run queue shows what the programs wanted instead of what they got, unless etcd's own threads have lengthened it.
	a, b := before.Server.Client.HostRunnable, after.Server.Client.HostRunnable
	othersFillQueue := l.after > dominantShare && membersRise < minLoadRise
	if othersFillQueue && a != nil && b != nil {
		l.before *= max(1, *a/before.hostCores())
		l.after *= max(1, *b/after.hostCores())
	}
	return l, true
}

// describeBusierHost says how much more other programs wanted of the host, if that holds for at least half of the
// pairs. Otherwise it returns "".
func describeBusierHost(pairs []pair) string {
	var rises []loadChange
	for _, p := range pairs {
		if l, known := otherLoad(p.before.Report, p.after.Report); known && l.roseMuch() {
			rises = append(rises, l)
		}
	}
	if 2*len(rises) < len(pairs) {
		return ""
	}

	before := medianOf(lists.Map(rises, func(l loadChange) float64 { return l.before }))
	after := medianOf(lists.Map(rises, func(l loadChange) float64 { return l.after }))
	programs := "other programs"
	if slices.ContainsFunc(pairs, func(p pair) bool { return !p.after.knowsMembersCPU() }) {
		programs = "other programs, perhaps etcd among them,"
	}
	return fmt.Sprintf("%s wanted %s of the host's CPU, against %s in the baseline", programs, percent(&after), percent(&before))
}

// excuseByLoad withdraws the verdict on each figure that a busier host can make worse.
func (c *Comparison) excuseByLoad(pairs []pair) {
	c.busierHost = describeBusierHost(pairs)
	if c.busierHost == "" {
		return
	}

	// A lack of CPU makes operations late. It does not make etcd refuse them.
	refused := slices.ContainsFunc(pairs, func(p pair) bool { return p.after.hasRefusals() })
	for i, f := range c.Figures {
		stands := f.Name == errorsFigure && refused
		if f.Worse && !stands {
			c.Figures[i].Worse, c.Figures[i].undecided = false, true
		}
	}
}

// hasRefusals reports whether an operation failed for another reason than its timeout.
func (r Report) hasRefusals() bool {
	return slices.ContainsFunc(r.Errors, func(e ErrorReport) bool { return e.Code != codes.DeadlineExceeded.String() })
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
	own := r.clientCores()
	if r.Server.Client.SameHost {
		own += r.memberCores()
	}
	return max(0, valueOrZero(r.Server.Client.HostBusy)-own/r.hostCores())
}

func (r Report) knowsHost() bool { return r.Server.Client.HostBusy != nil && r.hostCores() > 0 }

func (r Report) knowsMembersCPU() bool {
	return slices.ContainsFunc(r.Server.Members, func(m MemberReport) bool { return m.CPUCores != nil })
}

// hostCores falls back on the cores that the benchmark could use, which are all that an older report has.
func (r Report) hostCores() float64 {
	return float64(cmp.Or(r.Server.Client.HostCores, r.Server.Client.Cores))
}
