package check_test

import (
	"crypto/x509"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

var leftoverCases = hostCases{
	check.ForceNewClusterSet: {
		{name: "one of three", given: all(forced(host.KeptInFile), running), finds: critical, says: "(etcd.env:1)"},
		{name: "set after its start", given: all(running, forced(host.KeptInFile)), finds: critical, says: "daemon-reload"},
		{name: "alone", given: all(forced(host.KeptInFile), running, answers(Healthy)), finds: warning, says: "is the only member"},
		{name: "stopped", given: forced(host.KeptByManager), finds: critical, says: "unset-environment ETCD_FORCE_NEW_CLUSTER"},
		{name: "started by hand", given: all(forced(host.KeeperUnknown), running), finds: cluster.SeverityUnknown},
		{
			name: "the container behind our endpoint", finds: critical, says: "recreate the container",
			given: all(forced(host.KeptInContainer), running, notChosen, func(s *scene) { s.OwnNetwork = true }),
		},
		{name: "only the process has it", given: all(variables("ETCD_FORCE_NEW_CLUSTER=true"), running, variables())},
	},
	check.ClusterResetSet: {
		{name: "stopped", given: resets(host.ClusterReset), finds: critical, says: "removes all other members"},
		{
			name: "with a backup", given: all(running, resets(host.ClusterReset, host.ClusterResetPath)), finds: warning,
			says: "replaces the data",
		},
		{name: "only the backup", given: resets(host.ClusterResetPath), finds: critical, says: "refuses to start"},
		{name: "neither", given: running},
	},
	check.ManifestParked: {
		{
			name: "the API server", finds: warning, says: "mv -n /parked/api.yaml /manifests",
			given: all(running, func(s *scene) { s.Parked, s.Site.Manifest = []string{"/parked/api.yaml"}, "/manifests/etcd.yaml" }),
		},
		{name: "none", given: running},
	},
	check.RootCertificateSet: {
		{name: "for a day", given: all(trustsItself("root", 1), running), finds: warning, says: "delete that certificate's key"},
		{name: "for a year", given: all(trustsItself("root", 365), running)},
		{name: "of the member", given: all(trustsItself("m1", 1), running)},
	},
	check.ClusterNotChosen: {
		{name: "a container", given: all(running, inContainer, defaultSilent), finds: cluster.SeverityUnknown, says: "--endpoints="},
		{name: "a container at the default endpoint", given: all(running, inContainer)},
		{name: "a unit at another address", given: all(running, defaultSilent)},
		{name: "an enabled unit", given: besideStopped(all()), finds: cluster.SeverityUnknown, says: "status other", also: otherMember},
		{
			name: "an enabled unit, beside a mere risk", given: all(besideStopped(all()), trustsItself("root", 1)),
			finds: cluster.SeverityUnknown, says: "status other", also: "warning root_certificate_set, " + otherMember,
		},
		{name: "a disabled unit", given: besideStopped(func(s *scene) { s.Wanted = false }), also: otherMember},
		{name: "a unit whose process is hidden", given: besideStopped(func(s *scene) { s.Active = true }), also: otherMember},
		{name: "a unit with the same data", given: besideStopped(func(s *scene) { s.Data.OnHost = "/var/lib/etcd" }), also: otherMember},
		{
			name: "a package beside Kubernetes", also: otherMember,
			given: all(besideStopped(all()), func(s *scene) { s.Site.Manifest = "etcd.yaml" }),
		},
	},
}

const otherMember = "info other_member_here"

func inContainer(s *scene)   { s.InContainer, s.Definition = true, "" }
func defaultSilent(s *scene) { s.here.DefaultSilent = true }

// besideStopped runs the cluster beside an enabled unit of another one, which the change is about.
func besideStopped(change hostChange) hostChange {
	return all(running, func(s *scene) {
		other := &scene{Member: &host.Member{Definition: "other.service", Wanted: true, Site: s.Site}}
		other.Site.Unit = "other"
		all(flags("--name=other"), change)(other)
		s.here.Others = append(s.here.Others, other.Member)
	})
}

func forced(keeper host.Keeper) hostChange {
	return all(variables("ETCD_FORCE_NEW_CLUSTER=true"), func(s *scene) {
		s.Forced = &host.Leftover{Setting: s.Settings.Get(host.ForceNewCluster), Keeper: keeper}
	})
}

func resets(names ...string) hostChange {
	return func(s *scene) {
		for _, name := range names {
			s.Resets = append(s.Resets, host.Setting{Name: name, Written: name})
		}
	}
}

func trustsItself(name string, days int) hostChange {
	return func(s *scene) {
		certificate("cert-file", ourCA, func(c *x509.Certificate) {
			c.Subject.CommonName, c.NotAfter = name, c.NotBefore.Add(time.Duration(days)*24*time.Hour)
		})(s)
		file("trusted-ca-file", func(f *host.File) { f.Certificates = s.Files["cert-file"].Certificates })(s)
	}
}

func TestPlanRemovesForceNewClusterFirst(t *testing.T) {
	faults, _ := check.SplitFaultsAndRemarks(newScene(t, all(othersGoOn, forced(host.KeptInFile))).findings())
	if plan := check.Plan(faults); !strings.Contains(plan[0].Text, "remove ETCD_FORCE_NEW_CLUSTER") {
		t.Errorf("the plan is %v", plan)
	}
}
