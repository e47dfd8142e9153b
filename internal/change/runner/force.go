package runner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// This file starts etcd once with --force-new-cluster. The flag must go again, whatever happens: at a later start, it
// would split the cluster. If the step is killed, its repeat removes the flag, and diagnose reports it meanwhile.

const forceVariable = "ETCD_FORCE_NEW_CLUSTER"

// forcedStartTime allows for a large database, and for a kubelet that must pull the image.
const forcedStartTime = 10 * time.Minute

// electionTime is ample for a member to elect itself. etcd allows an election timeout of at most 50 seconds.
const electionTime = 2 * time.Minute

// forcing is one way to pass the flag. remove must succeed if there is nothing to remove.
type forcing struct {
	where       string
	add, remove func() error
}

func (r *run) forcing() forcing {
	switch {
	case r.site.ConfigFile != "": // etcd then ignores flags and variables.
		return forcing{where: r.site.ConfigFile, add: r.addForceKey, remove: r.removeForceKey}
	case r.foreignConfigFile() != "":
		nothing := func() error { return nil }
		return forcing{where: "your line in " + r.foreignConfigFile(), add: nothing, remove: nothing}
	case platform.IsStaticPod(r.site):
		return forcing{where: r.manifest(), add: r.addForceFlag, remove: r.removeForceFlag}
	}
	return forcing{where: "a drop-in for its unit", add: r.addForceVariable, remove: r.removeForceVariable}
}

// foreignConfigFile returns etcd's configuration file if a step cannot add a line to it, as with JSON, or else "".
func (r *run) foreignConfigFile() string {
	if r.etcd == nil || r.site.ConfigFile != "" {
		return ""
	}

	if file, isNamed := r.etcd.Settings.ConfigFile(); isNamed {
		return file.Value.String()
	}
	return ""
}

// requireForceable fails if the flag could not be passed. It belongs before the stop.
func (r *run) requireForceable() error {
	switch {
	case r.site.ConfigFile != "":
	case r.foreignConfigFile() != "":
		if given := r.etcd.Settings.Get(host.ForceNewCluster); !given.On() && !given.Value.Unknown() {
			return fmt.Errorf("etcd reads its settings from %s, which this step cannot edit. "+
				"Set force-new-cluster: true there, repeat the step, and remove the setting afterwards", r.foreignConfigFile())
		}
	case platform.IsStaticPod(r.site):
		text, _, err := r.readManifest()
		if _, ok := platform.WithForceFlag(text); err == nil && !ok {
			err = fmt.Errorf("cannot add a flag to %s. Give the container a command, as a list whose first item is the etcd program", r.manifest())
		}
		return err
	case r.etcd != nil:
		// etcd exits if a variable repeats a flag, with any value.
		if given, isSet := r.etcd.Settings.Lookup(host.ForceNewCluster); isSet && given.Form == host.Flag {
			return fmt.Errorf("remove %s from the unit, and repeat this step", given)
		}
	}
	return nil
}

func (r *run) willForceNewCluster() {
	if r.byHand = r.site.ForceByHand(); r.byHand != "" {
		return
	}

	way := r.forcing()
	r.check(r.requireForceable)
	r.willRun(r.site.Reload()...)
	r.will("start etcd once with --force-new-cluster, by way of "+way.where, func() error {
		return errors.Join(first(way.add, r.startForced, r.awaitNewCluster), way.remove())
	})
	r.remindOfForceKey()
}

func (r *run) remindOfForceKey() {
	if file := r.foreignConfigFile(); file != "" {
		r.byHand = "Remove force-new-cluster from " + file + " now. At a later start, it would split the cluster."
	}
}

func (r *run) startForced() error {
	switch {
	case !platform.IsStaticPod(r.site):
		_, start := r.prepareCommand(r.site.StartAndWait()[0])
		return start()
	case !exists(r.manifest()): // The flag is in a configuration file.
		return r.unpark(r.manifest())
	}
	return nil // The manifest with the flag starts it.
}

