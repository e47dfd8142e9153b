package platform

import (
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// IsStaticPod reports whether a manifest starts the member. Only then can [Site.Stop] stop other pods with it.
func IsStaticPod(s Site) bool { return s.Name.platform().Manifest != "" }

// awaitPodExit returns a command that waits about a minute for the member to exit after its manifest was parked.
func (s Site) awaitPodExit() string {
	// Other pods have containers named etcd too. The kubelet gives a static pod a hash as its UID, which has no
	// dashes. OpenShift's manifests bring their own UID.
	label := `pod.uid": *"\w+"`
	if s.Name == OpenShift {
		label = `pod.namespace": *"openshift-etcd"`
	}
	isGone := "! crictl ps -q --name '^etcd$' | xargs -r crictl inspect | grep -Eq " + quoted(label)

	await := func(condition string) string {
		return "for _ in $(seq 60); do " + condition + " && exit; sleep 1; done; "
	}
	const giveUp = "echo 'etcd has not stopped. Check that the kubelet is running, and repeat the step.' >&2; false"
	if s.DataDir == "" {
		return "(" + await(isGone) + giveUp + ")"
	}

	// The database's lock also reveals a container with another name. If the lock is free in the end, the remaining
	// container belongs to a second static pod.
	return "(db=" + quoted(s.DataDir+"/member/snap/db") + "; " +
		await(isGone+` && { [ ! -e "$db" ] || flock -n "$db" true; }`) +
		`[ -e "$db" ] && flock -n "$db" true && exit; ` + giveUp + ")"
}

// addForceFlag returns a command that prints a manifest with --force-new-cluster after etcd's program.
func addForceFlag() string {
	// Outside the first item of a command, a path that ends in /etcd is usually a directory. \W matches a quote.
	const asItem = `etcd\W?\s*(#.*)?$/&\n\1--force-new-cluster/`
	forms := []string{
		`/command:\s*$/,/^ *- /s/^( *- +)\W?\S*\/` + asItem,
		`s/^( *- +)\W?(\S*bin\/)?` + asItem,
		`s/(command"?: *\[ *\W?([^ ,]*\/)?etcd[^], ]?|^ *"(\S*bin\/)?etcd") *([],]|$)/\1, "--force-new-cluster"\4/`, // in brackets
		`s/((^ *|- \W?|exec |bin\/)etcd) +(--|\\$)/\1 --force-new-cluster \3/`,                                      // in a shell command
	}
	return Call("sed -E", `/^ *#/b;`+strings.Join(forms, ";t;"))
}

// removeForceFlag removes a flag that an earlier attempt has left in the parked manifest.
const removeForceFlag = `sed -Ei --follow-symlinks ` +
	`'/^ *- +\W?--force-new-cluster/d;s/, "--force-new-cluster"//;s/etcd --force-new-cluster /etcd /' {parked}`

// RequireForceable returns script lines that fail if [Site.ForceNewCluster] could not add its flag to the member's
// manifest. They change nothing, so they can run before the member is stopped.
func RequireForceable(s Site) []string {
	if !IsStaticPod(s) || s.ConfigFile != "" {
		return s.requireNoForceFlag()
	}

	read := s.fillPlaceholders([]string{"(cat {manifest} 2>/dev/null || cat {parked})"})[0]
	return []string{display.Require(read+" | "+addForceFlag()+" | grep -q '^[^#]*--force-new-cluster'",
		"Cannot add a flag to "+s.manifest()+". Give the container a command, as a list whose first item is the etcd program, and repeat the step.")}
}
