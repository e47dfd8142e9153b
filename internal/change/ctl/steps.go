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
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// This file contains helpers for the commands that print steps to run on a cluster's machines.

// parseDataDir validates and cleans the path of the members' data directory, so that appending a suffix gives
// a sibling directory. The path refers to other machines, so a relative path stays relative unless its last
// element is "." or "..".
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

// asOperand prefixes "./" to a path that starts with a dash, so that programs do not mistake it for a flag.
func asOperand(file string) string {
	if strings.HasPrefix(file, "-") {
		return "./" + file
	}
	return file
}

func addInitialClusterFlag(cmd *kingpin.CmdClause, list *string) {
	cmd.Flag("initial-cluster", "Members of the new cluster, in etcd's format: m1=https://10.0.0.1:2380,m2=...").
		PlaceHolder("LIST").StringVar(list)
}

// parseInitialCluster parses a list in the format of etcd's --initial-cluster, which may be empty. A
// member may have several URLs.
func parseInitialCluster(list string) (members []backup.Member, err error) {
	if list == "" {
		return nil, nil
	}

	owners := map[string]string{}
	for entry := range strings.SplitSeq(list, ",") {
		name, url, ok := strings.Cut(strings.TrimSpace(entry), "=")
		if !ok || name == "" || !strings.Contains(url, "://") {
			return nil, cli.UsageError(fmt.Errorf("--initial-cluster: %q is not in the form name=URL", entry))
		}
		if _, err := host.ParseURL(url); err != nil {
			return nil, cli.UsageError(fmt.Errorf("--initial-cluster: %q %w", url, err))
		}

		i := slices.IndexFunc(members, func(m backup.Member) bool { return m.Name == name })
		switch owner := owners[url]; {
		case owner == name: // The entry is repeated.
		case owner != "":
			return nil, cli.UsageError(fmt.Errorf("--initial-cluster: %q and %q have the same URL, %q", owner, name, url))
		case i >= 0:
			members[i].PeerURLs = append(members[i].PeerURLs, url)
		default:
			members = append(members, backup.Member{Name: name, PeerURLs: []string{url}})
		}
		owners[url] = name
	}
	return members, nil
}

// enableZshComments enables comments in an interactive zsh, which would otherwise run them as commands. It must
// be printed before the first comment.
const enableZshComments = `[ -z "${ZSH_VERSION-}" ] || setopt interactive_comments`

// printedPlan is a recovery as the operator reads it.
type printedPlan struct {
	site  platform.Site
	steps []step.Entry
	lost  string   // what the recovery loses, in a few words
	notes []string // lines about the members, and warnings
}

// asCommands returns the plan as text that can be pasted into a shell. Everything that is not a command is a comment.
func (p printedPlan) asCommands(summary string) string {
	if len(p.steps) == 0 {
		return summary
	}

	var b strings.Builder
	b.WriteString(enableZshComments + "\n" + summary + p.heading(nil) + p.preparation())
	b.WriteString(shellComment("Paste each step as root, on the machines that it names, which need etcd-monitor. " +
		"Append --dry-run to only check. For scripts, use --out=DIR."))

	follows := false
	for _, n := range step.Number(p.steps, 1) {
		b.WriteString(describeStep(n))
		if n.Step != nil {
			call := n.Step.Call()
			if follows {
				call = step.AfterSuccess(call)
			}
			b.WriteString(call + "\n")
			follows = true
		}
		if n.After != "" {
			b.WriteString(shellComment(n.After))
		}
	}
	return b.String()
}

// describeStep returns the comments before the call of a step.
func describeStep(n step.Numbered) string {
	var lines []string
	if whole, _, isPart := strings.Cut(n.Number, "."); !isPart {
		lines = append(lines, n.Number+". "+n.Text)
	} else if n.Part == 1 {
		lines = append(lines, whole+". "+n.Whole.Text, n.Number+" "+n.Text)
	} else {
		lines = append(lines, n.Number+" "+n.Text)
	}

	for _, command := range n.Shown {
		lines = append(lines, "    "+command)
	}
	return shellComment(strings.Join(append(lines, n.Before), "\n"))
}

