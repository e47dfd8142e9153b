package recovery

import (
	"fmt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
)

// The steps add up the bytes that they will write inside and beside the data directory, before they stop the member.

// survivorRoom returns the commands that end the survivor's step unless all its copies fit.
func (p *planner) survivorRoom() []string {
	moved := add("beside", platform.Call("size_to_move", p.DataDir))
	lines := []string{"data=" + p.at("/member"), "inside=-$(" + platform.Call("spare_bytes", p.DataDir) + ")", "beside=0"}
	if p.comparedElsewhere() {
		source := "data=" + display.ShellQuote(p.chosen.dir.Path)
		lines = append(lines, display.If(p.hasOtherDirectory(), source, add("inside", `size_of "$data"`), moved)...)
	}

	if p.chosen.method == restoreOwn {
		restored := fmt.Sprintf(`inside=$((inside + %d + $(stat -Lc %%s "$data/snap/db")))`, platform.RestoreOverhead)
		lines = append(lines, restored, moved)
	} else {
		lines = append(lines, `beside=$((beside - $(spare_bytes "$(parent_of "$data")") + $(size_of "$data")))`)
	}
	if r := p.chosen.replay; r != nil && r.Backup != "" {
		lines = append(lines, add("inside", platform.Call("size_of", r.Backup)))
	}
	return append(lines, "require_room_around "+p.at("")+` "$inside" "$beside"`)
}

// leastSize returns a lower bound for the size of the chosen database, in bytes.
func (p *planner) leastSize() int64 {
	if m := p.Facts.Member(p.chosen.id); m != nil {
		return m.DBSize().Or(0)
	}
	return 0
}

// add returns the command that adds the output of another to a variable. It fails if there is no output.
func add(variable, command string) string {
	return fmt.Sprintf("%[1]s=$((%[1]s + $(%s)))", variable, command)
}
