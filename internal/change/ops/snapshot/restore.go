package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// Restore describes how to create a cluster from a backup.
type Restore struct {
	File    string // path on the members' machines
	Members []backup.Member
	// Listed is the member list in the backup, by which steps recognise a machine's data. It is nil if it is unknown.
	Listed []cluster.ListedMember
	// Token distinguishes the new cluster from all others, so that members of the
	// old one that are still running cannot join it by mistake.
	Token   string
	DataDir string // etcd's data directory, without a trailing slash
	// Bump is added to the backup's revision. Unless it is 0, the older revisions are marked as compacted.
	// Watching clients then notice that the data was rolled back.
	Bump int64
	// BumpIsTarget is true if the backup's revision is unknown. Bump is then the revision to reach, and each member
	// works out the difference.
	BumpIsTarget bool
	// WithoutBump is the command that prints this plan without Bump, for an etcdutl that is too old.
	WithoutBump string
	// Kubernetes is true if the steps must also stop and start its API servers.
	Kubernetes bool
	// Revision and Keys describe the restored data, for the last step. They are 0 and nil if they are unknown.
	Revision int64
	Keys     *int
	// TokenIsGiven is true if the user chose Token, so that the old cluster may have been created with it too.
	TokenIsGiven bool
	// Copied is true if the file is a copied database without a hash.
	Copied bool
	// UnpackCommand is the command that prints the content of File; see [Contents.UnpackCommand].
	UnpackCommand string
	// Size is the size of File, in bytes.
	Size int64
	// SHA256 is the checksum of File, which each machine verifies. It is empty for a copied database that may
	// still change.
	SHA256 string
	// CopyTo is a directory to copy File to first. It is set if File may be inside the old data directory,
	// whose contents the steps move away.
	CopyTo string
	// PlanID uniquely identifies this set of steps among all that have been printed; see [platform.Mark].
	PlanID string
	// Guard returns the commands that must succeed before a member is stopped. It is nil if the steps are
	// allowed to stop a working cluster.
	Guard func(platform.Site) []string
	// Ctl is the prefix of a ctl command line for the restored cluster, or "" if the cluster's address is unknown.
	Ctl string
	// CtlIsLocal is true if Ctl works only on the host of a member.
	CtlIsLocal bool
	// StoppedByHand is true if the operator must stop each member manually before restoring it. It affects
	// only the outline of the steps; see [platform.Site.StopsInWords].
	StoppedByHand bool
	// StopsAPIServer is true if the platform's commands can stop Kubernetes' API server too. It also affects only the outline.
	StopsAPIServer bool

	plannedDir string // see [Restore.inOwnDir]
}

// EtcdutlHint tells the user where to get etcdutl. It is appended to the first step that needs the tool.
const EtcdutlHint = "etcdutl is in the release archives of etcd, version 3.5.10 or later."

// Steps returns the manual steps that the operator runs on the members' machines to restore the cluster.
func (r Restore) Steps() ([]platform.ManualStep, error) {
	if err := r.checkMembers(); err != nil {
		return nil, err
	}

	var steps []platform.ManualStep
	if r.UnpackCommand != "" {
		steps = append(steps, r.unpackStep())
	}

	if r.CopyTo != "" {
		outside := r.MembersFile()
		steps = append(steps, r.copyStep(outside))
		r.File, r.CopyTo = outside, ""
	}

	for i := range r.Members {
		steps = append(steps, r.prepareStep(i))
	}
	return append(steps, r.switchOverSteps()...), nil
}

// MembersFile returns the path at which [Restore.Steps] expects the backup on every member.
func (r Restore) MembersFile() string {
	if r.CopyTo == "" {
		return r.File
	}
	return filepath.Join(r.CopyTo, "restore-"+url.PathEscape(r.Token)+Extension)
}

// PlatformSteps returns the restore steps for a platform that has its own restore mechanism, or nil for any other
// platform. file must be an absolute path.
func (r Restore) PlatformSteps(site platform.Site, file string) []display.Step {
	own, ok := platform.NativeRestore(site, r.backupAt(file), r.guardCommands(site))
	if !ok {
		return nil
	}

	var steps []display.Step
	if r.UnpackCommand != "" {
		unpack := r.unpackStep().At(site)
		unpack.Text = "Unpack the backup."
		steps = append(steps, unpack)
	}
	return append(steps, own, r.verifyStep(platform.Expected{Members: Planned(r.Members)}).At(site))
}

