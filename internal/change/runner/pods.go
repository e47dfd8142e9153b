package runner

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
)

// The kubelet stops a static pod if its manifest leaves the directory, and starts it when the manifest is back.

func (r *run) manifest() string { return r.site.Step("").Site.Manifest }

// manifests returns those of the step's other pods, and then etcd's.
func (r *run) manifests() (all []string) {
	for _, pod := range r.Pods {
		all = append(all, filepath.Join(filepath.Dir(r.manifest()), pod+".yaml"))
	}
	return append(all, r.manifest())
}

func (r *run) parked(manifest string) string {
	return filepath.Join(r.Site.Parked, filepath.Base(manifest))
}

func (r *run) willPark() {
	for _, manifest := range r.manifests() {
		if exists(manifest) || manifest == r.manifest() { // An earlier change may bring etcd's back.
			r.will("move "+manifest+" to "+r.Site.Parked+", which stops its pod", func() error { return r.park(manifest) })
		}
	}
	r.will("", r.awaitPodExit)
}

func (r *run) park(manifest string) error {
	if !exists(manifest) { // An earlier attempt has moved it.
		return nil
	}

	// A file of the same name is kept, because it may be the operator's own copy.
	if parked := r.parked(manifest); exists(parked) {
		if err := rename(parked, numberedName(parked)); err != nil {
			return err
		}
	}
	return moveFile(manifest, r.parked(manifest))
}

func (r *run) willUnpark() {
	manifest := r.manifest()
	r.check(func() error {
		if !exists(manifest) && !exists(r.parked(manifest)) {
			return fmt.Errorf("etcd's manifest is neither %s nor %s. Put it there", manifest, r.parked(manifest))
		}
		return nil
	})

	for _, manifest := range slices.Backward(r.manifests()) {
		if exists(manifest) || exists(r.parked(manifest)) {
			r.will("move "+r.parked(manifest)+" back, which starts its pod", func() error { return r.unpark(manifest) })
		}
	}
}

func (r *run) unpark(manifest string) error {
	if !exists(r.parked(manifest)) { // An earlier attempt has moved it.
		return nil
	}
	return moveFile(r.parked(manifest), manifest)
}

// arePodsBack reports whether the start of the static pods has nothing left to do.
func (r *run) arePodsBack() bool {
	isParked := func(manifest string) bool { return !exists(manifest) && exists(r.parked(manifest)) }
	return exists(r.manifest()) && !slices.ContainsFunc(r.manifests(), isParked)
}

func (r *run) etcdContainers() []string {
	return strings.Fields(r.query("crictl", "ps", "-q", "--name", "^etcd$"))
}

// Other pods have containers named etcd too. The kubelet gives a static pod a hash as its UID, which has no dashes.
// OpenShift's manifests bring their own UID.
var (
	ofStaticPod = lazyregexp.New(`pod.uid": *"\w+"`)
	ofOpenShift = lazyregexp.New(`pod.namespace": *"openshift-etcd"`)
)

func (r *run) awaitPodExit() error {
	label := ofStaticPod
	if r.site.Name == platform.OpenShift {
		label = ofOpenShift
	}
	hasContainer := func() bool {
		containers := r.etcdContainers()
		return len(containers) > 0 && label.MatchString(r.query(append([]string{"crictl", "inspect"}, containers...)...))
	}

	// The database's lock also reveals a container with another name. If the lock is free in the end, the remaining
	// container belongs to a second static pod.
	database := r.dir + "/member/snap/db"
	hasEnded := r.await(kubeletTime, func() bool { return !hasContainer() && !isLocked(database) })
	if hasEnded || (exists(database) && !isLocked(database)) {
		return nil
	}
	return errors.New("etcd has not stopped. Check that the kubelet is running")
}
