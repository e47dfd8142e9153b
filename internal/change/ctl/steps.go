package ctl

import (
	"fmt"
	"path"
	"path/filepath"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/run/cli"
)

// This file has what the commands share that print steps for the machines of a cluster.

const usualDataDir = "/var/lib/etcd"

// parseDataDir returns the members' data directory in a form to which a suffix can be added, for a
// directory beside it. It is a path on other machines, so it stays relative if it has a name.
func parseDataDir(flag, typed string) (string, error) {
	dir := path.Clean(typed)
	switch name := path.Base(dir); {
	case typed == "", name == "/", strings.HasPrefix(dir, "~"):
		return "", cli.UsageError(fmt.Errorf("%s: %q is not a data directory: give its full path", flag, typed))
	case name == ".", name == "..":
		return filepath.Abs(dir)
	}
	return asOperand(dir), nil
}

// asOperand keeps programs from taking a path for a flag.
func asOperand(file string) string {
	if strings.HasPrefix(file, "-") {
		return "./" + file
	}
	return file
}

func addInitialCluster(cmd *kingpin.CmdClause, list *string) {
	cmd.Flag("initial-cluster", "Members of the new cluster, in the format of etcd: m1=https://10.0.0.1:2380,m2=...").
		PlaceHolder("LIST").StringVar(list)
}

// parseInitialCluster parses a list in the format of etcd's --initial-cluster, which may be empty. A
// member may have several URLs.
func parseInitialCluster(list string) (members []backup.Member, err error) {
	if list == "" {
		return nil, nil
	}

	for entry := range strings.SplitSeq(list, ",") {
		name, url, ok := strings.Cut(strings.TrimSpace(entry), "=")
		if !ok || name == "" || !strings.Contains(url, "://") {
			return nil, cli.UsageError(fmt.Errorf("--initial-cluster: %q is not name=URL", entry))
		}
		if n := len(members); n > 0 && members[n-1].Name == name {
			members[n-1].PeerURLs = append(members[n-1].PeerURLs, url)
			continue
		}
		members = append(members, backup.Member{Name: name, PeerURLs: []string{url}})
	}
	return members, nil
}

// formatSteps returns the steps so that a shell ignores whatever is not a command.
func formatSteps(steps []ops.ManualStep) string {
	if len(steps) == 0 {
		return ""
	}

	var b strings.Builder
	b.WriteString("\n" + ops.Scope)
	for i, s := range steps {
		b.WriteString("\n" + comment(fmt.Sprintf("%d. %s", i+1, s.Text)))
		for _, command := range s.Commands {
			b.WriteString(command + "\n")
		}
		if len(s.Kubeadm) > 0 {
			fmt.Fprintf(&b, "# With kubeadm, instead:\n%s\n", strings.Join(s.Kubeadm, "\n"))
		}
	}
	return b.String()
}

// comment turns every line of a text into a comment, because names and keys in it come from others.
func comment(text string) string {
	lines := strings.FieldsFunc(textfile.Visible(text), func(r rune) bool { return r == '\n' || r == '\r' })
	return "# " + strings.Join(lines, "\n# ") + "\n"
}
