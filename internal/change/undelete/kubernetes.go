package undelete

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/undelete/cascade"
)

// stagePause is how long to wait for the watches of the API server and the controllers to deliver a stage's
// objects. Delivery usually takes milliseconds, but cannot be observed from etcd.
const stagePause = 5 * time.Second

// defaultPrefix is the default value of kube-apiserver's --etcd-prefix.
const defaultPrefix = "/registry/"

// ByObject is a Chooser that selects Kubernetes objects. It treats a whole cascade as one deletion.
type ByObject struct {
	cascade.Selector

	// Prefix is the API server's --etcd-prefix. If it is empty, the prefix is detected from the keys.
	Prefix string
}

// Arguments implements Chooser.
func (b ByObject) Arguments() string {
	var words []string
	for _, f := range [][2]string{{"etcd-prefix", b.Prefix}, {"namespace", b.Namespace}, {"resource", b.Resource}, {"name", b.Name}} {
		if f[1] != "" {
			words = append(words, "--"+f[0]+"="+display.ShellQuote(f[1]))
		}
	}
	return strings.Join(words, " ")
}

// Choose implements Chooser.
func (b ByObject) Choose(ctx context.Context, r Request) (Choice, error) {
	planes, err := controlPlanes(ctx, r)
	if err != nil {
		return Choice{}, err
	}
	plane, refusal := b.plane(planes)
	if refusal != "" {
		return Choice{Refusals: []string{textfile.Visible(refusal)}}, nil
	}

	request := cascade.Request{
		Selector: b.Selector, Plane: plane, Foreign: r.Origin.Foreign != "", Revision: r.Revision, Force: r.Force, Ctl: r.Ctl,
	}
	var live Keys
	o := objectSource{request: r, selectedByName: b.Name != ""}
	if request.Cluster, live, err = historyOf(ctx, r.Live, plane); err != nil {
		return Choice{}, err
	}
	if o.live, err = readLiveState(ctx, r, live); err != nil {
		return Choice{}, err
	}
	if r.Backup != nil {
		if request.Backup, o.backupKeys, err = historyOf(ctx, r.Backup, plane); err != nil {
			return Choice{}, err
		}
	}

	if o.found, err = cascade.Find(request); err != nil {
		return Choice{Refusals: []string{textfile.Visible(err.Error())}}, nil
	}
	if why := b.whyNotFound(r, o.found); why != "" {
		scope := Scope{NeedsBackup: r.Backup == nil && r.Live.Compacted > 0}
		return Choice{Scope: scope, Refusals: []string{textfile.Visible(why)}}, nil
	}
	return o.choice(), nil
}

// plane returns the control plane to restore objects in, or a refusal if there are several and no prefix was given.
func (b ByObject) plane(planes []kubernetes.ControlPlane) (plane kubernetes.ControlPlane, refusal string) {
	prefixes := lists.Map(planes, func(p kubernetes.ControlPlane) string { return p[0] })

	switch {
	case b.Prefix != "":
		prefix := "/" + strings.Trim(b.Prefix, "/") + "/"
		if i := slices.Index(prefixes, prefix); i >= 0 {
			return planes[i], ""
		}
		return kubernetes.ControlPlane{prefix}, ""
	case len(planes) == 0:
		return kubernetes.ControlPlane{defaultPrefix}, ""
	case len(planes) > 1:
		return nil, "this etcd has several control planes: choose one of " + strings.Join(prefixes, ", ") + " with --etcd-prefix"
	}
	return planes[0], ""
}

// whyNotFound explains why the source has no state from which the objects can be restored, or returns "" if it has one.
func (b ByObject) whyNotFound(r Request, found *cascade.Found) string {
	source, group := r.Source(), found.State
	if r.Revision == 0 && len(found.Groups) > 0 {
		group = &found.Groups[0]
	}

	switch {
	case group != nil && group.Compacted:
		return fmt.Sprintf("the deletion of %s began at revision %d or earlier, and the state before it is compacted in %s",
			group.Cause, group.Before+1, source.name)
	case group != nil:
		return ""
	case r.Revision > 0:
		return fmt.Sprintf("at revision %d, %s has no object matching %s", min(r.Revision, source.Revision), source.name, b.Arguments())
	case r.Backup != nil:
		return fmt.Sprintf("%s has no object matching %s", source.name, b.Arguments())
	case source.Compacted > 0:
		return fmt.Sprintf("the history has no deletion of an object matching %s after revision %d, and earlier revisions are compacted",
			b.Arguments(), source.Compacted)
	}
	return "the history has no deletion of an object matching " + b.Arguments()
}

// objectSource combines the cascades that were found with the stored values of their objects.
type objectSource struct {
	request        Request
	found          *cascade.Found
	live           liveState
	backupKeys     Keys
	selectedByName bool // The object was selected with --name.
}

// version returns the version of a key that was written at a revision, and whether it is from the backup.
func (o objectSource) version(key string, revision int64) (v Version, inBackup bool) {
	if backup := o.request.Backup; backup != nil && revision <= backup.Revision {
		return o.backupKeys.Find(key).At(revision)
	}
	v, _ = o.live.keys.Find(key).At(revision)
	return v, false
}