func (r Restore) guardCommands(site platform.Site) []string {
	if r.Guard == nil {
		return nil
	}
	return r.Guard(site)
}

func (r Restore) backupAt(file string) platform.Backup {
	return platform.Backup{
		File: file, Size: r.Size, SHA256: r.SHA256, Copied: r.Copied, Live: r.Copied && r.CopyTo != "", MemberIDs: r.oldIDsOf(r.Members...),
	}
}

func (r Restore) requireBackup(site platform.Site) []string { return r.backupAt(r.File).Require(site) }

func (r Restore) copyStep(outside string) platform.ManualStep {
	const text = "Copy the database out of the data directory, which a later step moves away."

	// Check that the original exists. Otherwise, repeating this step after the original was moved away would
	// delete the copy.
	isThere := display.Require(platform.Call("test -e", r.File), "The database to copy is not on this machine.")
	return platform.Manual("this machine: copies the database to "+r.CopyTo, text, func(site platform.Site) []string {
		return slices.Concat(r.skipIfWritten(outside), []string{isThere}, r.requireBackup(site),
			r.guardedWrite(outside, platform.Call("cp", r.File, outside)))
	})
}

// skipIfWritten returns the script lines that end a step if file already holds the backup.
func (r Restore) skipIfWritten(file string) []string {
	if r.SHA256 == "" { // Once the data was swapped, the original is the database of the new cluster.
		return platform.SkipIf(platform.Call("test -e", file)+" && "+r.doneMarker().Exists(), "the plan has used "+file+".")
	}
	return platform.SkipIf(platform.Call("is_backup", file, r.SHA256), file+" has the checksum of the backup.")
}

// UnpackLine returns one command that creates File, readable only by its owner. It begins with a program, so
// that it can follow sudo. It adds no pipe, which would hide a failure of that program.
func (r Restore) UnpackLine() string {
	file := display.ShellQuote(r.File)
	return r.UnpackCommand + ` > "$(umask 077 && rm -f ` + file + " && : > " + file + " && printf %s " + file + `)"`
}

func (r Restore) unpackStep() platform.ManualStep {
	// The file will hold all secrets of the cluster.
	create := platform.Call("install -m 600 /dev/null", r.File)
	fill := r.UnpackCommand + " > " + display.ShellQuote(r.File)
	return platform.ManualStep{
		Outline:  "this machine: writes an unpacked copy of the backup",
		Text:     "Unpack the backup, which etcdutl cannot do.",
		Commands: platform.Script(append(r.skipIfWritten(r.File), r.guardedWrite(r.File, create, fill)...)...),
	}
}

// prepareStep returns the step that restores member i next to its old data, which remains usable if the restore
// fails. If there is not enough disk space for both, the step only verifies the backup and leaves the restore
// to [Restore.switchOverSteps].
func (r Restore) prepareStep(i int) platform.ManualStep {
	m := r.Members[i]
	outline := m.Name + ": restores the backup next to the old data"
	if r.StoppedByHand {
		outline += ", after you have stopped etcd"
	}

	text := fmt.Sprintf("On the machine of %s (%s), restore %s, which you have copied to the same path there. "+
		"All members need the same file. The old data stays in place.",
		m.Name, strings.Join(m.PeerURLs, " "), r.File)
	if i == 0 {
		text += " " + EtcdutlHint
	}

	return platform.Manual(outline, text, func(site platform.Site) []string {
		r := r.inOwnDir()
		choose, checkDir := r.chooseDir(site, i)
		isStaged := "grep -sqx " + r.ticket(i) + " " + r.ticketFile() + " && test -e " + r.readyFile() + " && test -e " + r.stagePath("/member/snap/db")
		opening := slices.Concat(
			r.swapOf(i).SkipIfDone(),
			choose,
			r.machineOf(i).Require(),
			[]string{r.doneMarker().Absent()},
			checkDir,
			platform.SkipIf(isStaged, "the restored data of "+m.Name+" is waiting next to the old data."))

		commands := slices.Concat(platform.RequireNoExternalWAL(site), r.requireBackup(site))
		if site.StopsInWords() { // A pod's volume is accessible only after the member has stopped.
			commands = slices.Concat(r.guardCommands(site), site.Stop(), commands, []string{platform.Call("require_unused", r.DataDir)})
		}

		// Fail if the steps of two members are run on one machine, because it is then unclear which member
		// the machine hosts.
		if len(r.Members) > 1 {
			isForOther := platform.Call("grep -sF", r.PlanID+":") + " " + r.ticketFile() + " | grep -qvx " + r.ticket(i)
			commands = append(commands, display.If(isForOther, r.cleanupCommand(), "fail 'This machine got the steps of two members. Run only its own.'")...)
		}

		now := append(r.stagingCommands(quotedNameAndPeers(m)), "touch "+r.readyFile())
		later := []string{r.statusCommand(), platform.Call("echo", lowSpaceMessage)}
		return r.onMachine(
			opening,
			r.RequireEtcdutl(),
			commands,
			r.rememberDir(),
			[]string{r.measureBackup(), r.cleanupCommand(), platform.CreateDataDir(site, r.DataDir), r.requireRoom()},
			display.IfElse(r.fitsBesideMember(), now, later),
			[]string{"echo " + r.ticket(i) + " > " + r.ticketFile()},
		)
	})
}

