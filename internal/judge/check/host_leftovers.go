package check

import (
	"path"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// leftovers returns the findings for temporary changes that a recovery has left on the member. It works even
// if the other settings are invalid.
func (in *inspection) leftovers() (found []Finding) {
	member := "Member " + in.label

	if in.Forced != nil {
		severity, text := in.describeForceFlag()
		found = append(found, in.finding(ForceNewClusterSet, severity, member+text, in.removeForceFlag()...))
	}
	if len(in.Resets) > 0 {
		severity, text := in.describeReset()
		found = append(found, in.finding(ClusterResetSet, severity, member+text, in.removeSettingsSteps(in.Resets...)...))
	}

	for _, file := range in.Parked {
		back := "mv -n " + display.ShellQuote(file) + " " + display.ShellQuote(path.Dir(in.Site.Manifest))
		text := "The kubelet is not running " + path.Base(file) + ", which was moved to " + path.Dir(file) + "."
		found = append(found, in.finding(ManifestParked, cluster.Warning, text,
			display.Do("Once etcd is working and all members are restored, move the manifest back:", back)))
	}
	if in.Quotable() && in.hasRootCertificate() {
		found = append(found, in.finding(RootCertificateSet, cluster.Warning, member+" serves and trusts only a one-day certificate for the root user, set in "+
			in.Settings.Get("trusted-ca-file").String()+". Other clients cannot connect with TLS."))
	}
	return found
}

// describeForceFlag returns the severity of the ForceNewClusterSet finding and the text that follows the member's name.
func (in *inspection) describeForceFlag() (cluster.Severity, string) {
	setting := "--" + host.ForceNewCluster
	if in.Quotable() {
		setting = in.Forced.String()
	}

	alone := in.identity.Live != nil && len(in.identity.List) == 1 || len(in.Data.Stored.Or(host.Stored{}).Members) == 1
	switch {
	case in.Forced.Keeper == host.KeeperUnknown:
		return cluster.SeverityUnknown, " was started with " + setting + ", which removes all other members. " +
			"It is unknown whether its next start will use that setting too."
	case alone:
		return cluster.Warning, " is the only member and still has " + setting + ": each start removes any other members."
	}
	return cluster.Critical, " still has " + setting + ": its next start will remove all other members or split the cluster."
}

func (in *inspection) removeForceFlag() []display.Step {
	switch keeper := in.Forced.Keeper; {
	case keeper == host.KeptByManager:
		return singleStep("Before the member starts again, remove the variable:", "systemctl unset-environment "+in.Forced.Written)
	case keeper == host.KeptUntilReload:
		return singleStep("Before the member starts again, make systemd reload its unit:", in.Site.Reload()...)
	case keeper == host.KeptInContainer:
		return singleStep("Do not restart the container, because it keeps its arguments and variables. " +
			"Check that its data is on a volume, then recreate the container without that setting.")
	case keeper == host.KeeperUnknown, in.Foreign, !in.Quotable():
		return singleStep("Before the member starts again, check that the script, command or file that starts it no longer has that setting.")
	}
	return in.removeSettingsSteps(in.Forced.Setting)
}

func (in *inspection) removeSettingsSteps(settings ...host.Setting) []display.Step {
	text := "Before the member starts again, remove " + listOfSettings(settings) + "."
	if reload := in.Site.Reload(); len(reload) > 0 && slices.ContainsFunc(settings, func(s host.Setting) bool { return s.Form != host.Key }) {
		return singleStep(text+" No restart is needed. Just run:", reload...)
	}
	return singleStep(text)
}

func listOfSettings(settings []host.Setting) string {
	return display.List(lists.Map(settings, host.Setting.String))
}

// describeReset returns the severity and text of the ClusterResetSet finding. It mirrors start in k3s's
// pkg/cluster/managed.go, which resets the cluster instead of starting it.
func (in *inspection) describeReset() (cluster.Severity, string) {
	does := "removes all other members and exits, or refuses to start if it has just done so"
	switch {
	case len(in.Resets) > 1:
		does = "replaces the data with that backup, removes all other members, and exits"
	case in.Resets[0].Name == host.ClusterResetPath:
		does = "refuses to start"
	}

	text := " still has " + listOfSettings(in.Resets) + ", with which " + in.Site.Title() + " " + does + "."
	if in.isRunning() {
		return cluster.Warning, text
	}
	return cluster.Critical, text
}

// hasRootCertificate reports whether the member uses the temporary certificate from "The root password is
// lost" in docs/tasks.md.
func (in *inspection) hasRootCertificate() bool {
	trusted, own := in.Files["trusted-ca-file"].Certificates, in.Files["cert-file"].Certificates
	return len(trusted) == 1 && len(own) == 1 && own[0].Equal(trusted[0]) &&
		own[0].Subject.CommonName == "root" && own[0].NotAfter.Sub(own[0].NotBefore) <= 24*time.Hour
}

// stopBeforeRemovingFlag adds a step that stops the member before --force-new-cluster is removed, if etcd
// refused the forced start. Only that flag prevents the member from running with its incomplete WAL, so it
// must not restart automatically once the flag is gone.
func (in *inspection) stopBeforeRemovingFlag(leftovers, logged []Finding) []Finding {
	refused := slices.ContainsFunc(logged, func(f Finding) bool { return f.ID == ForcedStartRefused && f.Member == in.label && !f.hasEnded() })
	for i, f := range leftovers {
		if refused && f.ID == ForceNewClusterSet && !in.Foreign {
			leftovers[i].fixSteps = append(singleStep("Keep the member from restarting automatically:", in.Site.Stop()...), f.fixSteps...)
		}
	}
	return leftovers
}
