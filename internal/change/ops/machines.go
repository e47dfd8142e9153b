package ops

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

const (
	manifests = "/etc/kubernetes/manifests"
	// parked is where manifests are kept while their pods must not run.
	parked = "/root"

	stopEtcd  = "systemctl stop etcd"
	startEtcd = "systemctl start etcd"

	// Scope says where the steps apply, as comments for a shell.
	Scope = "# These steps are for an etcd that systemd starts. The kubeadm lines are only for the control plane's own etcd.\n" +
		"# An etcd that an operator, a Helm chart, k3s, RKE2, Talos or OpenShift starts needs other steps:\n" +
		"# https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/platforms.md\n" +
		"# If etcd runs with --wal-dir, first stop it, move that log to member/wal in its data directory, and remove the flag.\n" +
		"# Run one command at a time, and do not continue if one fails.\n"
)

// ManualStep is a step that an operator carries out on a machine.
type ManualStep struct {
	Text     string   `json:"text"`
	Commands []string `json:"commands"` // for systemd
	// Kubeadm replaces the commands if etcd is a static pod of kubeadm.
	Kubeadm []string `json:"kubeadm,omitempty"`
}

// Stop returns a step that stops etcd on a machine and moves its data away, whose text
// the caller completes. The directory itself stays, with its owner: it may be the mount
// point of a disk. The pods are static pods of kubeadm.
func Stop(text, dataDir string, pods ...string) ManualStep {
	away := MoveAway(dataDir)
	return ManualStep{Text: text, Commands: []string{stopEtcd, away}, Kubeadm: append(stopPods(pods...), away)}
}

// Start returns a step that starts what [Stop] stopped, with restored data. systemctl
// does not wait, because etcd starts only if others do.
func Start(text string, pods ...string) ManualStep {
	return ManualStep{Text: text, Commands: []string{"systemctl start --no-block etcd"}, Kubeadm: startPods(pods...)}
}

// Restart returns a step that stops etcd, runs commands, and starts it as the only member.
func Restart(text string, commands []string) ManualStep {
	return ManualStep{
		Text:     text,
		Commands: slices.Concat([]string{stopEtcd}, commands, []string{startEtcd}),
		Kubeadm:  slices.Concat(stopPods("etcd"), commands, startPods("etcd")),
	}
}

// ForceNewCluster is [Restart] with --force-new-cluster for one start. It also returns the commands
// that bring back kubeadm's manifest without the flag, once the member has started.
func ForceNewCluster(text string, commands []string) (step ManualStep, unforce []string) {
	const variable = "ETCD_FORCE_NEW_CLUSTER"
	start := []string{"systemctl set-environment " + variable + "=true", startEtcd, "systemctl unset-environment " + variable}
	edit := `sed 's/^\( *- \)etcd$/&\n\1--force-new-cluster/' ` + parked + "/etcd.yaml > " + manifests + "/etcd.yaml"

	return ManualStep{
		Text: text + " If etcd reads its flags from a file (--config-file), it ignores the variable: " +
			"add the line force-new-cluster: true to the file instead, and remove it after the start.",
		Commands: slices.Concat([]string{stopEtcd}, commands, start),
		Kubeadm:  slices.Concat(stopPods("etcd"), commands, []string{edit}),
	}, startPods("etcd")
}

// MoveAway returns the command that empties a data directory. The old data get a new directory each
// time, so that a second attempt neither fails nor replaces those of the first.
func MoveAway(dataDir string) string {
	data, old := display.ShellQuote(dataDir+"/member"), display.ShellQuote(dataDir+".old.XXXX")
	return fmt.Sprintf(`[ ! -e %s ] || mv %s "$(mktemp -d %s)"`, data, data, old)
}

func manifestsIn(directory string, pods []string) string {
	var b strings.Builder
	for _, pod := range pods {
		b.WriteString(directory + "/" + pod + ".yaml ")
	}
	return b.String()
}

func stopPods(pods ...string) []string {
	return []string{
		"mv " + manifestsIn(manifests, pods) + parked,
		"while crictl ps -q --name '^etcd$' | grep -q .; do sleep 1; done",
	}
}

func startPods(pods ...string) []string {
	return []string{"mv " + manifestsIn(parked, pods) + manifests}
}