// switchOverSteps returns the steps that stop all members and restart them with the data from [Restore.prepareStep].
func (r Restore) switchOverSteps() []platform.ManualStep {
	stop := "On the machine of every member above, stop etcd, move any old data away, and put the restored data in its place."
	start := "On every machine with restored data, start etcd once all have done the steps before. "
	var pods []string
	switch {
	case r.Kubernetes:
		pods = append(pods, "kube-apiserver")
		stop = "A new installation of Kubernetes needs the certificates and keys of the old one (kubeadm: /etc/kubernetes/pki), " +
			"and its encryption configuration if it had one: the backup has none of them. Stop all API servers of Kubernetes. " + stop
		start += "Then start the API servers, and restart controllers, schedulers and kubelets."
	case r.Bump == 0:
		start += "Then " + restartWatchers + "."
	}

	stops, starts := "stops etcd", "starts etcd"
	switch {
	case r.Kubernetes && r.StopsAPIServer:
		stops, starts = "stops etcd and the API server", "starts etcd and the API server"
	case r.Kubernetes:
		stops, starts = "after you have stopped the API servers, stops etcd", "starts etcd; you then start the API servers"
	}

	return []platform.ManualStep{
		platform.Manual("all members: "+stops+", moves the data aside, puts the restored data in place in "+r.DataDir, stop,
			func(site platform.Site) []string { return r.inOwnDir().swapDataCommands(site, pods) }),
		r.retireStep(),
		platform.Manual("all members: "+starts, start,
			func(site platform.Site) []string { return r.inOwnDir().startCommands(site, pods) }),
		r.verifyStep(r.expected()),
	}
}

// swapDataCommands returns the commands that stop a member, move its old data aside and put the restored data in place.
func (r Restore) swapDataCommands(site platform.Site, pods []string) []string {
	identify := []string{"case $(grep -s . " + r.ticketFile() + ") in"}
	for i, m := range r.Members {
		name, peers := quotedNameAndPeers(m)
		identify = append(identify, fmt.Sprintf("  %s) change=%s name=%s peers=%s ;;", r.ticket(i), r.swapOf(i).Name, name, peers))
	}
	identify = append(identify, "  *) fail 'No restored data is waiting on this machine.' ;;", "esac")

	postponed := "[ ! -e " + r.readyFile() + " ]"
	swap := slices.Concat(
		display.IfElse(postponed,
			append(r.requireIntact(site), "rm -rf "+r.stagePath(""), r.measureBackup(), r.requireRoom()),
			[]string{r.requireRoomFor("0")}),
		r.guardCommands(site),
		site.Stop(pods...),
		platform.MoveAside(r.DataDir, r.removeSpareWAL()),
		display.If(postponed, append(r.stagingCommands(`"$name"`, `"$peers"`), "touch "+r.readyFile())...),
		[]string{r.moveIntoPlaceCommand()})

	// The ticket goes last. While it is there, an attempt that was killed may have left any part of the step undone.
	return r.onMachine(
		display.If("! "+platform.Call("grep -sqF", r.PlanID+":")+" "+r.ticketFile(), append(r.swap().SkipIfDone(), r.doneMarker().Absent())...),
		identify,
		display.If(postponed+" || [ -e "+r.stagePath("/member")+" ]", swap...),
		[]string{r.swap().Record(), platform.Call("mkdir -p", string(r.doneMarker())) + `/"$change"`, r.cleanupCommand()},
	)
}

