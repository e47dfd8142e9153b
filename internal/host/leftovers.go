package host

import "strconv"

// These settings are meant for a single start only. The first belongs to etcd, and the others to k3s and RKE2.
const (
	ForceNewCluster  = "force-new-cluster"
	ClusterReset     = "cluster-reset"
	ClusterResetPath = "cluster-reset-restore-path"
)

// Keeper identifies why a one-off setting will still apply at the member's next start.
type Keeper int

// The ways in which a setting can persist until the next start.
const (
	KeptInFile      Keeper = iota
	KeptByManager          // set with systemctl set-environment
	KeptUntilReload        // removed from the unit files, but systemd has not reloaded them
	KeptInContainer        // a container restarts with its original arguments and variables
	KeeperUnknown          // the running process has it, but the next start's settings are unknown
)

// Leftover is a setting that is meant for a single start but would also apply to the next one.
type Leftover struct {
	Setting

	Keeper Keeper
}

// On reports whether the setting is a boolean that is known to be true.
func (s Setting) On() bool {
	on, _ := strconv.ParseBool(s.Value.text) // Invalid values are reported separately.
	return on
}

// Off reports whether the setting is a boolean that is known to be false. An unknown value is neither on nor off.
func (s Setting) Off() bool { return !s.Value.Unknown() && !s.On() }

// MayRunForced reports whether the process may have been started with --force-new-cluster.
func (m *Member) MayRunForced() bool {
	return m.Process != nil && (m.Forced != nil || m.Process.FileChanged || m.Process.Settings.On(ForceNewCluster))
}
