package recovery

import (
	"fmt"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// startAsUsual adds the steps for a member that is a cluster of its own already.
func (p *planner) startAsUsual(check ops.ManualStep) {
	note, place := p.placeDirectory()
	text := "On " + p.chosen.Member + ", keep a copy of the data, and start etcd as usual: it is the only voting member. " +
		"Do not use --force-new-cluster, which would drop the last writes in its log." + note
	p.Steps = append(p.Steps, ops.Restart(text, append(place, p.keepCopy())), check)
}

// forceNewCluster adds the steps that start the chosen member from its log.
func (p *planner) forceNewCluster(check ops.ManualStep) {
	note, place := p.placeDirectory()
	text := "On " + p.chosen.Member + ", keep a copy of the data. " +
		"Then start etcd once with --force-new-cluster, so that the member forms a cluster of its own." + note
	p.Steps = append(p.Steps, ops.ForceNewCluster(text, append(place, p.keepCopy()), check)...)
}

// restoreNewCluster adds the steps that start the chosen member from its database.
func (p *planner) restoreNewCluster(self backup.Member, check ops.ManualStep) {
	s := p.chosen
	why := "the database is ahead of the log, so etcd before 3.5.22 and 3.6.1 would skip new writes, " +
		"and give other data to the members that join"
	if s.Role != Voter {
		why = "etcd panics if the member does not vote"
	}

	restore := snapshot.Restore{
		File: p.DataDir + "/member/snap/db", Copied: true, DataDir: p.DataDir,
		Members: []backup.Member{self}, Token: fmt.Sprintf("recovered-%s-%d", s.id, *s.Index),
	}
	note, place := p.placeDirectory()
	text := "On " + s.Member + ", restore the member's own database. It then forms a cluster of its own with new IDs, " +
		"and the old data stays beside the data directory. Do not use --force-new-cluster: " + why + ". " + snapshot.WhereEtcdutlIs + note

	p.Steps = append(p.Steps, ops.Restart(text, append(place, restore.Replacing(self)...)), check)
}

// placeDirectory returns the commands that make the member start from the directory that was compared.
// The machine's own may be gone, or etcd may have created an empty one in its place.
func (p *planner) placeDirectory() (note string, commands []string) {
	if p.chosen.dir == nil || p.chosen.dir.Path == p.DataDir+"/member" {
		return "", nil
	}

	// The copy is complete before the old data moves, because the source may lie within it.
	from, dir, member, copied := display.ShellQuote(p.chosen.dir.Path), p.at(""), p.at("/member"), p.at("/member.copying")
	chain := []string{
		"rm -rf " + copied,
		"cp -a -L " + from + " " + copied,
		"chown -R --reference=" + dir + " " + copied,
		"{ " + platform.MoveAway(p.DataDir) + "; }",
		"mv " + copied + " " + member,
	}
	commands = []string{
		fmt.Sprintf("[ -d %[1]s ] || { mkdir -p -m 700 %[1]s && chown --reference=%[2]s %[1]s; }", dir, from),
		fmt.Sprintf("if [ -e %[1]s ] && ! [ %[1]s -ef %[2]s ]; then %[3]s; fi", from, member, strings.Join(chain, " && ")),
	}

	return fmt.Sprintf(" If that machine has %[2]s, the commands put it in place of %[1]s, which they move aside even if it is later. "+
		"If it has not, copy it to that path, unless %[1]s there is its original.", member, from), commands
}

// keepCopy returns the command that copies the data, and not just a link that leads to it.
func (p *planner) keepCopy() string {
	return fmt.Sprintf(`cp -a -L %s "$(mktemp -d %s)"`, p.at("/member"), p.at(".before-recovery.XXXX"))
}

// at returns a path in or beside the data directory, quoted for a shell.
func (p *planner) at(suffix string) string { return display.ShellQuote(p.DataDir + suffix) }