// deletions returns a deletion for each cascade.
func (o objectSource) deletions() (deletions []deletion) {
	now := o.live
	if o.request.Origin.Foreign != "" {
		now.undeleteRuns = nil // Ignore earlier undelete runs: a foreign backup has unrelated revisions.
	}

	for _, g := range o.found.Groups {
		d := deletion{
			First: g.Before + 1, Last: max(g.Before+1, g.UndatedUntil), firstKey: g.CauseKey,
			undated: g.UndatedUntil > 0, compacted: g.Compacted, oneObject: !g.Container && g.UndatedUntil == 0,
		}
		for _, object := range g.Objects {
			v, _ := o.version(object.Key, object.Revision)
			key := deletedKey{name: object.Key, lastDeletion: o.found.LastDeletion[object.Key]}
			now.add(&d, key, v, now.canCreate(v) && !o.found.LeftToController(object))
			_, saved := o.backupKeys.Find(object.Key).At(g.Before)
			d.inBackup = d.inBackup || saved
		}

		d.oneOfMany = d.oneObject && !o.selectedByName
		d.deletedAll = g.Total
		if g.MaybeByController {
			d.routineReason = "may be the work of the object's controller"
		}
		if d.undated && d.pendingKeys > 0 && !o.request.Force && o.found.RestoredBeforeCompaction(g) {
			d.ambiguity = partlyRestoredMessage
		}
		deletions = append(deletions, d)
	}
	relateDeletions(o.request, deletions, o.found.Creations)
	return deletions
}

func (o objectSource) choice() Choice {
	var first int64
	if o.found.State != nil {
		first = o.found.State.Before + 1
	}
	c := pickDeletions(o.request, o.deletions(), first)
	chosen := o.found.Choose(c.Span.First, c.Span.Last)

	entry := func(object cascade.Object) Entry {
		deleted, _ := o.version(object.Key, chosen.Deleted[object.Key])
		v, inBackup := o.version(object.Key, object.Revision)
		return o.request.entry(object.Key, deleted, v, inBackup)
	}
	for _, stage := range chosen.Stages {
		c.Stages = append(c.Stages, Stage{Name: resourcesOf(stage), Entries: lists.Map(stage, entry), Pause: stagePause})
	}
	c.Stages = append(c.Stages, Stage{Entries: lists.Map(chosen.Existing, entry)}) // Prepare lists these but does not write them.

	c.LeftOut = lists.Map(chosen.LeftOut, func(object cascade.Object) string { return object.Key })
	c.Lists = []ops.KeyList{sensitiveList(chosen.Sensitive)}
	c.addMessages(chosen.Advice, chosen.Refusals)
	return c
}

// addMessages adds advice and refusals from package cascade. It makes unprintable characters visible, because
// the messages contain names from the database.
func (c *Choice) addMessages(advice, refusals []string) {
	for _, text := range advice {
		c.Advice = append(c.Advice, textfile.Visible(text)+".")
	}
	c.Refusals = append(c.Refusals, lists.Map(refusals, textfile.Visible)...)
}

func sensitiveList(objects []cascade.Object) ops.KeyList {
	return ops.KeyList{Name: "access", Title: "Secrets, ServiceAccounts and RBAC objects, which can revive access that was revoked", Keys: displayKeys(objects)}
}

func displayKeys(objects []cascade.Object) []string {
	return lists.Map(objects, func(o cascade.Object) string { return ops.FormatKey(o.Key) })
}

// resourcesOf lists the first few resource names in a stage.
func resourcesOf(stage []cascade.Object) string {
	const most = 4
	var names []string
	for _, o := range stage {
		if names = lists.AppendNew(names, ops.FormatKey(o.Resource.Name)); len(names) > most {
			return strings.Join(names[:most], ", ") + " and others"
		}
	}
	return strings.Join(names, ", ")
}

// controlPlanes finds the control planes in the cluster and in the backup.
func controlPlanes(ctx context.Context, r Request) ([]kubernetes.ControlPlane, error) {
	var names []string
	for _, d := range slices.Compact([]*Database{r.Live, r.Source()}) {
		keys, err := d.Scan(ctx, kubernetes.MarksControlPlane)
		if err != nil {
			return nil, err
		}
		names = append(names, keys.names()...)
	}
	return kubernetes.ControlPlanes(names), nil
}

// historyOf reads the metadata of every version of the objects of a control plane.
func historyOf(ctx context.Context, d *Database, plane kubernetes.ControlPlane) (*cascade.History, Keys, error) {
	keys, err := d.Scan(ctx, func(key []byte) bool { return plane.Contains(string(key)) })
	if err != nil {
		return nil, nil, err
	}

	h := &cascade.History{Revision: d.Revision, Compacted: d.Compacted}
	for _, k := range keys {
		for _, v := range k.Versions {
			value, err := v.Value()
			if err = cmp.Or(err, ctx.Err()); err != nil {
				return nil, nil, fmt.Errorf("%s: %w", d.name, err)
			}
			h.Add(k.Name, value, cascade.Version{Revision: v.Revision, Created: v.Created, Deleted: v.Deleted, Leased: v.Lease != 0})
		}
	}
	return h, keys, nil
}
