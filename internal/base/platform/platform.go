// Package platform describes the platforms that run etcd, such as systemd or kubeadm, and has their
// commands and their own procedures.
//
// table.go has one row per platform, from which docs/platforms.md is generated. A Site (site.go)
// combines a row with one member's actual paths. The package performs no I/O.
package platform

import (
	"cmp"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// Name identifies a platform in --platform and in JSON output. It is empty if the platform is unknown.
type Name string

// The supported platforms.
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

// Platform describes how to operate etcd on one platform.
//
// Its commands may contain placeholders such as {unit}, which a Site fills in. An entry that begins
// with # is a written instruction for something that has no command.
type Platform struct {
	Name  Name
	Title string
	// DetectedBy describes how the platform's members are detected on their host. It is empty if they cannot
	// be detected.
	DetectedBy string
	// signature matches paths, URLs and names that identify this platform; see [Infer]. If other platforms
	// use the same paths, secondSignature is set too, and both patterns must find a match.
	signature, secondSignature *lazyregexp.Regexp
	// Tested is true if our tests run the steps on the real platform. Otherwise the steps were derived from
	// the platform's source code.
	Tested bool

	Unit, Manifest, DataDir string // default values

	Status, Log []string
	Stop, Start []string
	// Resume restarts a member that exited on its own. If it is nil, Start is used.
	Resume []string
	// Reload makes a changed service definition take effect at the next start.
	Reload []string
	// Renew replaces a member's expired certificates.
	Renew []string
	// Configure tells the user where to set etcd's flags.
	Configure string
	// form is how the platform passes settings to etcd (flags, variables or a file), or UnknownForm if that varies.
	form Form

	// Restore, Recover and Replace are the platform's own procedures for restoring a backup, recovering from
	// quorum loss and replacing a member. Each is set only if the generic etcd procedure would do harm.
	Restore, Recover, Replace procedure
}

// All returns a copy of the platform table.
func All() []Platform { return slices.Clone(table) }

// Names returns the values of --platform.
func Names() []string {
	return lists.Map(table, func(p Platform) string { return string(p.Name) })
}

func (n Name) platform() *Platform {
	return cmp.Or(lists.FirstInPlace(table, func(p *Platform) bool { return p.Name == n }), &unknownPlatform)
}

// Infer identifies the platform from clues such as paths, URLs and names. It returns "" if no platform or
// more than one matches, because the wrong platform's steps could stop a different etcd.
func Infer(clues ...string) Name {
	seen := func(sign *lazyregexp.Regexp) bool { return slices.ContainsFunc(clues, sign.MatchString) }

	var found Name
	for i := range table {
		if p := &table[i]; p.signature != nil && seen(p.signature) && (p.secondSignature == nil || seen(p.secondSignature)) {
			if found != "" {
				return ""
			}
			found = p.Name
		}
	}
	return found
}
