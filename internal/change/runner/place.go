package runner

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// place is the etcd of this machine that a step is about.
type place struct {
	host *host.Host
	// etcd is its definition, or nil if none was found. site is the plan's, corrected by that.
	etcd *host.Member
	site platform.Site

	// etcdDir is the directory that it will start from, or "" if that is unknown. evidence says where that was seen.
	etcdDir, evidence string
	// inContainer is true if etcdDir is a path in a container, which means nothing here.
	inContainer bool

	// dir is the data directory that the step works on.
	dir string
}

// locate examines the machine, and chooses the data directory. It refuses nothing: see [run.requireDataDir].
func (r *run) locate() error {
	if err := r.readRecord(); err != nil && !errors.Is(err, errNeedsRoot) { // See claim.
		return err
	}

	r.host = r.look(r.ctx)
	r.etcd = r.findEtcd()
	switch {
	case r.etcd != nil:
		r.adopt(r.etcd.Site)
	case r.record.Stage > untouched:
		r.adopt(platform.SiteOf(r.record.Site))
	}
	r.findEtcdDir()

	r.dir = r.chooseDir()
	r.site.DataDir = r.dir
	return nil
}

// findEtcd returns the definition that fits the step best. A host may have a second cluster, and leftover units.
func (r *run) findEtcd() (best *host.Member) {
	if r.site.Name == platform.Pod || r.site.Name == platform.Compose { // The host's own etcd is another one.
		return nil
	}

	isOneRunning := slices.ContainsFunc(r.host.Members, func(m *host.Member) bool { return m.Process != nil && r.isOwn(m) })
	highest := 0
	for _, m := range r.host.Members {
		if m.Foreign || m.Definition == "" {
			continue
		}

		rank, isLive := 0, m.Wanted || m.Process != nil
		switch isOwn, isNamed := r.isOwn(m), r.isNamedByPlan(m); {
		case isOwn && isNamed && (isLive || !isOneRunning):
			rank = 5
		case isOwn && m.Site.DataDir != "" && local.SameDirectory(m.Site.DataDir, r.Site.DataDir):
			rank = 4
		case isOwn && isLive:
			rank = 3
		case isNamed:
			rank = 2
		case isOwn:
			rank = 1
		}
		if rank > highest {
			best, highest = m, rank
		}
	}
	return best
}

// isNamedByPlan reports whether the plan's commands stop and start m, or an earlier step has chosen it.
func (r *run) isNamedByPlan(m *host.Member) bool {
	its, named := m.Site.Step("").Site, r.Site
	if r.record.Stage > untouched {
		named = r.record.Site
	}
	return (its.Unit != "" && its.Unit == named.Unit) || (its.Manifest != "" && its.Manifest == named.Manifest)
}

// isOwn reports whether m has the peer URL or the data of a member that the step is for. A name proves nothing,
// because a second cluster may have the same ones.
func (r *run) isOwn(m *host.Member) bool {
	hasOwnData := m.Site.DataDir != "" && slices.Contains(r.stayingIDs(), ownerOfData(m.Site.DataDir))
	return hasOwnData || r.hasOwnURL(host.URLStrings(m.Settings.URLs("initial-advertise-peer-urls")))
}

func (r *run) hasOwnURL(urls []string) bool {
	return slices.ContainsFunc(r.Machines.Own, func(own step.Member) bool {
		return slices.ContainsFunc(own.PeerURLs, func(url string) bool { return slices.Contains(urls, url) })
	})
}

// stayingIDs returns the IDs by which an etcd may be taken for the step's own.
func (r *run) stayingIDs() []step.ID {
	return step.IDs(lists.Filter(r.Machines.Own, func(m step.Member) bool { return !m.Moves })...)
}

// ownerOfData returns the member whose data a directory holds, or 0. Data that cannot be read is no evidence.
func ownerOfData(dataDir string) step.ID { return ownerOfLog(dataDir + "/member") }

func ownerOfLog(memberDir string) step.ID {
	id, _ := datadir.Owner(memberDir)
	return step.ID(id)
}

// adopt takes over how this machine runs its etcd, if that is in the way that the plan expects. The operator has read
// the plan, so a step never stops an etcd that the plan leaves to them.
func (r *run) adopt(found platform.Site) {
	its := found.Step("").Site
	switch {
	case its.Unit != "" && r.Site.Unit != "":
		r.site.Unit = its.Unit
	case its.Manifest != "" && r.Site.Manifest != "":
		r.site.Manifest = its.Manifest
	}

	if found.DataDir != "" { // Otherwise its files were not inspected.
		r.site.ConfigFile, r.site.WALDir = found.ConfigFile, found.WALDir
	}
}

