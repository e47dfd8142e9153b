package snapshot

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Steps returns the plan that restores the cluster. It uses the platform's own procedure, if there is one.
func (r Restore) Steps() (plan []step.Entry, _ error) {
	if r.Packed != "" {
		plan = append(plan, r.copyEntry("writes an unpacked copy of the backup", "Unpack the backup.", r.Packed, r.File))
	}

	if platform.HasOwnProcedures(r.Site) {
		file, err := filepath.Abs(r.File) // k3s changes its working directory before opening the file.
		own := platform.OwnRestore(r.Site, platform.Guards{Backup: r.backupAt(file), OldIDs: r.oldIDsOf(r.Members...), Quorum: r.Quorum})
		return append(plan, own, r.lastEntry(step.Expected{Members: Planned(r.Members)})), err
	}

	if err := r.checkMembers(); err != nil {
		return nil, err
	}
	if r.CopyTo != "" {
		const text = "Copy the database out of the data directory, which a later step moves away."
		plan = append(plan, r.copyEntry("copies the database to "+r.CopyTo, text, r.File, r.MembersFile()))
		r.File, r.CopyTo = r.MembersFile(), ""
	}

	for i := range r.Members {
		plan = append(plan, r.prepareEntry(i))
	}
	plan = append(plan, r.swapEntry())
	if !r.Target.IsBystander() || len(r.leaving()) > 0 {
		plan = append(plan, r.retireEntry())
	}

	expected := step.Expected{
		Members: Planned(r.Members), ClusterID: r.ClusterID(), Revision: r.Revision, Keys: r.Keys, IsAmbiguous: r.TokenIsGiven,
	}
	return append(plan, r.startEntry(), r.lastEntry(expected)), nil
}

func (r Restore) backupAt(file string) step.Backup {
	return step.Backup{File: file, Size: r.Size, SHA256: r.SHA256, Copied: r.Copied, Live: r.Copied && r.CopyTo != ""}
}

func (r Restore) copyEntry(does, text, from, to string) step.Entry {
	s := r.Site.Step(step.CopyBackup)
	s.Backup = r.backupAt(to)
	s.Backup.Source = from
	return step.Entry{Outline: step.ThisMachine + ": " + does, Text: text, Step: &s}
}

// restoring returns a step that may have to restore the backup.
func (r Restore) restoring(do step.Action) step.Step {
	s := r.Site.Step(do)
	s.Backup = r.backupAt(r.File)
	s.Restore = r.Arguments()
	return s
}

// Arguments returns what the restore needs on all members alike.
func (r Restore) Arguments() step.Restore {
	return step.Restore{InitialCluster: InitialCluster(r.Members), Token: r.Token, Bump: r.Bump, RaiseTo: r.RaiseTo}
}

func (r Restore) prepareEntry(i int) step.Entry {
	m, s := r.Members[i], r.restoring(step.Prepare)
	s.Machines, s.Member.IDs = r.machineOf(i), idsOf(r.Listed)

	entry := step.Entry{
		Outline: m.Name + ": restores the backup next to the old data",
		Text:    fmt.Sprintf("On the machine of %s (%s), restore the backup next to the old data.", m.Name, strings.Join(m.PeerURLs, " ")),
		Step:    &s,
	}
	if entry.Before = r.Site.StopByHand(); entry.Before != "" { // A pod's volume is accessible only after the member has stopped.
		entry.Outline += ", after you have stopped etcd"
		s.Quorum = r.Quorum
	}
	return entry
}

// onAllMembers returns a step that recognises its machine by what the member's own step has left there.
func (r Restore) onAllMembers(s step.Step) *step.Step {
	s.Machines = step.Machines{Where: "the machines of the restored cluster", Own: lists.Map(r.Members, r.resident)}
	if r.Kubernetes && platform.IsStaticPod(r.Site) {
		s.Pods = []string{"kube-apiserver"}
	}
	return &s
}

func (r Restore) swapEntry() step.Entry {
	s := r.onAllMembers(r.restoring(step.Swap))
	s.Quorum = r.Quorum

	stops, text := "stops etcd", "On the machine of every member above, stop etcd, move any old data aside, and put the restored data in its place."
	switch {
	case len(s.Pods) > 0:
		stops = "stops etcd and the API server"
	case r.Kubernetes:
		stops = "after you have stopped the API servers, stops etcd"
	}
	if r.Kubernetes {
		text = "A new installation of Kubernetes needs the certificates and keys of the old one (kubeadm: /etc/kubernetes/pki), " +
			"and its encryption configuration if it had one: the backup has none of them. Stop all API servers of Kubernetes. " + text
	}
	return step.Entry{Outline: "all members: " + stops + ", moves the data aside, puts the restored data in place", Text: text, Step: s}
}

func (r Restore) retireEntry() step.Entry {
	s := r.Site.Step(step.Retire)
	s.Machines, s.Quorum = r.formerMachines(), r.Quorum
	s.Member.IDs = append(idsOf(r.Listed), step.IDs(s.Machines.Own...)...)

	machines, such := FormerMembers+", if any", "that of a learner"
	if names := lists.Map(s.Machines.Own, func(m step.Member) string { return m.Name }); len(names) > 0 {
		machines, such = FormerMembers+" ("+strings.Join(names, ", ")+")", "that of "+english.WordSeries(names, "and")
	}

	entry := step.Entry{
		Outline: machines + ": stops etcd, disables any unit",
		Text:    "On any other machine of the old cluster, such as " + such + ", stop etcd. It must never start again with its old data.",
		Step:    &s, After: r.Site.StopByHand(),
	}
	if entry.After != "" && r.Quorum == nil { // Nothing is left to run, or to guard.
		entry.Step, entry.After = nil, ""
	}
	return entry
}

func (r Restore) startEntry() step.Entry {
	s := r.onAllMembers(r.Site.Step(step.StartRestored))

	starts, text := "starts etcd", "On every machine with restored data, start etcd once all have done the steps before."
	switch {
	case len(s.Pods) > 0:
		starts = "starts etcd and the API server"
	case r.Kubernetes:
		starts = "starts etcd; you then start the API servers"
	}

	switch {
	case r.Kubernetes:
		text += " Then start the API servers, and restart controllers, schedulers and kubelets."
	case !r.RaisesRevision():
		text += " Then " + restartWatchers + "."
	}
	return step.Entry{Outline: "all members: " + starts, Text: text, Step: s, After: r.Site.StartByHand()}
}

func (r Restore) lastEntry(expected step.Expected) step.Entry {
	s := r.Site.Step(step.Verify)
	s.Ctl = r.Ctl
	expected.WasCompared, expected.Former = r.Target != nil, r.Target.Witnesses()
	if r.Target.IsBystander() {
		expected.Bystander = step.ID(r.Target.Members[0].ID)
	}
	return step.LastEntry(s, expected, r.CtlIsLocal)
}

func idsOf(members []cluster.ListedMember) []step.ID {
	return lists.Map(members, func(m cluster.ListedMember) step.ID { return step.ID(m.ID) })
}
