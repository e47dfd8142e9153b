// Package platform knows what starts etcd on a machine, and turns what a step intends into commands.
//
// The table (table.go) has one row for each platform, from which docs/platforms.md is generated. A Site
// (site.go) is a row with the real paths of one member. The package is pure.
package platform

import (
	"regexp"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// Name is a value of --platform, and appears in JSON. The empty one stands for an unknown platform.
type Name string

// The platforms.
const (
	Systemd   Name = "systemd"
	Debian    Name = "debian"
	Kubeadm   Name = "kubeadm"
	StaticPod Name = "static-pod"
	Kubespray Name = "kubespray"
	KOps      Name = "kops"
	K3s       Name = "k3s"
	RKE2      Name = "rke2"
	RKE1      Name = "rke1"
	K0s       Name = "k0s"
	MicroK8s  Name = "microk8s"
	Talos     Name = "talos"
	OpenShift Name = "openshift"
	Pod       Name = "pod"
	Compose   Name = "compose"
)

// Platform is a row of the table.
//
// Its commands may have names in braces, such as {unit}, which a Site fills in. A command
// that begins with # describes in words what has no command.
type Platform struct {
	Name  Name
	Title string
	// Recognised says how its members are found on their host; "" if they are not.
	Recognised string
	// sign matches the paths, URLs and names that only this platform uses. If others have copied
	// them, secondSign must match a clue too.
	sign, secondSign *regexp.Regexp
	// WasRun says that our tests run its steps on the real thing. The others were taken from its source.
	WasRun bool

	Unit, Manifest, DataDir string // by default

	Status, Log []string
	Stop, Start []string
	// Resume starts a member that has ended by itself; nil if Start does that.
	Resume []string
	// Reload makes a changed definition count at the next start.
	Reload []string
	// Renew replaces the certificates of a member that have expired.
	Renew []string
	// Configure says where flags belong.
	Configure string
	// form is that of the settings, if the platform determines it.
	form Form

	// These have a text only if the platform does that itself, and the steps for etcd would do harm.
	Restore, Recover, Replace display.Step
}

// All returns the table.
func All() []Platform { return slices.Clone(table) }

// Names returns the values of --platform.
func Names() (names []string) {
	for i := range table {
		names = append(names, string(table[i].Name))
	}
	return names
}

func (n Name) row() *Platform {
	for i := range table {
		if table[i].Name == n {
			return &table[i]
		}
	}
	return &unknown
}

// Infer returns the platform that paths, URLs or names point to. It is unknown if none does, or if they
// contradict each other: wrong steps would stop another etcd.
func Infer(clues ...string) Name {
	seen := func(sign *regexp.Regexp) bool { return slices.ContainsFunc(clues, sign.MatchString) }

	var found Name
	for i := range table {
		if p := &table[i]; p.sign != nil && seen(p.sign) && (p.secondSign == nil || seen(p.secondSign)) {
			if found != "" {
				return ""
			}
			found = p.Name
		}
	}
	return found
}