// startCommands returns the commands that start a member with the restored data. The operator may have moved that
// data to another disk, so it need not be the very directory that the swap has left.
func (r Restore) startCommands(site platform.Site, pods []string) []string {
	isDone := r.swap().Holds() + " && " + platform.StartedCondition(site, r.DataDir, pods...)
	lines := append(platform.SkipIf(isDone, "etcd has been started with the restored data."), r.doneMarker().Present())

	if !r.TokenIsGiven { // With the old token, the restored members have their old IDs.
		isOld := platform.BelongsToCondition(r.DataDir, r.oldIDsOf(r.Members...)...)
		lines = append(lines, display.Require("! "+isOld, "The old data is back in place. To restore the backup again, print a new plan."))
	}
	return r.onMachine(lines, site.Reload(), site.Start(pods...))
}

// retireStep returns the step that stops old members that are not being restored. If they formed a majority of
// the old cluster, they would otherwise keep accepting writes.
func (r Restore) retireStep() platform.ManualStep {
	const outline = formerMembers + ", if any: stops etcd for good"
	const text = "On any other machine of the old cluster, such as that of a learner, stop etcd. It must never start again with its old data."
	return platform.Manual(outline, text, func(site platform.Site) []string {
		if site.StopsInWords() && r.Guard == nil {
			return site.Stop()
		}

		isFormer := platform.Call("require_intent", "This machine has no restored data. If it is to stay a member, do the earlier steps here. "+
			"Otherwise, stop its etcd for good with:")
		confirm := display.If("! { "+r.isRetired()+"; }", isFormer)
		return r.doneMarker().SkipIfSet(slices.Concat(r.formerMachines().Require(), confirm, r.guardCommands(site), site.Stop())...)
	})
}

// StageCommands returns the commands that restore one member into [StageDir], while its old data is still in place.
func (r Restore) StageCommands(m backup.Member) []string {
	return append([]string{r.cleanupCommand()}, r.stagingCommands(quotedNameAndPeers(m))...)
}

// SwapCommands returns the commands that replace the old data with that of [Restore.StageCommands], if the shell
// condition isStaged is true.
func (r Restore) SwapCommands(isStaged string) []string {
	return append(display.If(isStaged, append(platform.MoveAside(r.DataDir), r.moveIntoPlaceCommand())...), r.cleanupCommand())
}

// StageDir is the staging directory for a restore, under the member's data directory. It is needed because
// etcdutl refuses to restore into a non-empty directory, and the data directory may contain a mount point's
// lost+found or the backup itself.
const StageDir = "/member.restoring"

// stagePath returns a path in StageDir, quoted for a shell.
func (r Restore) stagePath(name string) string {
	return display.ShellQuote(r.DataDir + StageDir + name)
}

// readyFile returns the shell-quoted path of the marker file that is created once the member is fully restored.
func (r Restore) readyFile() string { return r.stagePath("/ready." + r.PlanID) }

func (r Restore) doneMarker() platform.Mark { return platform.MarkOf(r.planned(), r.PlanID) }

// planned returns the directory beside which the steps keep their records. It is the same on all machines.
func (r Restore) planned() string { return cmp.Or(r.plannedDir, r.DataDir) }

// swap returns the change that [Restore.swapDataCommands] makes.
func (r Restore) swap() platform.Change {
	return platform.Change{Mark: r.doneMarker(), DataDir: r.DataDir, Name: "restored", Result: "the restored data is in place."}
}

// swapOf is like [Restore.swap], but holds only on the machine where member i was restored.
func (r Restore) swapOf(i int) platform.Change {
	swap := r.swap()
	swap.Name = fmt.Sprint(i + 1)
	return swap
}

// ticketFile returns the shell-quoted path of the file that stores a machine's ticket (see [Restore.ticket]).
// The file is next to the data directory rather than inside it, because that directory's disk may be full.
func (r Restore) ticketFile() string { return display.ShellQuote(r.planned() + ".prepared") }

// ticket returns a shell-quoted token that identifies the plan and the member that a machine was prepared for.
func (r Restore) ticket(i int) string { return display.ShellQuote(fmt.Sprintf("%s:%d", r.PlanID, i+1)) }

func (r Restore) cleanupCommand() string { return "rm -rf " + r.ticketFile() + " " + r.stagePath("") }

