package api

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// withheld replaces a file name or a message that may identify a hidden cluster.
const withheld = "(hidden, because the backup location may be shared with a cluster that you may not read)"

// sharesBackups reports whether the backup location of a cluster may contain files of a hidden cluster. A directory
// can have several paths, so a file in it can be evidence too.
func (f scopedFleet) sharesBackups(v *fleet.View) bool {
	if v.Backups == nil {
		return false
	}

	return slices.ContainsFunc(f.all.Configs(), func(other config.Cluster) bool {
		path, err := filepath.Rel(v.Config.Backups.Place, other.Backups.Place)
		isInside := err == nil && filepath.IsLocal(path)
		return !f.visible[other.Name] && (isInside || mayHaveFileOf(other.Name, v.Config.Name, v.Backups.State))
	})
}

// mayHaveFileOf reports whether the backups of the cluster named own include a file that may be the other cluster's.
func mayHaveFileOf(other, own string, backups backup.State) bool {
	isOwn := func(file string) bool {
		// The files of prod-eu also begin with the name of prod, so the longer name wins.
		base := filepath.Base(file)
		return isNamedAfter(own, base) && (len(own) > len(other) || !isNamedAfter(other, base))
	}
	namesOther := func(file string) bool { return !isOwn(file) && isNamedAfter(other, file) }
	isSuspect := func(n backup.Note) bool {
		return n.Reason == backup.OtherName || n.Reason.Foreign() && !isOwn(n.File) || namesOther(n.File)
	}

	return slices.ContainsFunc(slices.Concat(backups.LeftOut, backups.Unread), isSuspect) ||
		slices.ContainsFunc(backups.All, func(b backup.Found) bool { return namesOther(b.Name) })
}

// isNamedAfter reports whether a path has a cluster's name at the start of an element, after at most a dot or an underscore.
// A slash in the name is a dash in a file's name, and separates directories otherwise.
func isNamedAfter(cluster, path string) bool {
	prefix := strings.ReplaceAll(cluster, "/", "-") + "-"
	elements := strings.Split(path, "/")
	for i := range elements {
		rest := strings.Join(elements[i:], "-") + "-"
		if strings.HasPrefix(rest, prefix) || strings.HasPrefix(rest, "."+prefix) || strings.HasPrefix(rest, "_"+prefix) {
			return true
		}
	}
	return false
}

// redacted returns v without the file names and messages of a shared backup location. It copies what it changes,
// because all callers share a view.
func (f scopedFleet) redacted(v fleet.View) fleet.View {
	if !f.sharesBackups(&v) {
		return v
	}

	hideNote := func(n backup.Note) backup.Note { return backup.Note{Reason: n.Reason, Text: withheld} }
	b := *v.Backups
	b.LeftOut, b.Unread = lists.Map(b.LeftOut, hideNote), lists.Map(b.Unread, hideNote)
	b.Hazards = lists.Map(b.Hazards, func(backup.Hazard) backup.Hazard { return backup.Hazard{Text: check.BackupsEndangered.Check().Meaning} })
	if !b.OK {
		b.Failure = withheld
	}
	v.Backups = &b

	v.Health.Findings = lists.Map(v.Health.Findings, func(found check.Finding) check.Finding {
		if found.ID == check.BackupsUnreadable || found.ID == check.BackupsEndangered {
			found.Text = found.ID.Check().Meaning + " " + withheld
		}
		return found
	})
	return v
}
