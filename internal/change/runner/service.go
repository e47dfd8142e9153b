package runner

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
)

// This file stops and starts etcd.

const (
	// settleTime is how long etcd may take to open or to release its data, once its command has returned.
	settleTime = 10 * time.Second
	// kubeletTime adds the 20 seconds in which the kubelet notices a manifest, and a pod's time to end.
	kubeletTime = time.Minute
)

// isInUse reports whether a program may be using the data. etcd locks its database with flock(2), which shows from any
// container. Open files also show other programs, and an etcd whose database was deleted.
func (r *run) isInUse(dataDir string) bool {
	if isLocked(dataDir + "/member/snap/db") {
		return true
	}
	return slices.ContainsFunc(r.openData(), func(open local.OpenData) bool { return isSameFile(open.FromHere, dataDir) })
}

// isStopped also asks the platform, because the member that it would stop may use another directory.
func (r *run) isStopped() bool {
	if r.isInUse(r.dir) {
		return false
	}

	switch {
	case platform.IsStaticPod(r.site):
		return len(r.etcdContainers()) == 0
	case r.site.Name == platform.RKE1:
		return strings.TrimSpace(r.query("docker", "ps", "-q", "--filter", "name=^etcd$")) == ""
	case r.site.Name == platform.Compose:
		stop, err := r.wordsOf(r.site.Stop()[0]) // Its last word is the service.
		return err == nil && strings.TrimSpace(r.query("docker", "compose", "ps", "-q", "--status", "running", stop[len(stop)-1])) == ""
	}
	return r.unitState() != "active"
}

// unitState returns what systemd calls the ActiveState of etcd's unit, or "" if that is unknown.
func (r *run) unitState() string { return r.unitProperty("ActiveState") }

func (r *run) unitProperty(name string) string {
	unit := r.site.Step("").Site.Unit
	if unit == "" {
		return ""
	}

	for field := range strings.FieldsSeq(r.query("systemctl", "show", "-p", name, unit)) {
		if value, found := strings.CutPrefix(field, name+"="); found {
			return value
		}
	}
	return ""
}

func (r *run) requireUnused() error {
	if !r.isInUse(r.dir) {
		return nil
	}

	if words := r.site.StopByHand(); words != "" {
		return fmt.Errorf("the data in %s is in use. Do this by hand, and repeat the step: %s", r.dir, words)
	}
	return fmt.Errorf("the data in %s is in use. Stop etcd first", r.dir)
}

// requireStoppedByHand is like requireUnused. It records a directory that only the process shows, because the repeat
// after the stop would choose another one.
func (r *run) requireStoppedByHand() error {
	err := r.requireUnused()
	if err == nil || r.DryRun || r.evidence != openFiles || r.dir == r.Site.DataDir || r.record.Stage > untouched {
		return err
	}

	r.record.Member = "" // Nothing has been prepared for it.
	return errors.Join(err, r.writeRecord(untouched))
}

func (r *run) awaitUnused() error {
	r.await(settleTime, func() bool { return !r.isInUse(r.dir) })
	return r.requireUnused()
}

// willStop queues the stop of etcd and of the step's other pods, or leaves it to the operator.
func (r *run) willStop() {
	switch {
	case platform.IsStaticPod(r.site):
		r.willPark()
	case r.site.StopByHand() == "":
		r.willRun(r.site.Stop()...)
	}
}

// willFreeData queues everything up to the moment when no program uses the data any more.
func (r *run) willFreeData() {
	r.check(r.requireLostQuorum)
	if r.site.StopByHand() != "" {
		r.check(r.requireStoppedByHand)
	}

	r.will("", func() error { // A full disk has room for the record only after the stop.
		if err := r.writeRecord(begun); !errors.Is(err, syscall.ENOSPC) {
			return err
		}
		return nil
	})
	r.willStop()

	// A running etcd holds an empty file of 64 MB as the next one of its log. It leaves that behind only if it is killed.
	spare := spareFiles(r.dir + "/member")
	if r.isBlocked() { // Nothing can be below a file.
		spare = nil
	}
	r.room.release(r.dir, usedBytes(spare...))
	r.will("", r.awaitUnused)
	r.will("", func() error { return removeAll(spare...) })
	r.willRecord(begun)
}

// willStart queues the start of etcd and of the step's other pods. alone is true if it can become ready without its
// peers, so that systemd may wait for that.
func (r *run) willStart(alone bool) {
	if r.byHand = r.site.StartByHand(); r.byHand != "" {
		return
	}

	r.willRun(r.site.Reload()...)
	switch {
	case platform.IsStaticPod(r.site):
		r.willUnpark()
	case alone:
		r.willRun(r.site.StartAndWait()...)
	default:
		r.willRun(r.site.Start()...)
	}
	r.will("", r.verifyStart)
}

// runs reports whether etcd has opened the data. The operator may have confirmed that it uses another directory.
func (r *run) runs() bool {
	return r.isInUse(r.dir) || (r.etcdDir != "" && !r.inContainer && r.isInUse(r.etcdDir))
}

var errEtcdEnded = errors.New("etcd has ended after its start. To find out why, run: sudo etcd-monitor diagnose")

// verifyStart fails only if etcd has ended. It may be slow, and the last step of a plan checks the result.
func (r *run) verifyStart() error {
	limit := settleTime
	if platform.IsStaticPod(r.site) {
		limit = kubeletTime / 2
	}

	switch {
	case r.await(limit, r.runs):
	case r.hasEnded():
		return errEtcdEnded
	default:
		r.say("Warning: etcd has not opened %s yet. If that stays so, run: sudo etcd-monitor diagnose", r.dir)
	}
	return r.ctx.Err()
}

func (r *run) hasEnded() bool { return r.unitState() == "failed" }

var errNotServing = errors.New("this plan has already changed this machine, but etcd is not serving. " +
	"Run etcd-monitor diagnose here, or print a new plan to start again")

// finishStart handles a step whose change of the data holds. It may have been killed before it had started etcd.
// result is as for [alreadyDone], and alone as for [run.willStart].
func (r *run) finishStart(result string, alone bool) error {
	if words := r.site.StartByHand(); words != "" {
		return alreadyDone(result + " Unless you have done so before, finish the step by hand: " + words)
	}

	switch runs := r.await(settleTime/2, r.runs); {
	case runs && r.record.Stage == started:
		return alreadyDone(result + " etcd is running.")
	case r.record.Stage == started:
		return errNotServing
	case !runs:
		r.willStart(alone)
	}

	r.will("finish what an earlier attempt began", func() error { return r.writeRecord(started) })
	return nil
}

// willStartAndRecord ends a step that has changed the data.
func (r *run) willStartAndRecord(alone bool) {
	r.willRecord(changed)
	r.willStart(alone)
	if r.byHand == "" {
		r.willRecord(started)
	}
}
