package ctl

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// This file contains helpers for the commands that print manual steps to run on a cluster's machines.

const defaultDataDir = platform.DefaultDataDir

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

// stepsForSite renders each step with the commands for the given site.
func stepsForSite(site platform.Site, steps []platform.ManualStep) []display.Step {
	return lists.Map(steps, func(s platform.ManualStep) display.Step { return s.At(site) })
}

// restoreSteps returns the restore steps for a site. It uses the platform's native restore procedure if there is one.
func restoreSteps(site platform.Site, r snapshot.Restore) ([]display.Step, error) {
	file, err := filepath.Abs(r.File) // k3s changes its working directory before opening the file.
	if err != nil {
		return nil, err
	}

	if own := r.PlatformSteps(site, file); own != nil {
		return own, nil
	}

	r.StoppedByHand = site.StopsInWords()
	r.StopsAPIServer = platform.IsStaticPod(site)
	steps, err := r.Steps()
	return stepsForSite(site, steps), err
}

// enableZshComments enables comments in an interactive zsh, which would otherwise run them as commands. It must
// be printed before the first comment.
const enableZshComments = `[ -z "${ZSH_VERSION-}" ] || setopt interactive_comments`

const howToPaste = "Run each step as root, on the machines that it names. After a command has failed, the rest does nothing.\n" +
	"Use sudo -i to become root: sudo before a step does not work. If you gave relative paths, then change back to this directory."

// formatSteps formats an outline, the summary and the steps as text that can be pasted into a shell.
// Everything that is not a command is a shell comment.
func formatSteps(lost, summary string, site platform.Site, steps []display.Step, notes ...string) string {
	if len(steps) == 0 {
		return summary
	}

	var b strings.Builder
	b.WriteString(enableZshComments + "\n" + formatOutline(lost, steps, notes) + "\n" + summary + "\n" + formatPreparation(site) + shellComment(howToPaste))

	follows := false
	for i, s := range steps {
		number := strconv.Itoa(i + 1)
		b.WriteString("\n" + shellComment(number+". "+display.Introduction(s)))
		for _, command := range platform.Blocks(display.Body(number, s)) {
			isBlock := display.IsBlock(command)
			if isBlock && follows {
				command = display.SkipIfLastFailed(command)
			}
			follows = follows || isBlock
			b.WriteString(command + "\n")
		}
	}
	return b.String() + "\n" + shellComment("To get these steps as scripts, with an overview that fits on one screen, add --out=DIR.")
}

// onePlan heads every outline. Each plan has its own token, revision or survivor, and a step cannot see which plan
// the other machines follow.
const onePlan = "All machines need this one plan. Plans that are written on each machine can end in separate clusters."

// formatOutline returns shell comments that state what will be lost and summarise each step in one line. No
// line may look like a step heading, because scripts split a plan at those headings.
func formatOutline(lost string, steps []display.Step, notes []string) string {
	lines := []string{onePlan, "Outline", "  Lost: " + lost}
	for i, s := range steps {
		lines = append(lines, fmt.Sprintf("  Step %d, %s", i+1, s.Outline))
		for j, part := range s.Parts {
			lines = append(lines, "    "+display.PartNumber(strconv.Itoa(i+1), j)+", "+part.Outline)
		}
	}
	for _, note := range notes {
		lines = append(lines, "  "+note)
	}

	var b strings.Builder
	for _, line := range lines {
		b.WriteString(shellComment(strings.ReplaceAll(line, "\n", `\n`)))
	}
	return b.String()
}

// formatPreparation returns the notes that the operator must read before the first step, as shell comments.
func formatPreparation(site platform.Site) string {
	var lines []string
	if site.Known() {
		lines = append(lines, "These steps are for "+site.Title()+".")
	}

	addresses := platform.Settings(site, "listen-peer-urls", "listen-client-urls", "initial-advertise-peer-urls", "advertise-client-urls")
	lines = append(lines,
		site.Caveat(),
		"If etcd runs with "+platform.Settings(site, "wal-dir")+", first stop it, move that log to member/wal in its data directory, and remove the setting.",
		"If a member has a new address, first update its certificates and "+addresses+".")
	return shellComment(strings.Join(lines, "\n"))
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
		return dataDir.applyTo(here), nil
	}
	return site, nil
}

// memberOfDirectory returns the member on this host that uses dataDir, or nil. A member that is meant to be
// running takes precedence over a leftover unit or manifest.
func memberOfDirectory(machine *host.Host, dataDir string) (found *host.Member) {
	for _, m := range machine.Members {
		if m.Foreign || m.Site.DataDir == "" || resolvePath(m.Site.DataDir) != resolvePath(dataDir) {
			continue
		}
		if found == nil || m.Wanted {
			found = m
		}
	}
	return found
}

// resolvePath returns the absolute path of dir, with symbolic links resolved in the part that exists.
func resolvePath(dir string) string {
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	if target, err := filepath.EvalSymlinks(dir); err == nil {
		return target
	}
	if parent := filepath.Dir(dir); parent != dir {
		return filepath.Join(resolvePath(parent), filepath.Base(dir))
	}
	return dir
}

// shellComment turns every line of text into a shell comment. This includes lines that result from line breaks in
// member names and keys, which are untrusted.
func shellComment(text string) string {
	return "# " + strings.Join(display.VisibleLines(text), "\n# ") + "\n"
}
