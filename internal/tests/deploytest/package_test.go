package deploytest

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// packaged are the files that both packages must have.
var packaged = []string{
	"/usr/bin/etcd-monitor", "/etc/etcd-monitor/etcd-monitor.yml", "/usr/share/man/man1/etcd-monitor.1.gz",
	"/usr/lib/systemd/system/etcd-monitor.service", "/usr/lib/systemd/system/etcd-backup.service", "/usr/lib/systemd/system/etcd-backup.timer",
	"/usr/lib/systemd/system/etcd-monitor-defrag.service", "/usr/lib/systemd/system/etcd-monitor-defrag.timer",
	"/usr/share/bash-completion/completions/etcd-monitor", "/_etcd-monitor", "/usr/share/doc/etcd-monitor/LICENSE",
	"/usr/share/doc/etcd-monitor/licenses/go.LICENSE.txt", "/usr/share/doc/etcd-monitor/licenses/go.etcd.io/etcd/client/v3/LICENSE",
}

// These match the packages for this machine. Each format has its own names for some architectures.
var (
	debPattern = "*_" + strings.ReplaceAll(runtime.GOARCH, "ppc64le", "ppc64el") + ".deb"
	rpmPattern = "*." + strings.NewReplacer("amd64", "x86_64", "arm64", "aarch64").Replace(runtime.GOARCH) + ".rpm"
)

// server is a machine with systemd and an etcd, which has the deb in /srv.
type server struct {
	t   *testing.T
	run func(command ...string) string
}

func startServer(t *testing.T, files map[string]string) server {
	t.Helper()
	root := t.TempDir()
	files["srv/etcd-monitor.deb"], files["usr/local/bin/etcd"] = released(t, debPattern), etcdtest.Binary(t, "3.6")
	for to, from := range files {
		etcdtest.OK(t, os.MkdirAll(filepath.Dir(filepath.Join(root, to)), 0o755))
		etcdtest.OK(t, os.WriteFile(filepath.Join(root, to), read(t, from), 0o755))
	}

	s := server{t: t, run: boot(t, root, "dpkg")}
	s.sh("systemd-run --unit=etcd --service-type=notify etcd --data-dir=/var/lib/etcd")
	return s
}

func (s server) sh(line string) string {
	s.t.Helper()
	return s.run("sh", "-ec", line)
}

// seesQuorum waits until the running process has found the cluster of that name.
func (s server) seesQuorum(cluster string) {
	s.t.Helper()
	etcdtest.Eventually(s.t, startLimit, "the exporter sees a quorum of "+cluster, func() bool {
		log := s.sh(`journalctl _PID="$(systemctl show --property=MainPID --value etcd-monitor)"`)
		return strings.Contains(log, "cluster="+cluster) && strings.Contains(log, "quorum=true")
	})
}

// TestReleaseDebInstallsUpgradesAndUninstalls installs the package, upgrades it over a changed configuration, and removes it.
func TestReleaseDebInstallsUpgradesAndUninstalls(t *testing.T) {
	s := startServer(t, map[string]string{})
	content := s.sh("dpkg-deb --contents /srv/etcd-monitor.deb")
	for _, file := range packaged {
		if !strings.Contains(content, file+"\n") {
			t.Errorf("the deb lacks %s", file)
		}
	}

	s.sh("dpkg --install /srv/etcd-monitor.deb && ! systemctl is-active etcd-monitor")
	s.sh("etcd-monitor check config /etc/etcd-monitor/etcd-monitor.yml && systemctl enable --now etcd-monitor etcd-backup.timer")
	s.seesQuorum("default")
	s.sh(`test "$(stat -c %U /var/lib/etcd-monitor/history.db)" = etcd-monitor`)
	s.sh("systemctl start etcd-backup && ls /var/lib/etcd-backup/*.db")
	s.sh("mkdir /var/lib/etcd-backup/other && echo DESTINATION=/var/lib/etcd-backup/other/ >/etc/default/etcd-backup")
	s.sh("systemctl start etcd-backup && ls /var/lib/etcd-backup/other/*.db")
	s.sh("! systemctl is-enabled etcd-monitor-defrag.timer && systemctl enable --now etcd-monitor-defrag.timer && systemctl start etcd-monitor-defrag")

	// The next version is the same package with a higher number. Only its restart can bring the new name.
	s.sh(`sed -i 's/^etcd:/&\n  name: changed/' /etc/etcd-monitor/etcd-monitor.yml`)
	s.sh(`cd /srv && dpkg-deb --raw-extract etcd-monitor.deb next && sed -i 's/^Version: .*/&+1/' next/DEBIAN/control && dpkg-deb -Znone --build next`)
	s.sh("dpkg --install /srv/next.deb </dev/null && systemctl is-enabled etcd-monitor etcd-backup.timer")
	s.seesQuorum("changed")

	s.sh("dpkg --remove etcd-monitor && test ! -e /usr/bin/etcd-monitor && grep changed /etc/etcd-monitor/etcd-monitor.yml")
	s.sh("! systemctl is-active etcd-monitor etcd-backup.timer etcd-monitor-defrag.timer && test ! -L /etc/systemd/system/multi-user.target.wants/etcd-monitor.service")
	s.sh("dpkg --purge etcd-monitor && test -s /var/lib/etcd-monitor/history.db && ls /var/lib/etcd-backup/*.db")
}

