package check

import (
	"path"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

const kubeadmPKI = "/etc/kubernetes/pki/etcd/"

// kubeadmIssuers has the command for each certificate. They are written out so that a test can give them to kubeadm.
var kubeadmIssuers = map[string]string{
	"server": "kubeadm init phase certs etcd-server",
	"peer":   "kubeadm init phase certs etcd-peer",
}

// issueWithKubeadm returns the step that replaces a certificate and its key, given either of the two. It returns
// nil unless kubeadm manages that file. `kubeadm certs renew` would keep wrong addresses, and needs the old file.
func (in *inspection) issueWithKubeadm(file host.File) []display.Step {
	name := strings.TrimSuffix(strings.TrimPrefix(file.OnHost, kubeadmPKI), path.Ext(file.OnHost))
	issue, managed := kubeadmIssuers[name]
	if in.Site.Name != platform.Kubeadm || !managed {
		return nil
	}

	// kubeadm keeps existing files, and can replace them only if the CA's key is on this host.
	return singleStep("This issues a new "+name+" certificate for the host's name and the address of its default route. "+
		"If the member uses others, give kubeadm the node's configuration with `--config=FILE`:", display.OneCommand(
		"set -e", "cd "+kubeadmPKI, "ls ca.key", "old=$(mktemp -d old.XXXX)",
		"for f in "+name+".crt "+name+".key; do [ ! -e $f ] || mv $f $old; done",
		issue+" || { mv $old/* .; exit 1; }"))
}
