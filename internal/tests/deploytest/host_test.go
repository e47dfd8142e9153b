package deploytest

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const diagnoseHere = "etcd-monitor diagnose --duration=2s 2>&1 || true"

var stepCommand = regexp.MustCompile(`(?m)^    ((?:systemctl|chown|chmod|mv) .*)$`)

// nextSteps returns the commands of a report that change something, if it has all of these texts.
func nextSteps(t *testing.T, report string, texts ...string) (script string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(report, text) {
			t.Fatalf("the report lacks %q:\n%s", text, report)
		}
	}

	for _, match := range stepCommand.FindAllStringSubmatch(report, -1) {
		script += match[1] + "\n"
	}
	return script
}

// TestDiagnoseAdviceRepairsBrokenDebianEtcd breaks Debian's etcd package in several ways under a real systemd, and follows the steps
// that diagnose prints.
func TestDiagnoseAdviceRepairsBrokenDebianEtcd(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	root := t.TempDir()
	etcdtest.OK(t, os.MkdirAll(root+"/usr/local/bin", 0o755))
	download := suite.Command(t, "sh", "-ec", "apt-get download etcd-server && mv etcd-server_*.deb etcd.deb")
	download.Dir = root + "/usr/local"
	if out, err := download.CombinedOutput(); err != nil {
		t.Skipf("*** NOT TESTED: Debian's package of etcd cannot be downloaded: %v: %s ***", err, out)
	}
	monitor, err := binary()
	etcdtest.OK(t, err)
	etcdtest.OK(t, os.WriteFile(root+"/usr/local/bin/etcd-monitor", read(t, monitor), 0o755))
	etcdtest.OK(t, buildtest.Compile(t.Context(), "go.etcd.io/etcd/etcdutl/v3", root+"/usr/local/bin/etcdutl"))

	s := server{t: t, run: boot(t, root, "dpkg")}
	running := func(texts ...string) {
		t.Helper()
		etcdtest.Eventually(t, startLimit, "etcd serves", func() bool { return s.sh("systemctl is-active etcd || true") == "active\n" })
		nextSteps(t, s.sh(diagnoseHere), append(texts, "Debian's package")...)
	}
	healthy := func() { running("There is a quorum") }
	s.sh("dpkg --force-depends --install /usr/local/etcd.deb && systemctl enable --now etcd")
	healthy()

	s.sh("echo ETCD_QUOTA_BACKEND_BYTES=8GB >>/etc/default/etcd")
	running("is degraded", "will fail at its next start")
	s.sh("! systemctl restart etcd")
	steps := nextSteps(t, s.sh(diagnoseHere), "cannot start: ETCD_QUOTA_BACKEND_BYTES (/etc/default/etcd:", "invalid value", "Its unit is failed")
	s.sh("sed -i /8GB/d /etc/default/etcd\n" + steps)
	healthy()

	s.sh("systemctl stop etcd && chown -R root /var/lib/etcd/default && ! systemctl start etcd")
	s.sh(nextSteps(t, s.sh(diagnoseHere), "is not permitted to use its data in /var/lib/etcd/default"))
	healthy()

	// The restore has the unit and the data directory of the package.
	s.sh("cd /srv; etcd-monitor ctl --local put key before; etcd-monitor ctl --local snapshot save backup.db; etcd-monitor ctl --local put key after")
	s.sh("cd /srv; etcd-monitor ctl --local snapshot restore backup.db >steps; sh -e steps")
	healthy()
	s.sh("etcd-monitor ctl --local get key | grep before")
}

// diagnoses spoils the static pod of a real kubelet, and takes the steps that diagnose prints.
func (k *controlPlane) diagnoses(t *testing.T) {
	const manifest = "/etc/kubernetes/manifests/etcd.yaml"
	monitor, err := binary()
	etcdtest.OK(t, err)
	there := func(script string) string {
		t.Helper()
		command := slices.Concat(k.enter, []string{"bash", "-euc", script})
		out, err := suite.Command(t, command[0], command[1:]...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v: %s", script, err, out)
		}
		return string(out)
	}
	await := func(texts ...string) (report string) {
		t.Helper()
		defer func() {
			if t.Failed() {
				t.Log(report)
			}
		}()
		etcdtest.Eventually(t, 3*startLimit, "diagnose says "+texts[0], func() bool {
			report = there(strings.Replace(diagnoseHere, "etcd-monitor", monitor, 1))
			return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(report, text) })
		})
		return report
	}

	healthy := []string{"There is a quorum", "Found cp-1 (kubeadm, " + manifest + ")"}
	if report := await(healthy...); regexp.MustCompile(`will fail at|settings_changed|setting_ignored|other_member_here`).MatchString(report) {
		t.Errorf("a false alarm:\n%s", report)
	}

	// The edits go through a file elsewhere, which the kubelet does not take for a manifest.
	edit := func(expression string) {
		there("sed '" + expression + "' /srv/etcd.yaml >/srv/edited; cp /srv/edited " + manifest)
	}
	there("cp " + manifest + " /srv/etcd.yaml; cp /etc/kubernetes/pki/etcd/server.key /srv")
	edit(`s/^    - etcd$/&\n    - --quota-backend-byte=1/`)
	await("has no flag --quota-backend-byte ("+manifest+":", "flag provided but not defined", "is not running")
	edit(`s,--key-file=.*,--key-file=/srv/server.key,`)
	await("/srv/server.key, its --key-file", "outside the pod's volumes", "is not running")
	edit("")
	await(healthy...)

	there("cp " + manifest + " " + manifest + ".bak")
	await("second_manifest", "mv "+manifest+".bak /root")
	there("rm " + manifest + ".bak /srv/etcd.yaml")
	await(healthy...)
}
