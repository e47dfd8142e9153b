package host

import "strconv"

// The settings that are meant for one start. The first is etcd's, and the others are those of k3s and RKE2.
const (
	ForceNewCluster  = "force-new-cluster"
	ClusterReset     = "cluster-reset"
	ClusterResetPath = "cluster-reset-restore-path"
)

// Keeper is what carries a setting over to the next start.
type Keeper int

// The keepers of a setting.
const (
	KeptInFile       Keeper = iota
	KeptByManager           // after systemctl set-environment
	KeptUntilReload         // the files of the unit no longer have it, but systemd has not read them again
	KeptInContainer         // which is restarted with the arguments and variables that it was created with
	KeeperNotVisible        // the process has it, and its next start is unknown
)

// Leftover is a setting for one start that the next one would have.
type Leftover struct {
	Setting

	Keeper Keeper
}

// On reports whether the setting is a switch that is known to be on.
func (s Setting) On() bool {
	on, _ := strconv.ParseBool(s.Value.text) // What cannot be parsed is reported on its own.
	return on
}

// Off reports whether the setting is a switch that is known to be off. An unknown one is neither on nor off.
func (s Setting) Off() bool { return !s.Value.Unknown() && !s.On() }

// MayRunForced reports whether the process may have been started with --force-new-cluster.
func (m *Member) MayRunForced() bool {
	return m.Process != nil && (m.Forced != nil || m.Process.FileChanged || m.Process.Settings.On(ForceNewCluster))
}
