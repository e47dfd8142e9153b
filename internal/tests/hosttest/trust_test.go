package hosttest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const asBob = "setpriv --reuid=bob --regid=bob --clear-groups "

// background starts a command, and waits until something listens at a port.
func (m *member) background(command, port string) {
	m.t.Helper()
	m.Run(command + " >>/run/background.log 2>&1 &")
	etcdtest.Eventually(m.t, time.Minute, "it listens", func() bool { return strings.Contains(m.Run("ss -ltn"), ":"+port+" ") })
}

// launch starts an etcd of one member, and waits until it serves.
func (m *member) launch(command, port string) {
	m.t.Helper()
	m.background(command, port)
	etcdtest.Eventually(m.t, time.Minute, "it serves", func() bool { return strings.Contains(m.Read("/run/background.log"), "serving client traffic") })
}

// expect runs a command, and checks its exit code, and what it says and, after !, does not say.
func (m *member) expect(command string, code int, texts ...string) string {
	m.t.Helper()
	out, got := m.Try(command)
	if got != code {
		m.t.Errorf("%s: exit code %d, want %d:\n%s", command, got, code, out)
	}
	for _, text := range texts {
		if text, never := strings.CutPrefix(text, "!"); strings.Contains(out, text) == never {
			m.t.Errorf("%s: has %q is %v:\n%s", command, text, never, out)
		}
	}
	return out
}

const (
	diagnose = "etcd-monitor diagnose --duration=2s"
	// ofBob are the flags of an etcd that needs nothing of root.
	ofBob = " --name=bobs --data-dir=/run/bob/data --listen-peer-urls=http://127.0.0.1:3380 "
)

// withBob returns a machine without a member, on which the user bob has a directory.
func withBob(t *testing.T) *member {
	m := usual(t, staticPod)
	m.Run("rm " + manifest + "; install -d -o bob /run/bob")
	return m
}

func TestUntrustedUserCannotExposeRootFiles(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := withBob(t)
	m.Write("/run/private/secret.yml", "name: the-secret\nlisten-client-urls: http://127.0.0.1:3379\n")

	// A copy of sh has the name, and takes any arguments.
	m.Run("cp /bin/sh /run/bob/etcd; echo 'sleep 1000' >/run/bob/--config-file=x; ln -s /run/private/secret.yml /run/bob/link")
	for _, file := range []string{"/run/private/secret.yml", "/run/bob/link", "/proc/1/root/run/private/secret.yml"} {
		m.Run(asBob + "/run/bob/etcd -c 'sleep 1000; :' --config-file=" + file + " >/dev/null 2>&1 &")
	}
	etcdtest.Eventually(t, time.Minute, "they run", func() bool { out, _ := m.Try("pgrep -cx etcd"); return out == "3\n" })

	m.expect(diagnose, 4, "of the user bob", "!the-secret", "!3379")

	// Anybody can put a file into /tmp, where people also park manifests.
	m.Run("mount -t tmpfs none /tmp")
	m.Write("/tmp/etcd.yaml", kubeadmManifest(t))
	m.expect("chown bob /tmp/etcd.yaml; "+diagnose, 4, "is not trusted", "!Found")
}

func TestUntrustedUserCannotUseRootCertificates(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := withBob(t)

	// Its member has a certificate beside those of root, and accepts only these.
	other, err := etcdtest.NewCA(t.TempDir(), "other")
	etcdtest.OK(t, err)
	m.issue(other, "bob", etcdtest.Cert{Hosts: []string{"127.0.0.1"}})
	m.launch(asBob+"etcd"+ofBob+"--listen-client-urls=https://127.0.0.1:3379 --advertise-client-urls=https://127.0.0.1:3379 "+
		"--client-cert-auth --trusted-ca-file="+pki+"ca.crt --cert-file="+pki+"bob.crt --key-file="+pki+"bob.key", "3379")
	m.expect(diagnose, 5, "no_accepted_certificate", "!healthcheck", "!/proc/self")

	m.Run("chmod a+r " + pki + "healthcheck-client.key")
	m.expect(diagnose, 0, "bobs (process", "!/proc/self", "!ctl --local")
	m.expect("etcd-monitor ctl --local put a b", 1, "no systemd unit or manifest was found")
}

