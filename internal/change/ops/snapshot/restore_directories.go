package snapshot

import (
	"path"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// Members may have different data directories, but need one plan. So a member's first step chooses the directory of
// its machine, and leaves a link to it for the later steps.

// inOwnDir returns the restore as the steps on a member's machine see it. Their lines must pass [Restore.onMachine].
// A plan for one member has the right directory, or can be printed again.
func (r Restore) inOwnDir() Restore {
	if len(r.Members) > 1 {
		r.plannedDir, r.DataDir = r.DataDir, platform.OwnDir
	}
	return r
}

func (r Restore) dirLink() string { return display.ShellQuote(r.plannedDir + ".chosen." + r.PlanID) }

// onMachine returns the lines of a step, after the one that sets $own_dir.
func (r Restore) onMachine(lines ...[]string) []string {
	if r.plannedDir == "" {
		return slices.Concat(lines...)
	}

	recall := "own_dir=$(readlink " + r.dirLink() + ") || own_dir=" + display.ShellQuote(r.plannedDir)
	return append([]string{recall}, platform.WithOwnDir(slices.Concat(lines...))...)
}

// chooseDir returns the lines that choose the directory of member i, and those that compare it with what etcd uses.
// The latter belong after the check of the machine, which may run several members.
func (r Restore) chooseDir(site platform.Site, i int) (choose, check []string) {
	m := r.Members[i]
	if r.plannedDir == "" {
		return nil, platform.RequireDataDir(site, r.DataDir, r.oldIDsAt(m))
	}

	// etcd names its directory after the member by default. The machine shows if all members have the same name for it.
	parent, base := path.Split(r.plannedDir)
	if slices.ContainsFunc(r.Members, func(other backup.Member) bool { return base == other.Name+".etcd" }) {
		named := display.ShellQuote(parent + path.Base(m.Name) + ".etcd")
		choose = display.If("[ -d "+named+` ] || [ ! -d "$own_dir" ]`, "own_dir="+named)
	}
	return choose, platform.FollowOwnDir(site, r.plannedDir, r.machineOf(i).Own[0], r.oldIDsAt(m))
}

// rememberDir returns the lines that print the chosen directory, and record it if it is not the planned one.
func (r Restore) rememberDir() []string {
	if r.plannedDir == "" {
		return nil
	}
	link := display.If(`[ "$own_dir" != `+display.ShellQuote(r.plannedDir)+" ] || [ -L "+r.dirLink()+" ]",
		platform.Call("mkdir -p", path.Dir(r.plannedDir)), `ln -sfn "$own_dir" `+r.dirLink())
	return append(link, `echo "On this machine, the plan restores the data directory $own_dir." >&2`)
}
