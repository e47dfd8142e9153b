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

// detectForceNewCluster determines whether the member's next start will use --force-new-cluster. It is not
// enough that the running process has the flag, which is normal after a recovery. defined holds the settings
// from the member's unit or manifest, and inSystemd those that exist only in systemd's memory.
func (c *candidate) detectForceNewCluster(defined host.Settings, inSystemd systemdForceFlags) {
	if c.Site.Name == platform.K3s || c.Site.Name == platform.RKE2 {
		return // --cluster-reset leaves force-new-cluster in etcd's config file, but that file is regenerated at each start.
	}

	_, fromFile := c.Settings.ConfigFile()
	if fromFile {
		defined = c.Settings
	}
	next, running := defined.Get(host.ForceNewCluster), c.InUse().Get(host.ForceNewCluster)
	mentioned := slices.ContainsFunc(defined.All, func(s host.Setting) bool { return s.Name == host.ForceNewCluster && s.Origin != systemdEnvOrigin })

	switch {
	case next.On() && next.Origin != systemdEnvOrigin && (fromFile || c.Definition != ""):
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

// systemdForceFlags holds the --force-new-cluster settings that systemd has in memory, in its global environment and
// in the loaded unit.
type systemdForceFlags struct {
	global, loaded host.Setting
	unknown        bool
}

// querySystemdForceFlags looks for --force-new-cluster in systemd's global environment and, if the unit files have
// changed since they were loaded, in the loaded unit.
func (m *machine) querySystemdForceFlags(ctx context.Context, unit string, outdated bool) (r systemdForceFlags) {
	if unit == "" || !exists("/run/systemd/system") {
		return r
	}
	r.global, r.unknown = host.NewSettings(nil, m.systemdEnv.all()).Get(host.ForceNewCluster), m.systemdEnv.incomplete
	if !outdated {
		return r
	}

	ctx, cancel := context.WithTimeout(ctx, systemdTimeout)
	defer cancel()
	out, err := runSystemdTool(ctx, maxFileSize, "systemctl", "show", "--property=Environment,ExecStart", "--", unit+".service")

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

// recordOption records a server option. Later values override earlier ones.
func (r *rancherServer) recordOption(s host.Setting) {
	switch s.Name {
	case "etcd-arg":
		arg, _ := s.Value.Text()
		name, value, _ := strings.Cut(strings.TrimLeft(arg, "-"), "=")
		s.Name, s.Written, s.Value = name, name, host.Known(cmp.Or(value, "true"))
	case host.ForceNewCluster:
		return // force-new-cluster has an effect only inside etcd-arg, not as a server option.
	}
	r.lastSettings[s.Name] = s
}

// recordConfigKey records a key from one of the server's configuration files. Unless the key ends in "+", its list
// replaces the list from earlier files.
func (r *rancherServer) recordConfigKey(file string, key, value *yaml.Node) {
	if key.Value == "etcd-arg" {
		delete(r.lastSettings, host.ForceNewCluster)
	}

	name := strings.TrimSuffix(key.Value, "+")
	for _, n := range append([]*yaml.Node{value}, value.Content...) {
		r.recordOption(host.Setting{Name: name, Written: name, Value: host.Known(n.Value), Form: host.Key, Origin: host.Origin{File: file, Line: n.Line}})
	}
}

// recordFlags records the options on the server's command line.
func (r *rancherServer) recordFlags(s service) {
	for i, w := range s.command {
		written, _, _ := strings.Cut(w.Text, "=")
		if name, isFlag := strings.CutPrefix(written, "--"); isFlag {
			value := service{command: s.command[i : i+1]}.option(written)
			if w.Text == written && name != host.ClusterReset && i+1 < len(s.command) {
				value = s.command[i+1].Text
			}
			r.recordOption(host.Setting{Name: name, Written: written, Value: w.Value(value), Origin: w.Origin})
		}
	}
}

// addRecoveryOptions adds to c the recovery options that are still in the server's configuration.
func (r *rancherServer) addRecoveryOptions(c *candidate) {
	if s := r.lastSettings[host.ForceNewCluster]; s.On() {
		c.Forced = &host.Leftover{Setting: s}
	}
	if s := r.lastSettings[host.ClusterReset]; s.On() {
		c.Resets = append(c.Resets, s)
	}
	if s := r.lastSettings[host.ClusterResetPath]; s.Value.Present() {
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