func TestUntrustedUserCannotRedirectToOtherHost(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := withBob(t)

	// Whatever is sent to the other host arrives at a listener of this machine, which counts it.
	m.Run("ip route add local 198.51.100.0/24 dev lo")
	m.background("etcd-monitor --endpoints=127.0.0.1:1 --web.listen-address=198.51.100.1:4000", "4000")
	m.launch(asBob+"etcd --name='$(reboot)' --data-dir=/run/bob/data --listen-peer-urls=http://127.0.0.1:3380 --listen-client-urls=http://127.0.0.1:3379 "+
		"--advertise-client-urls=http://198.51.100.1:4000 --initial-advertise-peer-urls=https://198.51.100.1:4000 --log-outputs='/run/bob/run curl,stderr'", "3379")
	m.Run("rm '/run/bob/run curl'; mkdir -m 555 '/run/bob/run curl'")

	// It does not get the login of root either.
	out := m.expect("ETCDCTL_USER=root:the-secret "+diagnose, 0, "using http://127.0.0.1:3379", "!run curl", "!authentication is off",
		"Your credentials and certificates were not used")
	if connections := m.Run("ss -Htan dst 198.51.100.1"); connections != "" {
		t.Errorf("it has connected to the other host:\n%s\n%s", connections, out)
	}
}

func TestConfigWritableByOthersIsNotTrusted(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, variables)
	m.set("data-dir", "/run/private")
	m.write()

	for spoil, undo := range map[string]string{
		"chown bob /etc/etcd.env": "chown root /etc/etcd.env", "chmod o+w " + unitFile: "chmod o-w " + unitFile,
		"mv /etc/etcd.env /run/env; ln -s /run/env /etc/etcd.env; chown -h bob /etc/etcd.env": "mv /run/env /etc/etcd.env",
	} {
		m.Run(spoil)
		m.expect(diagnose, 4, "is not trusted", "No member was found", "!/run/private")
		m.Run(undo)
	}
	m.expect(diagnose, 4, "Found node-a", "none of them are etcd", "!chown")
}

// TestConfigOwnerCannotExposeRootFiles points the settings, which a system user can write, at files that only
// root may read.
func TestConfigOwnerCannotExposeRootFiles(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for author, c := range map[string]struct {
		layout layout
		file   string
	}{"etcd": {variables, "/etc/etcd.env"}, "kube": {staticPod, manifest}} {
		t.Run(author, func(t *testing.T) {
			t.Parallel()
			m := usual(t, c.layout)
			m.comesUp()
			m.stop()

			// The pod mounts this directory, too.
			const private = pki + "private"
			m.Run("chown -R " + author + " " + pki + " " + dataDir + " " + c.file + "; mkdir -m 700 " + private +
				"; cp -r " + dataDir + " " + private + "/data; cp /run/private/pki/* " + private + "; rm -f " + Journal + " " + podLogs + "/*")
			m.Write(private+"/secret.yml", "name: the-secret\n")
			m.Write(private+"/secret.log", `{"level":"fatal","ts":"2026-01-01T00:00:00Z","msg":"the-secret"}`+"\n")
			m.Run("rm " + pki + "healthcheck-client.*")

			good := slices.Clone(m.settings)
			for _, named := range [][]setting{
				{{"config-file", private + "/secret.yml"}},
				{{"log-outputs", private + "/secret.log"}},
				{{"data-dir", private + "/data"}},
				{{"wal-dir", private + "/data/member/wal"}},
				{{"cert-file", private + "/server.crt"}, {"key-file", private + "/server.key"}},
			} {
				m.settings = slices.Clone(good)
				for _, s := range named {
					m.set(s.name, s.value)
				}
				m.write()
				m.expectNothingOf(private, "the user "+author+" controls this path")
			}
		})
	}
}

// expectNothingOf requires that diagnose reads no file in a directory, and prints no command for one.
func (m *member) expectNothingOf(dir string, texts ...string) {
	m.t.Helper()
	m.Run("echo read >" + dir + "/control; find " + dir + " -type f -exec touch -a -d 2001-01-01 {} +; cat " + dir + "/control")
	m.expect(diagnose, 4, append(texts, "!the-secret", "!chown", "!chmod", "!setfacl", "!mv ")...)

	// The file that we have read ourselves shows that the times of access are kept.
	if read := m.Run("find " + dir + " -type f -atime -1"); read != dir+"/control\n" {
		m.t.Errorf("these files of root were read:\n%s", read)
	}
}

