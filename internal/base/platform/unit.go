package platform

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// This file generates the commands that change how systemd starts etcd.

// ReloadHint follows advice that changes a setting but has no commands.
const ReloadHint = "After editing a systemd unit, run systemctl daemon-reload."

// AfterEdit returns start for a member whose settings the operator may have just changed. Without a reload, systemd
// would start the unit as it was before.
func AfterEdit(start func(Site) []string) func(Site) []string {
	return func(s Site) []string { return slices.Concat(s.Reload(), start(s)) }
}

// requireNoForceFlag returns script lines that fail if the unit passes --force-new-cluster, with any value. etcd would exit,
// because [Site.ForceNewCluster] repeats that flag as a variable.
func (s Site) requireNoForceFlag() []string {
	if s.Name.platform().Unit == "" || s.ConfigFile != "" {
		return nil
	}

	lacksFlag := s.fillPlaceholders([]string{"! systemctl show -p ExecStart {unit} | grep -q -e -force-new-cluster"})[0]
	return append(s.Reload(), display.Require(lacksFlag, "Remove --force-new-cluster from the unit, and repeat this step."))
}

// forceUnit returns the commands that start the unit once with ETCD_FORCE_NEW_CLUSTER, and those that remove it.
//
// It adds an environment file, because the last such file overrides all other sources of a variable. The manager's
// environment serves only if that fails: the unit's own variables override it, and every other etcd inherits it.
func (s Site) forceUnit() (start, undo []string) {
	const variable = "ETCD_FORCE_NEW_CLUSTER"
	locate := s.fillPlaceholders([]string{
		"unit=$(systemctl show -p Id {unit} | sed -n s/^Id=//p)",
		// An environment file would override the manager's variables, and other units would inherit those. After a kill,
		// the drop-in stays until the step is repeated or the machine reboots, and diagnose reports it.
		"drop_in=/run/systemd/system/$unit.d/zzz-force-new-cluster",
	})
	add := display.Function("add_drop_in",
		`[ -n "$unit" ] && mkdir -p "${drop_in%/*}" || return 1`,
		"echo "+variable+`=true >"${drop_in:?}.env" || return 1`,
		`printf '[Service]\nEnvironmentFile=-%s\n' "$drop_in.env" >"${drop_in:?}.conf" && systemctl daemon-reload`)
	remove := display.Function("remove_drop_in", `rm -f "${drop_in:?}.env" "$drop_in.conf"`)

	force := "add_drop_in || systemctl set-environment " + variable + "=true"
	cleanup := "remove_drop_in && systemctl unset-environment " + variable + " && systemctl daemon-reload"
	return slices.Concat(locate, []string{add, remove, withCleanup(cleanup, force, s.StartAndWait()[0])}),
		append(locate, remove, cleanup+" || exit")
}