// findEtcdDir finds the directory of etcd's next start: in its settings, or else by a process that has its data open.
func (r *run) findEtcdDir() {
	m := r.etcd
	if m == nil || m.Site.DataDir == "" || m.Settings.Presumed {
		r.findOpenDir(r.Site.DataDir)
		return
	}

	// A package installs a unit even where etcd is run in another way.
	if m.Process == nil && !r.isInUse(m.Site.DataDir) {
		if r.findOpenDir(m.Site.DataDir); r.etcdDir != "" || r.isLeftover(m) {
			return
		}
	}

	r.etcdDir, r.evidence = m.Site.DataDir, "its settings ("+m.Definition+")"
	if setting, isSet := m.Settings.Lookup("data-dir"); isSet {
		r.evidence = setting.String()
	}
}

// isLeftover reports whether nothing will start an idle definition, and the member's data is known to be elsewhere.
func (r *run) isLeftover(m *host.Member) bool {
	isElsewhere := r.record.Site.DataDir != "" || (r.holdsOwnData(r.Site.DataDir) && !r.holdsOwnData(m.Site.DataDir))
	return isElsewhere && !m.Wanted && r.site.StartByHand() != ""
}

// openFiles is the evidence for a directory that only a process shows.
const openFiles = "the files that it has open"

// findOpenDir finds the directory of the process that has the member's data open. likely is the choice without one.
func (r *run) findOpenDir(likely string) {
	planned := r.Site.DataDir
	if r.holdsOwnData(planned) && r.isInUse(planned) {
		r.etcdDir, r.evidence = planned, openFiles
		return
	}

	// A host may run several members, so a process counts only if nothing points to another one.
	isOthers := slices.Contains(step.IDs(r.Machines.Others...), ownerOfData(planned))
	isOneOfSeveral := len(r.Machines.Own) > 1 && (r.Site.DataDirIsGiven || r.holdsOwnData(likely))
	own := lists.Filter(r.openData(), func(open local.OpenData) bool {
		return open.IsDatabase && slices.Contains(r.stayingIDs(), ownerOfData(open.FromHere))
	})
	if isOthers || isOneOfSeveral || len(own) == 0 || slices.ContainsFunc(own, func(o local.OpenData) bool { return o.Dir != own[0].Dir }) {
		return
	}

	r.etcdDir, r.evidence = own[0].Dir, openFiles
	if r.inContainer = !isSameFile(own[0].FromHere, own[0].Dir); r.inContainer {
		r.etcdDir += " of its container"
	}
}

func (r *run) holdsOwnData(dataDir string) bool {
	return slices.Contains(step.IDs(r.Machines.Own...), ownerOfData(dataDir))
}

func (r *run) chooseDir() string {
	planned := r.Site.DataDir
	switch {
	case r.Site.DataDirIsGiven:
		return planned
	case r.record.Stage >= begun:
		return r.record.Site.DataDir
	case r.etcdDir == "" || r.inContainer:
		return cmp.Or(r.record.Site.DataDir, r.guessDir())
	case local.SameDirectory(r.etcdDir, planned):
		return planned
	}
	return r.etcdDir
}

// guessDir returns the data directory of a machine whose settings do not show it.
func (r *run) guessDir() string {
	planned := r.Site.DataDir
	if r.holdsOwnData(planned) {
		return planned
	}

	// A wrapper may override its settings, so only the data can confirm them.
	if m := r.etcd; m != nil && m.Site.DataDir != "" && r.holdsOwnData(m.Site.DataDir) && !exists(planned+"/member") {
		return m.Site.DataDir
	}

	// Without --data-dir, etcd names the directory after its member. Many sites give all members the default name's.
	parent, base := filepath.Split(planned)
	if !slices.ContainsFunc(r.Machines.Others, func(other step.Member) bool { return base == other.Name+".etcd" }) {
		return planned
	}
	for _, own := range r.Machines.Own {
		named := parent + filepath.Base(own.Name) + ".etcd"
		isLikely := len(r.Machines.Own) == 1 && base != "default.etcd" && (exists(named) || !exists(planned))
		if isLikely || r.holdsOwnData(named) {
			return named
		}
	}
	return planned
}

