package local

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// findForced determines whether the member's next start will use --force-new-cluster. The flag on the running
// process proves nothing, because that is normal after a recovery. defined holds the settings from the
// member's definition, and inSystemd those that exist only in systemd's memory.
func (c *candidate) findForced(defined host.Settings, inSystemd remembered) {
	if c.Site.Name == platform.K3s || c.Site.Name == platform.RKE2 {
		return // A reset leaves the key in etcd's file, but the server regenerates that file before each start.
	}

	_, fromFile := c.Settings.ConfigFile()
	if fromFile {
		defined = c.Settings
	}
	next, running := defined.Get(host.ForceNewCluster), c.InUse().Get(host.ForceNewCluster)
	mentioned := slices.ContainsFunc(defined.All, func(s host.Setting) bool { return s.Name == host.ForceNewCluster && s.Origin != ofTheManager })

	switch {
	case next.On() && next.Origin != ofTheManager && (fromFile || c.Definition != ""):
		c.Forced = &host.Leftover{Setting: next}
	case fromFile:
	case inSystemd.loaded.On():
		c.Forced = &host.Leftover{Setting: inSystemd.loaded, Keeper: host.KeptUntilReload}
	case inSystemd.global.On() && !mentioned:
		c.Forced = &host.Leftover{Setting: inSystemd.global, Keeper: host.KeptByManager}
	case !running.On():
	case c.InContainer:
		c.Forced = &host.Leftover{Setting: running, Keeper: host.KeptInContainer}
	case c.Definition == "", next.Value.Unknown(), defined.Presumed, inSystemd.unknown:
		c.Forced = &host.Leftover{Setting: running, Keeper: host.KeeperUnknown}
	}
}

// remembered holds the --force-new-cluster settings that systemd has in memory, in its global environment and
// in the loaded unit.
type remembered struct {
	global, loaded host.Setting
	unknown        bool
}

// askSystemd looks for --force-new-cluster in systemd's global environment and, if the unit files have
// changed since they were loaded, in the loaded unit.
func (m *machine) askSystemd(ctx context.Context, unit string, outdated bool) (r remembered) {
	if unit == "" || !exists("/run/systemd/system") {
		return r
	}
	r.global, r.unknown = host.NewSettings(nil, m.manager.all()).Get(host.ForceNewCluster), m.manager.open
	if !outdated {
		return r
	}

	ctx, cancel := context.WithTimeout(ctx, systemdLimit)
	defer cancel()
	out, err := system(ctx, maxFile, "systemctl", "show", "--property=Environment,ExecStart", "--", unit+".service")

	var flags, environment []host.Word
	for text := range strings.FieldsSeq(string(out)) {
		w := host.Word{Text: strings.TrimPrefix(text, "Environment="), Origin: host.Origin{File: "the unit as systemd has loaded it"}}
		if strings.HasPrefix(strings.TrimLeft(text, "-"), host.ForceNewCluster) {
			flags = append(flags, w)
		} else if strings.HasPrefix(w.Text, "ETCD_FORCE_") {
			environment = append(environment, w)
		}
	}
	r.loaded, r.unknown = host.NewSettings(flags, environment).Get(host.ForceNewCluster), r.unknown || err != nil
	return r
}

// keep records a server option. Later values override earlier ones.
func (r *rancher) keep(s host.Setting) {
	switch s.Name {
	case "etcd-arg":
		arg, _ := s.Value.Text()
		name, value, _ := strings.Cut(strings.TrimLeft(arg, "-"), "=")
		s.Name, s.Written, s.Value = name, name, host.Known(cmp.Or(value, "true"))
	case host.ForceNewCluster:
		return // This is valid only inside etcd-arg, not as a server option.
	}
	r.once[s.Name] = s
}

// keepKey records a key from one of the server's configuration files. Unless the key ends in "+", its list
// replaces the list from earlier files.
func (r *rancher) keepKey(file string, key, value *yaml.Node) {
	if key.Value == "etcd-arg" {
		delete(r.once, host.ForceNewCluster)
	}

	name := strings.TrimSuffix(key.Value, "+")
	for _, n := range append([]*yaml.Node{value}, value.Content...) {
		r.keep(host.Setting{Name: name, Written: name, Value: host.Known(n.Value), Form: host.Key, Origin: host.Origin{File: file, Line: n.Line}})
	}
}

// keepFlags records the options on the server's command line.
func (r *rancher) keepFlags(s service) {
	for i, w := range s.command {
		written, _, _ := strings.Cut(w.Text, "=")
		if name, isFlag := strings.CutPrefix(written, "--"); isFlag {
			value := service{command: s.command[i : i+1]}.option(written)
			if w.Text == written && name != host.ClusterReset && i+1 < len(s.command) {
				value = s.command[i+1].Text
			}
			r.keep(host.Setting{Name: name, Written: written, Value: w.Value(value), Origin: w.Origin})
		}
	}
}

// leftovers adds to c the recovery options that are still in the server's configuration.
func (r *rancher) leftovers(c *candidate) {
	if s := r.once[host.ForceNewCluster]; s.On() {
		c.Forced = &host.Leftover{Setting: s}
	}
	if s := r.once[host.ClusterReset]; s.On() {
		c.Resets = append(c.Resets, s)
	}
	if s := r.once[host.ClusterResetPath]; s.Value.Present() {
		c.Resets = append(c.Resets, s)
	}
}

// findParkedPods finds control plane manifests that were moved aside for a restore and have not been moved back.
func (c *candidate) findParkedPods() {
	if c.Site.Manifest == "" {
		return
	}

	for _, pod := range []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler"} {
		parked := platform.Parked + "/" + pod + ".yaml"
		inPlace := glob(filepath.Join(filepath.Dir(c.Site.Manifest), pod+"*"))
		if len(inPlace) == 0 && exists(parked) {
			c.Parked = append(c.Parked, parked)
		}
	}
}