// heading returns the comments that say what the plan is for, around the lines of its outline. None may look like the
// heading of a step, because scripts split a plan at those.
func (p printedPlan) heading(outline []string) string {
	// Each plan has its own token, revision or survivor, and a step cannot see which plan the other machines follow.
	const onePlan = "All machines need this one plan. Plans that are written on each machine can end in separate clusters."

	var b strings.Builder
	b.WriteString(shellComment(onePlan))
	for _, line := range slices.Concat([]string{"Lost: " + p.lost}, outline, []string{p.dataDirNote()}, p.notes) {
		b.WriteString(shellComment("  " + strings.ReplaceAll(line, "\n", `\n`)))
	}
	return b.String()
}

func (p printedPlan) dataDirNote() string {
	platformName := "an unknown platform"
	if p.site.Known() {
		platformName = p.site.Title()
	}

	if p.site.Step("").Site.DataDirIsGiven {
		return "For " + platformName + ", with the data in " + p.site.DataDir + "."
	}
	return "For " + platformName + ", with the data where etcd's settings on each machine say, or else in " + p.site.DataDir + "."
}

// preparation returns what the operator must know before the first step, as comments.
func (p printedPlan) preparation() string {
	addresses := platform.Settings(p.site, "listen-peer-urls", "listen-client-urls", "initial-advertise-peer-urls", "advertise-client-urls")
	if platform.FormOf(p.site) == platform.UnknownForm {
		addresses = "the URLs that it listens on and advertises"
	}

	text := p.site.Caveat() + "\nIf a member has a new address, first update its certificates and " + addresses + ". " +
		"If it has a separate WAL directory, first stop it, move that to member/wal, and remove the setting."
	if p.site.Name == platform.Compose {
		text += "\nAppend SERVICE=NAME to each step, with the name of etcd's service on that machine."
	}
	return shellComment(text)
}

// newPlanID returns a timestamp that distinguishes this plan from plans printed earlier.
func newPlanID() string { return time.Now().UTC().Format("20060102T150405.000Z") }

// site returns the platform that runs the members, along with their data directory. paths are the command's
// file arguments, which help to guess the platform.
func (t *target) site(ctx context.Context, dataDir *dataDirFlag, paths ...string) (platform.Site, error) {
	c, err := t.configuredCluster(ctx)
	if err != nil && t.local {
		return platform.Site{}, err
	}
	if err != nil && t.platform == "" { // Only warn, because a broken configuration must not block a restore.
		fmt.Fprint(t.stderr, shellComment("etcd-monitor: warning: cannot read the platform from the configuration: "+err.Error()))
	}

	c.Site.Name = cmp.Or(platform.Name(t.platform), c.Site.Name)
	site := c.Site
	if t.output != "json" { // Do not guess the platform for JSON, whose commands scripts run unreviewed.
		site = c.SiteOf(append(paths, dataDir.applyTo(platform.Site{}).DataDir, t.cacert, t.cert)...)
	}
	site = dataDir.applyTo(site)
	site.PlanID = newPlanID()
	if site.DataDir, err = parseDataDir(dataDir.name, site.DataDir); err != nil {
		return site, err
	}

	machine := local.Look(ctx)
	m := memberOfDirectory(machine, site.DataDir)
	t.ownMember, t.ownAddresses = t.localMember(c.Name), machine.Addresses
	if m != nil && m.GetsLogin() {
		t.ownMember = m
	}
	t.directories = hostDirectories{flag: dataDir, planned: site.DataDir, members: machine.Members}

	// A platform detected on this host takes precedence over a guess, but not over the user's choice.
	if m != nil && (c.Site.Name == "" || c.Site.Name == m.Site.Name) {
		here := platform.WithForm(m.Site, host.CommonForm(m.Settings))
		here.Name, here.DataDir, here.PlanID = cmp.Or(here.Name, site.Name), site.DataDir, site.PlanID
		if !dataDir.given {
			here = platform.WithAssumedDataDir(here)
		}
		return here, nil
	}
	return site, nil
}

// memberOfDirectory returns the member on this host that uses dataDir, or nil. A member that is meant to be
// running takes precedence over a leftover unit or manifest.
func memberOfDirectory(machine *host.Host, dataDir string) (found *host.Member) {
	for _, m := range machine.Members {
		if m.Foreign || m.Site.DataDir == "" || local.ResolvePath(m.Site.DataDir) != local.ResolvePath(dataDir) {
			continue
		}
		if found == nil || m.Wanted {
			found = m
		}
	}
	return found
}

// shellComment turns every line of text into a shell comment. This includes lines that result from line breaks in
// member names and keys, which are untrusted.
func shellComment(text string) string {
	return "# " + strings.Join(display.VisibleLines(text), "\n# ") + "\n"
}