func TestReleaseDebRestartsOnlyWithAcceptedConfiguration(t *testing.T) {
	s := startServer(t, map[string]string{})
	s.sh("dpkg --install /srv/etcd-monitor.deb && systemctl enable --now etcd-monitor etcd-backup.timer && cp -p /etc/etcd-monitor/etcd-monitor.yml /srv/good.yml")
	const dropIn = "/etc/systemd/system/etcd-monitor.service.d/override.conf"
	s.seesQuorum("default")

	for _, c := range []struct{ change, rejected string }{
		{change: "echo 'removed_key: 1' >>/etc/etcd-monitor/etcd-monitor.yml", rejected: "removed_key"},
		{change: "echo 'removed_key: 1' >>/etc/etcd-monitor/etcd-monitor.yml", rejected: "BACKUPS"},
		{change: `printf '[Service]\nExecStart=\nExecStart=/usr/bin/env etcd-monitor $ARGS\n' >` + dropIn, rejected: "cannot be checked"},
		{change: `printf '[Service]\nWorkingDirectory=/srv\nEnvironment=ARGS=--config.file=good.yml\n' >` + dropIn},
		{change: "echo 'ARGS=--endpoints=127.0.0.1:2379 --removed-flag' >/etc/default/etcd-monitor", rejected: "--removed-flag"},
		{change: `printf '[Service]\nExecStart=\nExecStart=/usr/bin/etcd-monitor $ARGS --removed-flag\n' >` + dropIn, rejected: "--removed-flag"},
		{change: `printf '[Service]\nEnvironment="A=b c" ETCD_MONITOR_LOG_LEVEL=loud\n' >` + dropIn, rejected: "loud"},
		{change: `echo "ARGS=serve --endpoints=127.0.0.1:2379" >/etc/default/etcd-monitor`},
		{change: `printf '[Service]\nLoadCredential=c.yml:/srv/good.yml\nExecStart=\nExecStart=/usr/bin/etcd-monitor --config.file=%%d/c.yml\n' >` + dropIn +
			" && systemctl daemon-reload && systemctl restart etcd-monitor"},
		{change: "echo 'ARGS=' >/etc/default/etcd-monitor"},
	} {
		t.Log(c.change)
		s.sh("mkdir -p $(dirname " + dropIn + ") && " + c.change)
		s.seesQuorum("default")
		before := s.sh("systemctl show --property=MainPID etcd-monitor")
		out := s.sh("dpkg --install --force-confold /srv/etcd-monitor.deb </dev/null 2>&1")

		restarted := s.sh("systemctl show --property=MainPID etcd-monitor") != before
		s.seesQuorum("default")
		if restarted != (c.rejected == "") || !strings.Contains(out, c.rejected) || strings.Contains(out, "KEEPS RUNNING") == restarted {
			t.Errorf("after %s, restarted: %v\n%s", c.change, restarted, out)
		}
		s.sh("rm -f /etc/default/etcd-monitor " + dropIn + " && cat /srv/good.yml >/etc/etcd-monitor/etcd-monitor.yml && systemctl reset-failed")
	}
}

