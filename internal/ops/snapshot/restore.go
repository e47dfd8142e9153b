package snapshot

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/ops"
)

// revisionBump is the value that etcd's documentation recommends for clients that
// remember revisions. It is more than a cluster writes between a backup and its
// restore.
const revisionBump = 1_000_000_000

// Restore describes how to create a cluster from a backup.
type Restore struct {
	File    string // path on the members' machines
	Members []backup.Member
	// Token distinguishes the new cluster from all others, so that members of the
	// old one that are still running cannot join it by mistake.
	Token   string
	DataDir string // etcd's data directory, which must be empty or not exist
	// Bump makes revisions continue well above those of the backup, and marks the
	// old ones as compacted. Clients that watch, such as those of Kubernetes,
	// then notice that the data went back in time.
	Bump bool
	// Copied is true if the file is a copied database without a hash.
	Copied bool
	// Unpack is the command that creates File; see [Contents.UnpackCommand].
	Unpack string
}

// Steps returns what a person does on the machines of the members.
func (r Restore) Steps() ([]ops.ManualStep, error) {
	commands, err := r.Commands()
	if err != nil {
		return nil, err
	}

	var steps []ops.ManualStep
	if r.Unpack != "" {
		steps = append(steps, ops.ManualStep{Text: "Unpack the backup, which etcdutl cannot do.", Commands: []string{r.Unpack}})
	}

	stop, start := "On the machine of every member, stop etcd and move any old data away.", "On every machine, start etcd. "
	pods := []string{"etcd"}
	if r.Bump {
		pods = append(pods, "kube-apiserver")
		stop = "A new installation of Kubernetes needs the certificates and keys of the old one (kubeadm: /etc/kubernetes/pki), and its encryption configuration if it had one: the backup has none of them. " +
			"Stop all API servers of Kubernetes. " + stop
		start += "Then start the API servers, and restart controllers, schedulers and kubelets."
	} else {
		start += "Then restart programs that watch keys, because revisions went back. If you cannot, begin again with --kubernetes=yes: revisions then continue above the old ones."
	}
	steps = append(steps, ops.Stop(stop, r.DataDir, pods...))

	// etcdutl refuses a directory that has anything in it, which the mount point of a disk with ext4
	// always has. fsck creates lost+found again when it needs it.
	dir, found := config.ShellQuote(r.DataDir), config.ShellQuote(r.DataDir+"/lost+found")
	empty := fmt.Sprintf("[ ! -d %s ] || rmdir %s", found, found)
	for i, m := range r.Members {
		text := fmt.Sprintf("On the machine of %s (%s), restore %s, which you have copied to the same path there.",
			m.Name, strings.Join(m.PeerURLs, " "), r.File)
		if i == 0 {
			text += " etcdutl is in the release archives of etcd, version 3.5.10 or later."
		}
		steps = append(steps, ops.ManualStep{Text: text, Commands: []string{empty, commands[i], "chown -R --reference=" + dir + " " + dir}})
	}
	return append(steps, ops.Start(start, pods...)), nil
}

// Commands returns the etcdutl command with which each member creates its data
// directory, in the order of Members.
func (r Restore) Commands() ([]string, error) {
	if len(r.Members) == 0 {
		return nil, errors.New("no members to restore the cluster to")
	}

	var initial []string
	for _, m := range r.Members {
		if m.Name == "" || len(m.PeerURLs) == 0 {
			return nil, fmt.Errorf("member %q has no name or no peer URL", m.Name)
		}
		for _, url := range m.PeerURLs {
			initial = append(initial, m.Name+"="+url)
		}
	}

	commands := make([]string, len(r.Members))
	for i, m := range r.Members {
		args := []string{
			"etcdutl", "snapshot", "restore", r.File, "--name", m.Name, "--initial-cluster", strings.Join(initial, ","),
			"--initial-cluster-token", r.Token, "--initial-advertise-peer-urls", strings.Join(m.PeerURLs, ","), "--data-dir", r.DataDir,
		}
		if r.Copied {
			args = append(args, "--skip-hash-check")
		}
		if r.Bump {
			args = append(args, "--bump-revision", fmt.Sprint(revisionBump), "--mark-compacted")
		}

		for j, arg := range args {
			args[j] = config.ShellQuote(arg)
		}
		commands[i] = strings.Join(args, " ")
	}
	return commands, nil
}

// unpackers are the commands that write a packed file to standard output.
var unpackers = map[string]string{"bzip2": "bzip2 -dc", "gzip": "gzip -dc", "zstd": "zstd -dc", "tar": "tar -xOf", "zip": "unzip -p"}

// UnpackCommand returns the command that unpacks the backup in a file, and the file that
// it creates. etcdutl cannot do it. The command is empty if the backup is not packed.
func (c Contents) UnpackCommand(ctx context.Context, file string) (command, unpacked string) {
	if len(c.Packing) == 0 {
		return "", file
	}

	var steps []string
	for i, l := range c.Packing {
		words := []string{unpackers[l.Form]}
		switch {
		case i == 0:
			words = append(words, config.ShellQuote(file))
		case l.Form == "tar":
			words = append(words, "-")
		}
		if l.Path != "" {
			words = append(words, config.ShellQuote(l.Path))
		}
		steps = append(steps, strings.Join(words, " "))
	}

	unpacked = strings.TrimSuffix(backup.Stem(file), Extension) + "-unpacked" + Extension // the command must not replace another backup
	if backup.ToolOf(ctx, file) != "" {                                                   // it would count one more backup, and remove another
		unpacked = "unpacked-" + strings.TrimSuffix(backup.Stem(filepath.Base(file)), Extension) + Extension
	}
	return strings.Join(steps, " | ") + " > " + config.ShellQuote(unpacked), unpacked
}