// requireDataDir refuses a directory that etcd would not start from, or that may be another cluster's.
func (r *run) requireDataDir() error {
	if r.dir == r.record.Site.DataDir { // An earlier step has accepted it.
		return nil
	}
	if err := first(func() error { return r.requireEtcdUses(r.dir) }, r.requireMounted); err != nil {
		return err
	}

	if r.dir == r.Site.DataDir || !exists(r.dir+"/member") || len(r.Machines.Own) == 0 || r.isOwnCluster() {
		return nil
	}
	doubt := fmt.Sprintf("%s has unknown data, which may be another cluster's: neither its member ID nor its peer URL is that of this step. "+
		"Run this step only on %s.", r.dir, r.Machines.Where)
	return r.confirmMachine(doubt)
}

// requireMounted refuses a directory that a mount would hide, and with it all that etcd writes until then.
func (r *run) requireMounted() error {
	if r.etcd == nil || r.etcd.Data.NotMounted == "" || !local.SameDirectory(r.etcd.Site.DataDir, r.dir) {
		return nil
	}

	doubt := r.etcd.Data.NotMounted + " is in /etc/fstab, but is not mounted, so the old data may return at the next boot. " +
		"Mount it, or remove its line."
	return r.requireConfirmation(dataDirIsRight, r.codeFor("unmounted "+r.dir), doubt, "it will stay unmounted")
}

// isOwnCluster reports whether anything ties the data to the step. Its ID may be from another restore.
func (r *run) isOwnCluster() bool {
	if r.holdsOwnData(r.dir) || (r.etcd != nil && r.etcdDir == r.dir && r.isOwn(r.etcd)) {
		return true
	}

	stored, err := datadir.Inspect(r.ctx, r.dir, r.dir+"/member/wal", datadir.Identity)
	return err == nil && r.hasOwnURL(cluster.FindMember(stored.Members, stored.ID).PeerURLs)
}

func (r *run) requireEtcdUses(dir string) error {
	if r.etcdDir == "" || (!r.inContainer && local.SameDirectory(r.etcdDir, dir)) {
		return nil
	}

	mend := "Correct the setting, or print one new plan for all machines without a data directory, so that each uses its own."
	switch {
	case r.inContainer:
		mend = "Print one new plan for all machines, and give it the path of that volume on the host."
	case r.record.Stage >= changed:
		mend = "Correct the setting, or move the data there."
	}
	doubt := fmt.Sprintf("The etcd of this machine keeps its data in %s, but the step is for %s. That is known from %s. %s", r.etcdDir, dir, r.evidence, mend)
	return r.requireConfirmation(dataDirIsRight, r.codeFor(dir), doubt, "etcd will start from "+dir)
}

// claim is like locate, for a step that changes the data. It keeps other steps away until this one ends.
func (r *run) claim() error {
	if err := r.locate(); err != nil {
		return err
	}

	existing := local.NearestExistingPath(r.dir)
	lock, err := os.Open(existing)
	if errors.Is(err, fs.ErrPermission) || !mayWrite(existing) {
		return r.needsRoot()
	} else if err != nil {
		return err
	}

	r.lock = lock
	if !tryLock(lock) {
		return fmt.Errorf("another step is working on %s. Wait until it has ended", existing)
	}
	return r.readRecord() // That other step may have ended just now.
}

func (r *run) release() {
	if r.lock != nil {
		_ = r.lock.Close() // Nothing was written to it.
		r.lock = nil
	}
}

var errNeedsRoot = errors.New("this step needs root")

func (r *run) needsRoot() error {
	if r.ScriptFile == "" {
		return fmt.Errorf("%w: run it in a root shell (sudo -i)", errNeedsRoot) // A plain sudo would drop the confirmations.
	}
	return fmt.Errorf("%w: %s", errNeedsRoot, r.again(""))
}

// createDataDir creates the data directory if it is missing, for etcd's user.
func (r *run) createDataDir() error {
	if exists(r.dir) {
		return nil
	}

	// It gets its name last, because a repeat would take any directory of that name for the operator's.
	draft := r.dir + ".creating"
	err := first(
		func() error { return makeParents(draft) },
		func() error { return os.MkdirAll(draft, 0o700) })
	if err != nil {
		return err
	}

	switch user, isKnown := cmp.Or(r.etcd, &host.Member{}).User.Get(); {
	case isKnown && os.Geteuid() == 0:
		err = os.Chown(draft, user.ID, user.Group)
	case exists(r.Survivor.Source):
		err = giveToOwnerOf(r.Survivor.Source, draft)
	}
	if err != nil {
		return err
	}
	return rename(draft, r.dir)
}