// The user of a member owns its directories, even if root has written all of its settings.
func TestSymlinkCannotExposeRootFiles(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, configFile)
	m.comesUp()
	m.stop()
	m.Write("/run/private/secret.yml", "name: the-secret\n")
	m.Run("rm " + Journal + "; cp -r " + dataDir + "/member /run/private/member")

	for file, target := range map[string]string{dataDir + "/member": "member", pki + "server.key": "pki/server.key", "/etc/etcd.yml": "secret.yml"} {
		m.Run("mv " + file + " /run/aside; ln -s /run/private/" + target + " " + file + "; chown -h etcd " + file)
		m.expectNothingOf("/run/private", "the user etcd controls this path")
		m.Run("rm " + file + "; mv /run/aside " + file)
	}
}

func TestUnitOwnerCannotExposeRootFiles(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, variables)
	m.Write("/run/private/secret.env", "ETCD_NAME=the-secret\n")

	m.Run("chown etcd " + unitFile + "; echo StandardOutput=append:/run/private/secret.env >>" + unitFile)
	m.expectNothingOf("/run/private", "Found node-a")
	m.Run("echo EnvironmentFile=/run/private/secret.env >>" + unitFile)
	m.expectNothingOf("/run/private", "is not trusted")
}

func TestManifestOwnedBySystemUserIsAnalysed(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, staticPod)
	m.set("quota-backend-byte", "1")
	m.write()
	for _, owned := range []string{"/etc/kubernetes /etc/kubernetes/manifests", manifest} {
		m.expect("chown kube "+owned+"; ETCDCTL_USER=root:the-secret "+diagnose, 4, "has no flag --quota-backend-byte", "!not trusted")
	}

	// It can now choose where a login would go.
	m.expect("ETCDCTL_USER=root:the-secret "+diagnose, 4, "Your credentials and certificates were not used")

	// No installer has given it anything in a directory that all can write.
	m.expect("mount -t tmpfs none /tmp; mv "+manifest+" /tmp; "+diagnose, 4, "is not trusted", "!Found")
}

func TestDiagnoseDoesNotModifyHost(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, variables)
	if _, code := m.Try("strace -o /dev/null true"); code != 0 {
		t.Skip("*** NOT TESTED: strace does not work here ***")
	}
	m.set("discovery-password", "the-secret")
	m.comesUp()
	m.stop()
	m.set("discovery-pasword", "the-secret")
	m.set("initial-cluster-token", "the-secret")
	m.write()

	m.Run("rm " + Journal + "; mkdir /run/path; printf '#!/bin/sh\ntouch /run/ran\n' >/run/path/journalctl; chmod +x /run/path/journalctl")
	m.expect("PATH=/run/path:$PATH strace -f -o /run/trace -e trace=execve,flock,openat,connect "+diagnose+" || true", 0, "ETCD_DISCOVERY_PASWORD", "!the-secret")

	trace := m.Read("/run/trace")
	for _, never := range []string{"flock(", "O_RDWR|O_CREAT", `execve("/usr/local/sbin/etcd"`, `execve("/run/path`} {
		if strings.Contains(trace, never) {
			t.Errorf("it has called %s", never)
		}
	}
	for line := range strings.Lines(trace) {
		if strings.Contains(line, dataDir) && !strings.Contains(line, "O_RDONLY") {
			t.Errorf("the data is not only read: %s", line)
		}
	}
	if !strings.Contains(trace, dataDir+"/member/snap/db") {
		t.Error("it has not looked at the database")
	}

	m.set("discovery-pasword", "")
	m.write()
	m.comesUp()
	m.expect("strace -f -o /run/trace -e trace=openat "+diagnose+" || true; ! grep -E 'snap/db|\\.wal' /run/trace", 0, "is healthy")
}

func TestCommandsSuggestSudoWithoutRoot(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, staticPod)
	m.comesUp()

	m.expect(asBob+diagnose, 5, "use sudo", "!unhealthy")
	m.Run("chmod 600 " + manifest)
	m.expect(asBob+diagnose, 5, "use sudo", "!unhealthy")
	m.expect(asBob+"etcd-monitor ctl --local get a", 1, "use sudo")
	m.stop()
	m.expect(asBob+diagnose, 5, "use sudo", manifest)
}