// awaitNewCluster waits until etcd has used the flag. Neither the kubelet nor a unit with Type=simple reports that.
func (r *run) awaitNewCluster() error {
	var isFounded, isIgnored bool
	lastHope := time.Now()
	r.await(forcedStartTime, func() bool {
		if isFounded = r.isNewCluster(); !isFounded && !r.answersWithoutLeader() {
			lastHope = time.Now()
		}
		isIgnored = time.Since(lastHope) > electionTime
		return isFounded || isIgnored || r.hasEnded()
	})

	switch {
	case isFounded:
		return nil
	case isIgnored:
		return errors.New("etcd runs without a leader, so the flag has not reached it, as happens with a wrapper. " +
			"Set force-new-cluster where etcd gets its settings, repeat the step, and remove the setting afterwards")
	}
	return errors.Join(errors.New("etcd has not formed a new cluster. To find out why, run: sudo etcd-monitor diagnose"), r.ctx.Err())
}

func (r *run) answersWithoutLeader() bool {
	standing, isKnown := r.askOwn(ownerOfData(r.dir))
	return isKnown && !standing.HasLeader
}

// isNewCluster reports whether the survivor runs as a cluster of its own. Its data shows that if it cannot be asked.
func (r *run) isNewCluster() bool {
	if !r.runs() {
		return false
	}
	if standing, isKnown := r.askOwn(ownerOfData(r.dir)); isKnown {
		return standing.HasLeader
	}

	stored, err := datadir.Inspect(r.ctx, r.dir, r.dir+"/member/wal", datadir.Identity)
	voters := (&host.Member{Data: host.Data{Stored: cluster.Known(stored)}}).Voters()
	return err == nil && voters == cluster.Known(1)
}

var forceKey = lazyregexp.New(`(?m)^force-new-cluster:.*\n?`)

// addForceKey replaces any such line, which may be set to false or left by an earlier attempt.
func (r *run) addForceKey() error {
	return editFile(r.site.ConfigFile, func(text string) string {
		text = forceKey.ReplaceAllString(text, "")
		if text != "" && text[len(text)-1] != '\n' {
			text += "\n"
		}
		return text + "force-new-cluster: true\n"
	})
}

func (r *run) removeForceKey() error {
	return editFile(r.site.ConfigFile, func(text string) string { return forceKey.ReplaceAllString(text, "") })
}

// addForceFlag writes a manifest with the flag. The original stays parked.
func (r *run) addForceFlag() error {
	if err := editFile(r.parked(r.manifest()), platform.WithoutForceFlag); err != nil {
		return err
	}

	text, mode, err := r.readManifest()
	if err != nil {
		return err
	}
	forced, _ := platform.WithForceFlag(text) // See requireForceable.
	return writeFile(r.manifest(), []byte(forced), mode)
}

// removeForceFlag brings the original back, which makes the kubelet restart the pod. It never starts a parked one.
func (r *run) removeForceFlag() error {
	if !exists(r.manifest()) {
		return nil
	}
	return r.unpark(r.manifest())
}

// dropIn returns the path of the drop-in without its extension, or "" if systemd does not name the unit.
func (r *run) dropIn() string {
	id := r.unitProperty("Id") // The unit's name may be an alias.
	if id == "" {
		return ""
	}
	return filepath.Join(r.dropIns, id+".d", "zzz-force-new-cluster")
}

// addForceVariable adds an environment file, because the last such file overrides all other sources of a variable. The
// manager's environment serves only if that fails: the unit's own variables override it, and every other etcd inherits it.
func (r *run) addForceVariable() error {
	if path := r.dropIn(); path != "" {
		err := first(
			func() error { return makeParents(path) },
			func() error { return writeFile(path+".env", []byte(forceVariable+"=true\n"), 0o644) },
			func() error {
				return writeFile(path+".conf", []byte("[Service]\nEnvironmentFile=-"+path+".env\n"), 0o644)
			})
		if err == nil {
			return r.execute("systemctl", "daemon-reload")
		}
		r.say("Warning: systemd's own environment gets the variable, because the drop-in cannot be written: %v", err)
	}
	return r.execute("systemctl", "set-environment", forceVariable+"=true")
}

func (r *run) removeForceVariable() error {
	interrupted := r.ctx
	r.ctx = context.WithoutCancel(interrupted) // The variable must go even after Ctrl-C.
	defer func() { r.ctx = interrupted }()

	var err error
	if path := r.dropIn(); path != "" {
		err = errors.Join(os.RemoveAll(path+".env"), os.RemoveAll(path+".conf"))
	}
	return errors.Join(err, r.execute("systemctl", "unset-environment", forceVariable), r.execute("systemctl", "daemon-reload"))
}