// TestReleaseDebUpgradesFromPreviousRelease: the configuration, the enabled units and the history of the last release stay in use.
func TestReleaseDebUpgradesFromPreviousRelease(t *testing.T) {
	previous := os.Getenv("ETCD_MONITOR_PREVIOUS_DEB")
	if previous == "" {
		t.Skip("*** NOT TESTED: the upgrade, because ETCD_MONITOR_PREVIOUS_DEB does not name the package of the last release ***")
	}

	s := startServer(t, map[string]string{"srv/previous.deb": previous})
	s.sh(`dpkg --install /srv/previous.deb && sed -i 's/^etcd:/&\n  name: earlier/' /etc/etcd-monitor/etcd-monitor.yml`)
	s.sh("systemctl enable --now etcd-monitor etcd-backup.timer")
	s.seesQuorum("earlier")

	// Warnings about the test's own environment variables would be taken for rows.
	const export = "env -i /usr/bin/etcd-monitor export --config.file=/etc/etcd-monitor/etcd-monitor.yml"
	var before string
	etcdtest.Eventually(t, startLimit, "the last release stores history", func() bool {
		before = s.sh(export)
		return strings.Contains(before, `"earlier"`)
	})
	if strings.Contains(s.sh("etcd-monitor --version 2>&1"), "version "+ourVersion(t)+" ") {
		t.Fatalf("%s has this version", previous)
	}

	// Without input, dpkg fails if it has to ask about the configuration.
	s.sh("dpkg --install /srv/etcd-monitor.deb </dev/null && systemctl is-enabled etcd-monitor etcd-backup.timer")
	s.sh(`"/proc/$(systemctl show --property=MainPID --value etcd-monitor)/exe" --version 2>&1 | grep 'version ` + ourVersion(t) + ` '`)
	s.seesQuorum("earlier")

	var after string
	etcdtest.Eventually(t, startLimit, "this version adds to the history", func() bool {
		after = s.sh(export)
		return strings.Count(after, "\n") > strings.Count(before, "\n")
	})
	_, rows, _ := strings.Cut(before, "\n") // The first line describes the export.
	for row := range strings.Lines(rows) {
		if !strings.Contains(after, row) {
			t.Errorf("the history has lost %s", row)
		}
	}
}

// The package takes over the flags and the history of a unit that was copied by hand, and whose user was a dynamic one.
func TestReleaseDebTakesOverManualInstallation(t *testing.T) {
	released(t, debPattern)
	program, err := binary()
	etcdtest.OK(t, err)
	s := startServer(t, map[string]string{"usr/local/bin/etcd-monitor": program, "etc/systemd/system/etcd-monitor.service": "systemd/etcd-monitor.service"})
	s.sh(`echo 'ARGS="--endpoints=127.0.0.1:2379 --storage.path=/var/lib/etcd-monitor/old.db"' >/etc/default/etcd-monitor && systemctl enable --now etcd-monitor`)
	s.seesQuorum("default")
	history := s.sh("stat -c %i /var/lib/etcd-monitor/old.db")

	if out := s.sh("dpkg --install /srv/etcd-monitor.deb"); !strings.Contains(out, "/etc/systemd/system/etcd-monitor.service is used instead") {
		t.Errorf("no warning of the old unit: %s", out)
	}
	s.sh("mv /usr/local/bin/etcd-monitor /etc/systemd/system/etcd-monitor.service /srv && systemctl daemon-reload && systemctl reenable etcd-monitor && systemctl restart etcd-monitor")
	s.seesQuorum("default")

	s.sh(`grep '^etcd-monitor:' /etc/passwd && test "$(stat -c %U /var/lib/etcd-monitor/old.db)" = etcd-monitor`)
	if now := s.sh("stat -c %i /var/lib/etcd-monitor/old.db"); now != history {
		t.Errorf("the history is another file: inode %s, then %s", history, now)
	}

	// The way back to the manual installation.
	s.sh("dpkg --remove etcd-monitor && cp /srv/etcd-monitor /usr/local/bin && cp /srv/etcd-monitor.service /etc/systemd/system")
	s.sh("systemctl daemon-reload && systemctl enable --now etcd-monitor")
	s.seesQuorum("default")
	s.sh(`ls -l "/proc/$(systemctl show --property=MainPID --value etcd-monitor)/exe" | grep /usr/local/bin/`)
	if now := s.sh("stat -c %i /var/lib/etcd-monitor/old.db"); now != history {
		t.Errorf("after going back, the history is another file: inode %s, then %s", history, now)
	}
}

// Whatever an administrator has done to the units, the package can be upgraded and removed.
func TestReleaseDebToleratesModifiedSystemdUnits(t *testing.T) {
	s := startServer(t, map[string]string{})
	for _, change := range []string{
		"systemctl mask --now etcd-monitor etcd-backup.timer",
		"systemctl mask etcd-monitor",
		"systemctl mask --now etcd-backup.timer",
		"systemctl stop etcd-backup.timer && rm /usr/lib/systemd/system/etcd-backup.timer",
		`mkdir /run/systemd/system/etcd-monitor.service.d && printf '[Service]\nExecStartPre=/bin/false\n' >/run/systemd/system/etcd-monitor.service.d/broken.conf`,
	} {
		for _, action := range []string{"dpkg --install /srv/etcd-monitor.deb && dpkg --purge etcd-monitor", "dpkg --purge etcd-monitor"} {
			s.sh("dpkg --install /srv/etcd-monitor.deb && systemctl enable --now etcd-monitor etcd-backup.timer")
			s.sh(change + " && " + action + " && ! systemctl is-active etcd-monitor etcd-backup.timer")
			s.sh("rm -rf /run/systemd/system/etcd-monitor.service.d && systemctl unmask etcd-monitor etcd-backup.timer && systemctl reset-failed")
		}
	}
}

