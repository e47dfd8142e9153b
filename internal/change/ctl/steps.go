package ctl

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// This file has what the commands share that print steps for the machines of a cluster.

const usualDataDir = platform.UsualDataDir

// parseDataDir returns the members' data directory in a form to which a suffix can be added, for a
// directory beside it. It is a path on other machines, so it stays relative if it has a name.
func parseDataDir(flag, typed string) (string, error) {
	dir := path.Clean(typed)
	switch name := path.Base(dir); {
	case typed == "", name == "/", strings.HasPrefix(dir, "~"):
		return "", cli.UsageError(fmt.Errorf("%s: %q is not a data directory: specify the full path", flag, typed))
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
	cmd.Flag("initial-cluster", "Members of the new cluster, in etcd's format: m1=https://10.0.0.1:2380,m2=...").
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
			return nil, cli.UsageError(fmt.Errorf("--initial-cluster: %q is not in the form name=URL", entry))
		}
		if n := len(members); n > 0 && members[n-1].Name == name {
			members[n-1].PeerURLs = append(members[n-1].PeerURLs, url)
			continue
		}
		members = append(members, backup.Member{Name: name, PeerURLs: []string{url}})
	}
	return members, nil
}

// stepsAt returns the steps with the commands for a site.
func stepsAt(site platform.Site, steps []platform.ManualStep) (placed []display.Step) {
	for _, s := range steps {
		placed = append(placed, s.At(site))
	}
	return placed
}

// restoreAt returns the steps of a restore, which are the platform's own if it has any.
func restoreAt(site platform.Site, r snapshot.Restore) ([]display.Step, error) {
	file, err := filepath.Abs(r.File) // k3s changes its directory before it opens the file.
	if err != nil {
		return nil, err
	}

	if own := r.OwnSteps(site, file); own != nil {
		return own, nil
	}

	r.StoppedByHand = site.StopsInWords()
	steps, err := r.Steps()
	return stepsAt(site, steps), err
}

// allowComments comes before the first comment, which an interactive zsh would otherwise run.
const allowComments = `[ -z "${ZSH_VERSION-}" ] || setopt interactive_comments`

// formatSteps returns the steps below their outline and a summary, so that a shell ignores whatever is not a command.
func formatSteps(lost, summary string, site platform.Site, steps []display.Step) string {
	if len(steps) == 0 {
		return summary
	}

	var b strings.Builder
	b.WriteString(allowComments + "\n" + formatOutline(lost, steps) + "\n" + summary + "\n" + formatPreparation(site))

	follows := false
	for i, s := range steps {
		commands := s.Commands
		if !slices.ContainsFunc(commands, display.IsBlock) {
			commands = platform.Script(commands...)
		}

		b.WriteString("\n" + comment(fmt.Sprintf("%d. %s", i+1, s.Text)))
		for _, command := range commands {
			isBlock := display.IsBlock(command)
			if isBlock && follows {
				command = display.Following(command)
			}
			follows = follows || isBlock
			b.WriteString(command + "\n")
		}
	}
	return b.String()
}

// formatOutline returns what is lost, and one line for each step. No line looks like the heading of a step,
// at which scripts split a plan.
func formatOutline(lost string, steps []display.Step) string {
	lines := []string{"Outline", "  Lost: " + lost}
	for i, s := range steps {
		lines = append(lines, fmt.Sprintf("  Step %d, %s", i+1, s.Outline))
	}

	var b strings.Builder
	for _, line := range lines {
		b.WriteString(comment(strings.ReplaceAll(line, "\n", `\n`)))
	}
	return b.String()
}

// formatPreparation returns what an operator must know before the first step.
func formatPreparation(site platform.Site) string {
	var lines []string
	if site.Known() {
		lines = append(lines, "These steps are for "+site.Title()+".")
	}

	addresses := platform.Settings(site, "listen-peer-urls", "listen-client-urls", "initial-advertise-peer-urls", "advertise-client-urls")
	lines = append(lines,
		site.Caveat(),
		"If etcd runs with "+platform.Settings(site, "wal-dir")+", first stop it, move that log to member/wal in its data directory, and remove the setting.",
		"If a member has a new address, first update its certificates and "+addresses+".",
		"Run each step as root, on the machines that it names. After a command has failed, the rest does nothing.",
		"Use sudo -i to become root: sudo before a step does not work. If you gave relative paths, then change back to this directory.")
	return comment(strings.Join(lines, "\n"))
}

// newPlanID returns what tells the steps that are printed now from earlier ones.
func newPlanID() string { return time.Now().UTC().Format("20060102T150405.000Z") }

// site returns what starts the members, with their data directory. The paths that a command was given are clues to it.
func (t *target) site(ctx context.Context, dataDir func(platform.Site) string, paths ...string) (platform.Site, error) {
	c, err := t.configured(ctx)
	if err != nil && t.local {
		return platform.Site{}, err
	}
	if err != nil && t.platform == "" { // A restore must not fail for a configuration that it hardly needs.
		fmt.Fprint(t.stderr, comment("etcd-monitor: warning: cannot read the platform from the configuration: "+err.Error()))
	}

	c.Site.Name = cmp.Or(platform.Name(t.platform), c.Site.Name)
	site := c.Site
	if t.output != "json" { // A guess would change the data directory in commands that scripts run unread.
		site = c.SiteOf(append(paths, dataDir(platform.Site{}), t.cacert, t.cert)...)
	}
	site.DataDir, site.PlanID = dataDir(site), newPlanID()

	// What this host shows takes precedence over a guess, but not over the user's choice.
	if here, ok := siteOfDirectory(ctx, site.DataDir); ok && (c.Site.Name == "" || c.Site.Name == here.Name) {
		here.Name, here.DataDir, here.PlanID = cmp.Or(here.Name, site.Name), site.DataDir, site.PlanID
		return here, nil
	}
	return site, nil
}

// siteOfDirectory returns what runs etcd on a data directory of this host. A member that should run
// takes precedence over a definition that was left behind.
func siteOfDirectory(ctx context.Context, dataDir string) (site platform.Site, found bool) {
	for _, m := range local.Look(ctx).Members {
		if m.Foreign || m.Site.DataDir == "" || resolved(m.Site.DataDir) != resolved(dataDir) {
			continue
		}
		if !found || m.Wanted {
			site, found = platform.WithForm(m.Site, host.CommonForm(m.Settings)), true
		}
	}
	return site, found
}

// resolved returns the absolute path of a directory, and follows its links if it exists.
func resolved(dir string) string {
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	if target, err := filepath.EvalSymlinks(dir); err == nil {
		return target
	}
	return dir
}

// addDataDir adds the flag for the members' data directory. The result returns its value, which is that of
// the site by default.
func addDataDir(cmd *kingpin.CmdClause, flag, help string) func(platform.Site) string {
	given := false
	typed := cmd.Flag(flag, help+" With --local or --platform, the default is the member's or the platform's data directory.").
		Default(usualDataDir).IsSetByUser(&given).String()

	return func(site platform.Site) string {
		if given {
			return *typed
		}
		return site.Data()
	}
}

// comment turns every line of a text into a comment, because names and keys in it come from others.
func comment(text string) string {
	lines := strings.FieldsFunc(textfile.Visible(text), func(r rune) bool { return r == '\n' || r == '\r' })
	return "# " + strings.Join(lines, "\n# ") + "\n"
}