// stagingCommands returns the shell lines that restore a member into StageDir. name and peers must already be shell-quoted.
func (r Restore) stagingCommands(name, peers string) []string {
	return platform.RemoveOnFailure(r.stagePath(""),
		platform.Call("etcdutl", "snapshot", "restore", r.File)+" --name "+name+" --initial-advertise-peer-urls "+peers+` \`,
		platform.Call("  --initial-cluster", InitialCluster(r.Members))+` \`,
		platform.Call("  --initial-cluster-token", r.Token)+" --data-dir "+r.stagePath("")+r.optionalFlags(),
		"chown -R --reference="+display.ShellQuote(r.DataDir)+" "+r.stagePath(""))
}

// quotedNameAndPeers returns the name and the peer URLs of a member, quoted for a shell.
func quotedNameAndPeers(m backup.Member) (name, peers string) {
	return display.ShellQuote(m.Name), display.ShellQuote(strings.Join(m.PeerURLs, ","))
}

func (r Restore) moveIntoPlaceCommand() string {
	return "mv " + r.stagePath("/member") + " " + display.ShellQuote(r.DataDir)
}

// Commands returns the etcdutl command that creates each member's data directory, in the order of Members.
// The data directory must be empty or not exist.
func (r Restore) Commands() ([]string, error) {
	if err := r.checkMembers(); err != nil {
		return nil, err
	}

	commands := make([]string, len(r.Members))
	for i, m := range r.Members {
		commands[i] = r.command(m)
	}
	return commands, nil
}

func (r Restore) checkMembers() error {
	if len(r.Members) == 0 {
		return errors.New("no members to restore the cluster to")
	}
	for i, m := range r.Members {
		if slices.ContainsFunc(r.Members[:i], func(other backup.Member) bool { return other.Name == m.Name }) {
			return fmt.Errorf("two members are named %q, which etcdutl rejects: give each its own name with --initial-cluster", m.Name)
		}
		if m.Name == "" || len(m.PeerURLs) == 0 {
			return fmt.Errorf("member %q has no name or no peer URL", m.Name)
		}
	}
	return nil
}

// command returns the etcdutl command that restores one member to its data directory.
func (r Restore) command(m backup.Member) string {
	return platform.Call("etcdutl", "snapshot", "restore", r.File, "--name", m.Name, "--initial-cluster", InitialCluster(r.Members),
		"--initial-cluster-token", r.Token, "--initial-advertise-peer-urls", strings.Join(m.PeerURLs, ","), "--data-dir", r.DataDir) + r.optionalFlags()
}

// InitialCluster returns the members in the format of etcd's --initial-cluster.
func InitialCluster(members []backup.Member) string {
	var initial []string
	for _, member := range members {
		for _, peer := range member.PeerURLs {
			initial = append(initial, member.Name+"="+peer)
		}
	}
	return strings.Join(initial, ",")
}

// optionalFlags returns the optional etcdutl flags, each preceded by a space.
func (r Restore) optionalFlags() (flags string) {
	if r.Copied {
		flags += " --skip-hash-check"
	}
	if r.Bump > 0 {
		flags += " --bump-revision " + r.bumpAmount() + " --mark-compacted"
	}
	return flags
}

// unpackers maps each compression or archive format to the command that unpacks it to standard output.
var unpackers = map[string]string{"bzip2": "bzip2 -dc", "gzip": "gzip -dc", "zstd": "zstd -dc", "tar": "tar -xOf", "zip": "unzip -p"}

// UnpackCommand returns the shell command that unpacks a backup to standard output, and a path for the
// result. etcdutl cannot read packed backups. If the backup is not packed, the command is empty and the path
// is file itself.
func (c Contents) UnpackCommand(ctx context.Context, file string) (command, unpacked string) {
	if len(c.Packing) == 0 {
		return "", file
	}

	var steps []string
	for i, l := range c.Packing {
		words := []string{unpackers[l.Form]}
		switch {
		case i == 0:
			words = append(words, display.ShellQuote(file))
		case l.Form == "tar":
			words = append(words, "-")
		}
		if l.Path != "" {
			words = append(words, display.ShellQuote(l.Path))
		}
		steps = append(steps, strings.Join(words, " "))
	}

	unpacked = strings.TrimSuffix(backup.Stem(file), Extension) + "-unpacked" + Extension // avoid overwriting another backup
	if backup.ToolOf(ctx, file) != "" {                                                   // Avoid the owning tool's naming scheme, or it might prune a real backup.
		unpacked = "unpacked-" + strings.TrimSuffix(backup.Stem(filepath.Base(file)), Extension) + Extension
	}
	return strings.Join(steps, " | "), unpacked
}
