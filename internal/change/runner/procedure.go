package runner

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// This file runs the platforms' own procedures. Their commands come with the step, as the plan has printed them.

// runCommands runs commands that leave no trace which a repeat could recognise.
func (r *run) runCommands() error {
	if r.Site.DataDir != "" {
		if err := first(r.locate, r.requireMachine); err != nil {
			return err
		}
	}
	if r.File != "" && !exists(r.File) {
		return outcome("This machine has no " + r.File + ", so do this step by hand.")
	}

	r.queueNeeds()
	r.check(r.requireLostQuorum)
	r.willRun(r.Commands...)
	for _, command := range r.Attempts {
		r.willAttempt(command)
	}
	return nil
}

func (r *run) willAttempt(command string) {
	command, needsDirectory := strings.CutSuffix(command, step.NewDirectory)
	directory := freeName(strings.TrimSuffix(step.NewDirectory, ".XXXX"))
	if needsDirectory {
		command += directory
	}

	what, do := r.prepareCommand(command)
	r.will("try to "+what, func() error {
		if needsDirectory {
			if err := os.Mkdir(directory, 0o700); err != nil {
				return err
			}
		}
		if err := do(); err != nil {
			r.say("Continuing without a copy of the current data: %v", err)
		}
		return nil
	})
}

// downloaded is the database that a procedure has copied from a node to the current directory.
const downloaded = "db"

func (r *run) queueNeeds() {
	spare := usedBytes(spareFiles(r.dir + "/member")...)
	for _, need := range r.Needs {
		switch need {
		case step.SameBackup:
			if r.Backup.SHA256 != "" {
				r.check(r.requireBackup)
			}
		case step.NoOtherBackup:
			r.check(r.requireNoOtherBackup)
		case step.RoomBeside:
			if r.isInUse(r.dir) { // etcd releases its spare file when it stops.
				r.room.release(r.dir, spare)
			}
			r.room.take(r.dir, r.Bytes+restoreOverhead)
		case step.RoomInstead:
			r.room.release(r.dir, spare)
			r.room.move(r.dir, usedBytes(r.dir+"/member"))
			r.room.take(r.dir, r.Bytes+restoreOverhead)
		case step.RoomHere:
			r.room.take(".", r.Bytes)
			r.willSetAside(downloaded, downloaded+".old", false)
		case step.IntactCopy:
			r.check(r.requireIntactCopy)
		default:
			r.check(func() error {
				return fmt.Errorf("this etcd-monitor does not know the guard %q: use the version that printed the step", need)
			})
		}
	}
}

func (r *run) requireNoOtherBackup() error {
	if r.Backup.SHA256 == "" || r.Backup.Live || !exists(r.Backup.File) { // A live database differs on every server.
		return nil
	}
	return r.requireFile(r.Backup.File, r.Backup.SHA256, "Then repeat the step. Only the server that resets the cluster needs the backup.")
}

func (r *run) requireIntactCopy() error {
	_, err := snapshot.Read(downloaded)
	if err == nil {
		_, err = snapshot.ReadStatus(r.ctx, downloaded)
	}
	if err != nil {
		return fmt.Errorf("this directory has no intact copy of the database. Copy it first: %w", err)
	}
	return nil
}

func isRancher(s platform.Site) bool { return s.Name == platform.K3s || s.Name == platform.RKE2 }

// serverDB returns the directory that holds etcd's data and the rest of a server's database, for k3s or RKE2.
func (r *run) serverDB() string { return platform.MovedDirectory(r.site) }

// claimServer is like claim, for k3s or RKE2. They keep etcd's data at a fixed place below their own directory.
func (r *run) claimServer() error {
	if err := r.claim(); err != nil {
		return err
	}
	r.dir = r.serverDB() + "/etcd"
	return nil
}

func (r *run) stopServer() error {
	if r.isMarked(r.dir) || r.isEmptied(step.Rejoin) {
		return alreadyDone("the plan has gone further on this machine.")
	}
	if err := first(r.requireUnchanged, r.requireDataDir); err != nil {
		return err
	}

	r.queueNeeds()
	r.check(r.requireLostQuorum)
	r.willRecord(prepared)
	r.willStop()
	r.will("", r.awaitUnused)
	return nil
}

func (r *run) reset() error {
	if r.isMarked(r.dir) {
		return r.finishStart("the cluster was reset on this server.", true)
	}
	if err := first(r.requireMachine, r.requireUnchanged, r.requireDataDir); err != nil {
		return err
	}

	if r.holdsOwnData(r.dir) {
		r.check(func() error { return r.requireNoClone(r.dir + "/member") })
	}
	r.queueNeeds()
	r.check(r.requireLostQuorum)

	r.willRecord(begun)
	r.willRun(r.resetCommand())
	r.will("", func() error {
		if !exists(r.dir + "/member") { // The start shows whether the reset has worked.
			return nil
		}
		return r.mark(r.dir)
	})
	r.willStartAndRecord(true)
	return nil
}

// resetCommand returns the plan's command, for the directory of this server. Of two --data-dir, the later one counts.
func (r *run) resetCommand() string {
	command := strings.Join(r.Commands, " ")
	if r.serverDB() == platform.MovedDirectory(platform.SiteOf(r.Site)) {
		return command
	}
	return command + " --data-dir=" + display.ShellQuote(filepath.Dir(filepath.Dir(r.serverDB())))
}

func (r *run) rejoin() error {
	if r.isEmptied(step.Rejoin) {
		return r.finishStart("the old data has been moved aside.", true)
	}
	if err := first(r.requireMachine, r.requireUnchanged, r.requireDataDir); err != nil {
		return err
	}

	r.check(r.requireLostQuorum, r.requireUnused)
	r.willMoveServerDB()
	r.willStartAndRecord(true)
	return nil
}

func (r *run) willMoveServerDB() { r.willSetAside(r.serverDB(), r.serverDB()+".old", false) }

// replaceServer lets a server join again, whose node the operator has deleted.
func (r *run) replaceServer() error {
	r.check(r.requireNoWorkingMember)
	r.willFreeData()
	r.willMoveServerDB()
	r.willStart(true)
	return nil
}

// requireNoWorkingMember refuses a server whose member votes in a working cluster. Deleting its node would have ended that.
func (r *run) requireNoWorkingMember() error {
	if r.etcd == nil || !r.isInUse(r.dir) {
		return nil
	}

	c := r.etcd.Connection
	s, isKnown := r.ask(r.ctx, config.TLS{CAFile: c.CA, CertFile: c.Cert, KeyFile: c.Key, ServerName: c.ServerName}, c.Endpoint).Get()
	if isKnown && s.HasLeader && !s.IsLearner && slices.Contains([]step.ID{0, step.ID(s.ID)}, ownerOfData(r.dir)) {
		return errors.New("this is a working server: its member votes, and has a leader. If it is the one to replace, first delete its node, or stop it")
	}
	return nil
}
