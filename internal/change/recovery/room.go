package recovery

import (
	"fmt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// The steps add up the bytes that they will write inside and beside the data directory, before they stop the member.

// survivorRoom returns the commands that end the survivor's step unless all its copies fit.
func (p *planner) survivorRoom() []string {
	moved := add("beside", platform.Call("size_to_move", p.DataDir))
	sums := []string{"data=" + p.at("/member")}
	if p.comparedElsewhere() {
		source := "data=" + display.ShellQuote(p.chosen.dir.Path)
		sums = append(sums, display.If(p.hasOtherDirectory(), source, add("inside", `size_of "$data"`), moved)...)
	}

	if p.chosen.method == restoreOwn {
		return p.requireRoom(append(sums, add("inside", `restored_size "$data/snap/db"`), moved), nil)
	}
	return p.requireRoom(append(sums, add("beside", `size_of "$data"`)), p.chosen.replay)
}

// replayRoom is like survivorRoom for a repair in place.
func (p *planner) replayRoom(r *host.Replay) []string {
	sums := []string{add("beside", "size_of "+p.at("/member"))}
	if p.Site.WALDir != "" {
		sums = append(sums, add("beside", platform.Call("size_of", p.Site.WALDir)))
	}
	return p.requireRoom(sums, r)
}

func (p *planner) requireRoom(sums []string, r *host.Replay) []string {
	lines := append([]string{"inside=0", "beside=0"}, sums...)
	if r != nil && r.Backup != "" {
		lines = append(lines, add("inside", platform.Call("size_of", r.Backup)))
	}
	return append(lines, "require_room_around "+p.at("")+` "$inside" "$beside"`)
}

// add returns the command that adds the output of another to a variable. It fails if there is no output.
func add(variable, command string) string {
	return fmt.Sprintf("%[1]s=$((%[1]s + $(%s)))", variable, command)
}
