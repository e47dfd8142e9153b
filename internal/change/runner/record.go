package runner

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
)

// record is how far a plan has come on this machine. It only says that a step has run, so the data must confirm that
// the work has not been undone; see [run.isMarked].
type record struct {
	Stage stage `json:"stage"`
	// By is the action that has reached the stage, and Member the member that a restore has prepared.
	By     step.Action `json:"by"`
	Member string      `json:"member,omitzero"`
	// Site is what that action has found. A stopped etcd, or a parked manifest, may no longer show it.
	Site step.Site `json:"site"`
	// IsInSettings is true if etcd's settings have named the data directory.
	IsInSettings bool `json:"is_in_settings,omitzero"`
	// Aside is the directory that holds the old data, if that had to make room before the restore.
	Aside string `json:"aside,omitzero"`
	// Former are the members that the old data has listed, and that the plan does not restore.
	Former []step.Witness `json:"former,omitempty"`
}

type stage int

const (
	untouched stage = iota
	prepared        // The checks for a restore have passed. etcd may still be running on the old data.
	begun           // etcd may have been stopped, and its data may be on its way.
	repairing       // A copy of the data has been kept, and its repair may have begun.
	changed         // The data is as the plan wants it.
	started         // etcd was started on it. If it is stopped now, somebody may have wanted that.
)

// errChangedBefore refuses a step whose work was undone. Doing it again could discard what was written since.
var errChangedBefore = errors.New("this plan has already changed this machine. To start again, print a new plan")

// recordFile lies next to the plan's data directory, which is the only path that all steps know for sure.
func (r *run) recordFile() string {
	beside := r.Site.DataDir
	if isRancher(r.site) && r.Do != step.Repair { // Their steps move the directory above.
		beside = platform.MovedDirectory(platform.SiteOf(r.Site))
	}
	return beside + ".plan." + r.Plan
}

func (r *run) readRecord() error {
	if r.Plan == "" {
		return nil
	}

	text, err := os.ReadFile(r.recordFile())
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case errors.Is(err, fs.ErrPermission):
		return r.needsRoot()
	case err == nil:
		err = json.Unmarshal(text, &r.record)
	}
	if err != nil {
		return fmt.Errorf("read how far the plan has come from %s: %w", r.recordFile(), err)
	}
	return nil
}

// mentionOtherPlan tells of the latest other plan that has reached this machine, unless this one has too. It may be an
// earlier recovery, or the one that the other machines follow.
func (r *run) mentionOtherPlan() {
	if r.Plan == "" || r.record.Stage > untouched {
		return
	}

	dir, prefix := filepath.Split(strings.TrimSuffix(r.recordFile(), r.Plan))
	entries, _ := os.ReadDir(dir) // Without the directory, there is no record.
	for _, entry := range slices.Backward(entries) {
		if other, isRecord := strings.CutPrefix(entry.Name(), prefix); isRecord {
			r.say("This machine has followed the plan %s, and this step is of the plan %s. All machines must finish the same one.", other, r.Plan)
			return
		}
	}
}

// willRecord queues the record that the plan has reached a stage.
func (r *run) willRecord(reached stage) { r.will("", func() error { return r.writeRecord(reached) }) }

func (r *run) writeRecord(reached stage) error {
	if r.Plan == "" || reached < r.record.Stage {
		return nil
	}
	r.record.Stage, r.record.By, r.record.Site = reached, r.Do, r.site.Step("").Site
	r.record.Site.DataDir = r.dir
	r.record.IsInSettings = r.record.IsInSettings || (r.etcd != nil && r.etcdDir == r.dir)

	file := r.recordFile()
	if strings.HasPrefix(file, r.dir+"/") { // It would otherwise be created for root.
		if err := r.createDataDir(); err != nil {
			return err
		}
	}

	text, err := json.Marshal(r.record)
	if err == nil {
		err = makeParents(file)
	}
	if err == nil {
		err = writeFile(file, text, 0o644)
	}
	return err
}

// requireUnchanged refuses a machine on which a step of the plan has finished its change.
func (r *run) requireUnchanged() error {
	if r.record.Stage >= changed {
		return errChangedBefore
	}
	return nil
}

// markFile, next to wal and snap, names the plan that has produced the data. etcd ignores it. It stays with the data
// if the operator moves that to another disk, and goes if the old data is put back.
const markFile = "/member/etcd-monitor.plan"

func (r *run) markText() string {
	if r.Do == step.Repair { // A platform's own recovery may follow in the same plan.
		return r.Plan + " repaired\n"
	}
	return r.Plan + "\n"
}

func (r *run) isMarked(dataDir string) bool {
	text, err := os.ReadFile(dataDir + markFile)
	return err == nil && string(text) == r.markText()
}

func (r *run) mark(dataDir string) error {
	file := dataDir + markFile
	if err := writeFile(file, []byte(r.markText()), 0o600); err != nil {
		return err
	}
	return giveToOwnerOf(filepath.Dir(file), file)
}
