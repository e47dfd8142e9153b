package host

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
)

// Replay is a repair after which etcd starts from a data directory, and applies its write-ahead log again.
type Replay struct {
	From, To uint64 // raft indexes: the snapshot at which etcd begins, and the last entry of the log

	// These are moved aside: files in member/snap, files of the log, and member/snap/db.
	Snapshots, Logs []string
	DropsDatabase   bool
	Backup          string // takes the place of the database; "" if none does

	// LastLog is the file in which the log ends, after End bytes. SHA256 is that of its first [Replay.Hashed] bytes.
	LastLog, SHA256 string
	End             int64
	// Cuts says that the log is damaged after End, so that acknowledged writes may be lost.
	Cuts   bool
	Record []byte // is appended to the log at End
}

// Hashed reaches beyond the end of the log, where etcd writes as soon as it runs. The rest is reserved space.
func (r *Replay) Hashed() int64 { return r.End + 4096 }

// String describes the commands in a sentence or two.
func (r *Replay) String() string {
	does := []string{"keep a copy of the data"}
	for _, part := range []struct {
		needed bool
		text   string
	}{
		{needed: r.DropsDatabase, text: "set the database aside"},
		{needed: r.Backup != "", text: "put the backup in its place"},
		{needed: len(r.Snapshots) > 0, text: "move the .snap files aside that are ahead of the database"},
		{needed: len(r.Logs) > 0, text: "move the damaged part of the log aside"},
		{needed: r.Cuts, text: "cut the log off at the damage"},
		{needed: r.Record != nil, text: "repeat the record of an earlier snapshot at the end of the log, which etcd needs from 3.7"},
	} {
		if part.needed {
			does = append(does, part.text)
		}
	}
	return fmt.Sprintf("The commands %s. etcd then replays its write-ahead log from raft entry %d to %d.", strings.Join(does, ", then "), r.From, r.To)
}

// Commands stop the member of a site, repair its data, and start it. A second run ends before it stops anything.
func (r *Replay) Commands(site platform.Site) []string {
	return slices.Concat([]string{r.unchanged(site)}, site.Stop(), []string{platform.Unused(site.Data())}, r.Repair(site), site.Start())
}

// Repair returns the commands that copy and change the data, which no process may use.
func (r *Replay) Repair(site platform.Site) []string {
	quoted := display.ShellQuote
	beside := func(name string) string { return `"$(mktemp -d ` + quoted(site.Data()+"."+name+".XXXX") + `)"` }
	db, log := quoted(site.Data()+"/member/snap/db"), quoted(logDir(site)+r.LastLog)

	commands := []string{r.unchanged(site), "cp -a -L " + quoted(site.Data()+"/member") + " " + beside("before-replay")}
	if site.WALDir != "" {
		commands = append(commands, "cp -a -L "+quoted(site.WALDir)+" "+beside("log-before-replay"))
	}

	if r.DropsDatabase { // A start that fails can create or delete it.
		commands = append(commands, "[ ! -e "+db+" ] || mv "+db+" "+beside("aside"))
	}
	if r.Backup != "" {
		commands = append(commands, "install -m 600 "+quoted(r.Backup)+" "+db, "chown --reference="+log+" "+db)
	}
	if files := r.aside(site); len(files) > 0 {
		commands = append(commands, "mv "+strings.Join(files, " ")+" "+beside("aside"))
	}

	if r.Cuts || r.Record != nil {
		commands = append(commands, fmt.Sprintf("truncate -s %d %s", r.End, log))
	}
	if r.Record != nil {
		var octal strings.Builder
		for _, b := range r.Record {
			fmt.Fprintf(&octal, `\%o`, b)
		}
		commands = append(commands, "printf '"+octal.String()+"' >> "+log)
	}
	return commands
}

// unchanged returns a command that fails unless the machine has the files for which the repair was worked out.
func (r *Replay) unchanged(site platform.Site) string {
	log := display.ShellQuote(logDir(site) + r.LastLog)
	conditions := []string{fmt.Sprintf("head -c %d %s | sha256sum | grep -q %s", r.Hashed(), log, r.SHA256)}
	if files := r.aside(site); len(files) > 0 {
		conditions = append(conditions, "[ -e "+files[0]+" ]")
	}
	if r.Backup != "" {
		conditions = append(conditions, "ls "+display.ShellQuote(r.Backup)+" >/dev/null")
	}
	return display.Require(display.All(conditions...), "These are not the files that were examined. Check the machine, or print new steps.")
}

// aside returns the paths of the files to move, quoted for a shell.
func (r *Replay) aside(site platform.Site) (files []string) {
	for _, name := range r.Snapshots {
		files = append(files, display.ShellQuote(site.Data()+"/member/snap/"+name))
	}
	for _, name := range r.Logs {
		files = append(files, display.ShellQuote(logDir(site)+name))
	}
	return files
}

func logDir(site platform.Site) string { return cmp.Or(site.WALDir, site.Data()+"/member/wal") + "/" }