// A manual installation has its configuration where the package has its own. This is the command of docs/installation.md.
func TestReleaseDebKeepsExistingConfigFile(t *testing.T) {
	s := startServer(t, map[string]string{})
	s.sh(`mkdir /etc/etcd-monitor && echo 'etcd: {name: earlier, endpoints: ["127.0.0.1:2379"]}' >/etc/etcd-monitor/etcd-monitor.yml`)
	s.sh("dpkg --install --force-confold /srv/etcd-monitor.deb </dev/null && systemctl enable --now etcd-monitor")
	s.seesQuorum("earlier")
}

// The restrictions of the unit leave it what an object store needs: the access keys, the network and temporary files.
func TestReleaseDebSavesBackupsToS3(t *testing.T) {
	released(t, debPattern)
	s := startServer(t, map[string]string{"usr/local/bin/versitygw": buildtest.Tool(t, "versitygw")})
	s.sh("mkdir -p /srv/store/bucket /srv/meta && systemd-run versitygw --access=KEY_ID --secret=SECRET --port=127.0.0.1:9000 posix --sidecar=/srv/meta /srv/store")
	etcdtest.Eventually(t, startLimit, "the store listens", func() bool { return s.sh("ss -Hltn sport = :9000") != "" })

	s.sh("dpkg --install /srv/etcd-monitor.deb")
	s.sh(`printf '[default]\naws_access_key_id = KEY_ID\naws_secret_access_key = SECRET\n' >/srv/keys && install -m 0640 -g etcd-monitor /srv/keys /etc/etcd-monitor/`)
	s.sh(`echo 'backup: {directory: "s3://bucket/etcd", s3: {endpoint: "http://127.0.0.1:9000", credentials_file: /etc/etcd-monitor/keys}}' >>/etc/etcd-monitor/etcd-monitor.yml`)
	s.sh("echo DESTINATION=s3://bucket/etcd/ >/etc/default/etcd-backup")

	s.sh("systemctl start etcd-backup || { journalctl --unit=etcd-backup; false; }")
	s.sh("etcd-monitor ctl snapshot status /srv/store/bucket/etcd/*.db")
}

// rpm calls the scripts with other arguments and in another order than dpkg. The database of a
// machine with dpkg has no package that could meet a dependency.
func TestReleaseRPMInstallsReinstallsAndUninstalls(t *testing.T) {
	s := startServer(t, map[string]string{"srv/etcd-monitor.rpm": releasedRPM(t)})
	s.sh("rpm --upgrade --nodeps /srv/etcd-monitor.rpm && ! systemctl is-active etcd-monitor")
	s.sh("systemctl enable --now etcd-monitor")
	s.seesQuorum("default")

	s.sh(`sed -i 's/^etcd:/&\n  name: changed/' /etc/etcd-monitor/etcd-monitor.yml`)
	s.sh("rpm --reinstall --nodeps /srv/etcd-monitor.rpm && systemctl is-enabled etcd-monitor")
	s.seesQuorum("changed")

	s.sh("rpm --erase etcd-monitor && test ! -e /usr/bin/etcd-monitor && ! systemctl is-active etcd-monitor")
	s.sh("test -s /var/lib/etcd-monitor/history.db && grep changed /etc/etcd-monitor/etcd-monitor.yml.rpmsave")
}

// releasedRPM returns the package, and skips the test if this machine cannot read it.
func releasedRPM(t *testing.T) string {
	t.Helper()
	file := released(t, rpmPattern)
	if _, err := exec.LookPath("rpm"); err != nil {
		t.Skipf("*** NOT TESTED: %v ***", err)
	}
	return file
}

func TestReleaseRPMContainsFilesAndScripts(t *testing.T) {
	file := releasedRPM(t)
	query := func(flags ...string) string {
		return runIn(t, ".", nil, append([]string{"rpm", "--query", "--package", file}, flags...)...)
	}
	content := query("--list")
	for _, file := range packaged {
		if !strings.Contains(content, file+"\n") {
			t.Errorf("the rpm lacks %s", file)
		}
	}

	// The flags c and n stand for a configuration file that an upgrade does not replace.
	attributes := query("--queryformat", `[%{FILENAMES} %{FILEMODES:perms} %{FILEGROUPNAME} %{FILEFLAGS:fflags}\n]`)
	for _, want := range []string{"/etc/etcd-monitor/etcd-monitor.yml -rw-r----- etcd-monitor cn\n", "/usr/bin/etcd-monitor -rwxr-xr-x root \n"} {
		if !strings.Contains(attributes, want) {
			t.Errorf("no %q among the files of the rpm", want)
		}
	}
	if scripts := query("--scripts"); !strings.Contains(scripts, "useradd --system") || !strings.Contains(scripts, "try-restart") {
		t.Errorf("the scripts: %s", scripts)
	}
}
