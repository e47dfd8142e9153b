package snapshot

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// Restore describes how to create a cluster from a backup.
type Restore struct {
	Site    platform.Site // with the ID of the plan, and a data directory without a trailing slash
	File    string        // path on the members' machines
	Members []backup.Member
	// Listed is the member list in the backup, by which steps recognise a machine's data. It is nil if it is unknown.
	Listed []cluster.ListedMember
	// Target is the cluster that the plan was compared with, or nil.
	Target *Target
	// Token distinguishes the new cluster from all others, so that members of the
	// old one that are still running cannot join it by mistake.
	Token string
	// Bump is added to the backup's revision. Unless it is 0, the older revisions are marked as compacted.
	// Watching clients then notice that the data was rolled back.
	Bump int64
	// RaiseTo takes the place of Bump if the backup's revision is unknown. Each member then works out the difference.
	RaiseTo int64
	// Kubernetes is true if the steps must also stop and start its API servers.
	Kubernetes bool
	// Revision and Keys describe the restored data, for the last step. They are 0 and nil if they are unknown.
	Revision int64
	Keys     *int
	// TokenIsGiven is true if the user chose Token, so that the old cluster may have been created with it too.
	TokenIsGiven bool
	// Copied is true if the file is a copied database without a hash.
	Copied bool
	// Packed is the file from which File must be unpacked, or "". UnpackCommand prints its content; see [Contents.UnpackCommand].
	Packed, UnpackCommand string
	// Size is the size of File, in bytes.
	Size int64
	// SHA256 is the checksum of File, which each machine verifies. It is empty for a copied database that may
	// still change.
	SHA256 string
	// CopyTo is a directory to copy File to first. It is set if File may be inside the old data directory,
	// whose contents the steps move away.
	CopyTo string
	// Quorum says whom a step asks before it stops a member. It is nil if the steps may stop a working cluster.
	Quorum *step.Quorum
	// Ctl is the prefix of a ctl command line for the restored cluster, or "" if the cluster's address is unknown.
	Ctl string
	// CtlIsLocal is true if Ctl works only on the host of a member.
	CtlIsLocal bool
}

// TokenFor returns the token of the cluster that a plan creates. It determines the members' IDs, by which the steps
// tell restored data from that of an earlier plan.
func TokenFor(site platform.Site) string { return "etcd-cluster-" + site.PlanID }

// StageDir is where a restore waits within the data directory, until the old data has been moved aside.
const StageDir = "/member.restoring"

// MembersFile returns the path at which the steps expect the backup on every member.
func (r Restore) MembersFile() string {
	if r.CopyTo == "" {
		return r.File
	}
	return filepath.Join(r.CopyTo, "restore-"+url.PathEscape(r.Token)+Extension)
}

// Commands returns the etcdutl command that creates each member's data directory, in the order of Members. They are
// for scripts that stop and start etcd themselves. The data directory must be empty or not exist.
func (r Restore) Commands() ([]string, error) {
	if err := r.checkMembers(); err != nil {
		return nil, err
	}

	unpack := ""
	if r.Packed != "" {
		unpack = r.unpackLine() + " && "
	}
	return lists.Map(r.Members, func(m backup.Member) string { return unpack + r.command(m) }), nil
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
	words := lists.Map([]string{
		"--name", m.Name, "--initial-cluster", InitialCluster(r.Members), "--initial-cluster-token", r.Token,
		"--initial-advertise-peer-urls", strings.Join(m.PeerURLs, ","), "--data-dir", r.Site.DataDir,
	}, display.ShellQuote)

	if r.Copied {
		words = append(words, "--skip-hash-check")
	}
	if r.RaisesRevision() {
		words = append(words, "--bump-revision", r.bumpAmount(), "--mark-compacted")
	}
	return "etcdutl snapshot restore " + r.checkedFile() + " " + strings.Join(words, " ")
}

// checkedFile returns a word that a shell expands to File only if that has the checksum. The command can thus still
// follow sudo or env, which a check before it would not allow.
func (r Restore) checkedFile() string {
	file := display.ShellQuote(r.File)
	if r.SHA256 == "" {
		return file
	}

	complaint := display.ShellQuote(r.File + " is not the backup that was planned, or this shell cannot read it.")
	return fmt.Sprintf(`"$(sha256sum <%s | grep -q ^%s && printf %%s %[1]s || printf '%%s\n' %[3]s >&2)"`, file, r.SHA256, complaint)
}

// unpackLine returns one command that creates File, readable only by its owner. It begins with a program, so
// that it can follow sudo. It adds no pipe, which would hide a failure of that program.
func (r Restore) unpackLine() string {
	file := display.ShellQuote(r.File)
	return r.UnpackCommand + ` > "$(umask 077 && rm -f ` + file + " && : > " + file + " && printf %s " + file + `)"`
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
