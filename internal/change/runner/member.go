package runner

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
)

// This file has the actions that diagnose advises for one member of a cluster that otherwise stays as it is.

// discard moves a member's data aside. Its commands, if it has any, then add the member to the cluster again.
func (r *run) discard() error {
	if err := first(r.requireNoExternalWAL, r.requireDiscardable); err != nil {
		return err
	}
	if r.WasStopped { // A running etcd would mean the wrong host, or a member that has been replaced since.
		r.check(func() error {
			if r.isInUse(r.dir) {
				return errors.New("etcd is running here. If this is the member to replace, stop it first")
			}
			return nil
		})
	}

	// ctl would ask only when the data has been moved, so the step asks in its place, once a dry run has shown the plan.
	isConfirmed := func(command string) bool { return strings.Contains(command, " --yes") }
	mustAsk := !r.Yes && !r.DryRun && lists.Count(r.Commands, isConfirmed) < len(r.Commands)
	if mustAsk {
		r.check(r.requireTerminal)
	}

	// A dry run of the commands fails unless the other members have a quorum. It may also fail while the member runs.
	isStopped := r.isStopped()
	r.willFreeData()
	if len(r.Commands) > 0 && !isStopped && r.site.StartByHand() == "" {
		r.willSay("If the step ends before the data is moved, start etcd again with: " + strings.Join(r.site.Start(), " && "))
	}
	for _, command := range r.Commands {
		if isStopped {
			r.rehearse(command)
		} else {
			r.willRun(command + " --dry-run")
		}
	}
	if mustAsk && isStopped {
		r.check(r.askToContinue)
	} else if mustAsk {
		r.will("", r.askToContinue)
	}
	r.Yes = r.Yes || mustAsk

	// The report's next command starts etcd, so no file may block that.
	r.willRequireExistingCluster()
	r.willMoveAside()
	r.will("", r.unblockStart)
	r.willRun(r.Commands...)
	return nil
}

func (r *run) requireTerminal() error {
	if r.Confirm == nil {
		return errors.New("the step changes the member list, and cannot ask for a confirmation without a terminal: add --yes")
	}
	return nil
}

func (r *run) askToContinue() error {
	if !r.Confirm(r.ctx) {
		return errors.New("the change was not confirmed, so the data stays in place")
	}
	return nil
}

// requireDiscardable leaves any data alone that the report has not seen. The step may be run again after the member
// has joined, or on another host.
func (r *run) requireDiscardable() error {
	owner := ownerOfData(r.dir)
	switch seen := r.Member.IDs; {
	case len(seen) > 0 && exists(r.dir+"/member") && !slices.Contains(seen, owner):
		return fmt.Errorf("this is not the data of member %s, so it stays. Run: etcd-monitor diagnose", seen[0])
	case len(seen) == 0 && slices.Contains(step.IDs(r.Machines.Others...), owner):
		return fmt.Errorf("this is the data of another member, %s, so it stays. Run this step only on %s", owner, r.Machines.Where)
	}
	return nil
}

// claimNamed is like claim, for a step whose data directory the operator may have to fill in.
func (r *run) claimNamed() error {
	if r.Site.DataDir == step.UnknownDataDir {
		if r.Site.DataDir = r.valueOf(step.UnknownDataDir); len(r.missing) > 0 {
			return r.askForValues()
		}
	}
	return r.claim()
}

// defragment shrinks the database of a learner, which rejects that request while it runs.
func (r *run) defragment() error {
	if !exists(r.dir + "/member/snap/db") {
		return fmt.Errorf("the data directory %s has no database", r.dir)
	}

	if owner := ownerOfData(r.dir); owner != 0 && !r.holdsOwnData(r.dir) {
		return fmt.Errorf("%s has the data of member %s, which is not the learner. Run this step only on %s", r.dir, owner, r.Machines.Where)
	}

	r.check(func() error { return r.requireProgram("etcdutl") })
	r.room.take(r.dir, r.Bytes)
	r.willFreeData()

	// etcdutl writes a new file, which etcd could not open if root still owned it. If etcdutl fails, it removes that file.
	r.will("defragment "+r.dir+" with etcdutl", func() error {
		err := r.executeHolding([]string{"etcdutl", "defrag", "--data-dir=" + r.dir}, r.lock)
		return errors.Join(err, giveToOwnerOf(r.dir, r.dir+"/member/snap/"))
	})
	r.willStart(true)
	return nil
}

// renew restarts etcd without a certificate of its own, which it then issues again.
func (r *run) renew() error {
	certificate := r.dir + "/" + r.File
	switch {
	case exists(certificate):
		r.will("rename "+certificate, func() error { return os.Rename(certificate, certificate+".old") })
	case !exists(certificate + ".old"): // Otherwise an earlier attempt was interrupted.
		return fmt.Errorf("%s is missing. Check the machine, and the data directory", certificate)
	}

	r.willStop()
	r.willStart(false)
	if stop := r.site.StopByHand(); stop != "" {
		r.byHand = stop + " " + r.byHand
	}
	return nil
}

func (r *run) stopMember() error {
	r.willStop()
	return nil
}

// startMember takes no lock, because the step that has added the member is still waiting for it.
func (r *run) startMember() error {
	r.willStart(false)
	return nil
}
