package hosttest

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// The installers below are not run. Each row has the paths, owners, modes and listeners that one of them leaves on a
// host, and a command that starts real etcd as it would be started there.

const (
	asEtcd   = "setpriv --reuid=etcd --regid=etcd --clear-groups "
	secured  = "https://" + Address + ":2379"
	rke2Data = "/var/lib/rancher/rke2"
)

type installer struct {
	name     string
	platform platform.Name
	// stage writes the files, and returns the command that starts the member.
	stage func(m *member) (start string)
	// afterStop is what the platform's way to stop the member does besides ending its process.
	afterStop string
	// note is what the report must say that it has not checked.
	note string
	// unseen says that a stopped member leaves no definition that we read.
	unseen bool
}

// certificates copies the authority and the member's pair to these paths, and returns the settings that name them.
func (m *member) certificates(ca, cert, key string) []setting {
	m.Run(fmt.Sprintf("cd /run/private/pki; install -Dm644 ca.crt %s; install -Dm644 server.crt %s; install -Dm600 server.key %s", ca, cert, key))

	var all []setting
	for _, prefix := range []string{"", "peer-"} {
		all = append(all, setting{prefix + "trusted-ca-file", ca}, setting{prefix + "cert-file", cert}, setting{prefix + "key-file", key})
	}
	return all
}

// alone returns the settings of a cluster of one, whose peer URL has the scheme of its first client URL.
func alone(data, listen string, more ...setting) []setting {
	scheme, _, _ := strings.Cut(listen, ":")
	peer := scheme + "://" + Address + ":2380"
	return append([]setting{
		{"name", "node-a"},
		{"data-dir", data},
		{"listen-client-urls", listen},
		{"advertise-client-urls", scheme + "://" + Address + ":2379"},
		{"listen-peer-urls", peer},
		{"initial-advertise-peer-urls", peer},
		{"initial-cluster", "node-a=" + peer},
	}, more...)
}

func asFlags(settings []setting) (text string) {
	for _, s := range settings {
		text += " --" + s.name + "=" + s.value
	}
	return text
}

// withVariables writes a file of variables, and returns the start of a command that has them.
func (m *member) withVariables(file string, settings []setting, more ...string) string {
	for _, s := range settings {
		more = append(more, variableOf(s.name)+"="+s.value)
	}
	m.Write(file, strings.Join(more, "\n")+"\n")
	return "env " + strings.Join(more, " ") + " "
}

// asKeys returns a configuration file.
func asKeys(settings []setting) (text string) {
	sections := map[string]string{}
	for _, s := range settings {
		if match := tlsKey.FindStringSubmatch(s.name); match != nil {
			sections[match[1]] += "  " + s.name[len(match[1]):] + ": " + s.value + "\n"
		} else {
			text += s.name + ": " + s.value + "\n"
		}
	}
	return text + "client-transport-security:\n" + sections[""] + "peer-transport-security:\n" + sections["peer-"]
}

// enable writes a unit with these lines in [Service], and enables it.
func (m *member) enable(file string, lines ...string) {
	m.Write(file, "[Service]\n"+strings.Join(lines, "\n")+"\n")
	m.Run("mkdir -p /etc/systemd/system/multi-user.target.wants; ln -s " + file + " /etc/systemd/system/multi-user.target.wants")
}

// kubeadm puts back what bare has removed.
func (m *member) kubeadm() (start string) {
	m.Run("mkdir -p /etc/kubernetes/pki; cp -a /run/private/pki " + pki + "; chmod 600 " + pki + "*.key; mkdir -m 700 " + dataDir)
	m.Write(manifest, kubeadmManifest(m.t))
	m.write()
	m.Run("chmod 600 " + manifest)
	return "etcd" + asFlags(m.settings)
}

func (m *member) kubespray() (start string) {
	const ssl = "/etc/ssl/etcd/ssl/"
	settings := alone(dataDir, secured+",https://127.0.0.1:2379", m.certificates(ssl+"ca.pem", ssl+"member-node-a.pem", ssl+"member-node-a-key.pem")...)
	m.Run("cd /run/private/pki; cp healthcheck-client.crt " + ssl + "admin-node-a.pem; cp healthcheck-client.key " + ssl + "admin-node-a-key.pem")
	m.Run("install -d -o etcd -m 700 " + dataDir + "; chown -R etcd:root /etc/ssl/etcd; chmod -R 700 /etc/ssl/etcd")

	m.enable(unitFile, "User=root", "EnvironmentFile=/etc/etcd.env", "ExecStart=/usr/local/sbin/etcd")
	return m.withVariables("/etc/etcd.env", settings, "ETCDCTL_CERT="+ssl+"admin-node-a.pem", "ETCDCTL_KEY="+ssl+"admin-node-a-key.pem") + "etcd"
}

// server is rancher with an address for the peers.
func (m *member) server(dir string) (config string) {
	const peer = "http://" + Address + ":2380"
	config = m.rancher(dir)
	m.Write(config, m.Read(config)+"listen-peer-urls: "+peer+"\ninitial-advertise-peer-urls: "+peer+"\ninitial-cluster: node-a-1f2e3d4c="+peer+"\n")
	return config
}

// rke2 writes the static pod of a server. With the profile cis, it runs as etcd, and gets the files that it mounts.
func (m *member) rke2(hardened bool) (start string) {
	config, mounts, volumes, context := m.server(rke2Data), "", "", ""
	mounted := []string{"db/etcd", "tls/etcd/server-client.crt", "tls/etcd/server-client.key", "tls/etcd/server-ca.crt"}
	for i, path := range mounted {
		mounts += fmt.Sprintf("    - {name: v%d, mountPath: %s/server/%s}\n", i, rke2Data, path)
		volumes += fmt.Sprintf("  - {name: v%d, hostPath: {path: %s/server/%s}}\n", i, rke2Data, path)
	}
	m.Run("chmod -R go-rwx " + rke2Data + "/server")
	m.enable("/usr/lib/systemd/system/rke2-server.service", "ExecStart=/usr/local/bin/rke2 server")

	start = "etcd --config-file=" + config
	if hardened {
		// In its container, the directories above the mounts are open to all.
		context = "  securityContext: {runAsUser: 990, runAsGroup: 990}\n"
		m.Run("cd " + rke2Data + "/server; chown -R etcd:etcd " + strings.Join(mounted, " "))
		m.Write("/run/container.sh", `set -e; mkdir /run/host; mount --bind `+rke2Data+`/server /run/host; mount -t tmpfs -o mode=755 none `+rke2Data+`/server
			cd `+rke2Data+`/server; mkdir -p db/etcd tls/etcd; for path in `+strings.Join(mounted, " ")+`; do touch $path; mount --bind /run/host/$path $path; done
			exec `+asEtcd+start)
		start = "unshare --mount sh /run/container.sh"
	}

	m.Write(rke2Data+"/agent/pod-manifests/etcd.yaml", "metadata: {name: etcd, namespace: kube-system}\nspec:\n  hostNetwork: true\n"+context+
		"  containers:\n  - name: etcd\n    command: [etcd]\n    args: [--config-file="+config+"]\n    volumeMounts:\n"+mounts+"  volumes:\n"+volumes)
	return start
}

const killAll = "rm " + rke2Data + "/agent/pod-manifests/etcd.yaml"

const dataOfRoot = dataDir + " was not checked: the user etcd controls this path but does not have permission to access it."

var installers = []installer{
	{name: "kubeadm", platform: platform.Kubeadm, stage: (*member).kubeadm},
	{name: "kubespray with kubeadm", platform: platform.Kubeadm, stage: func(m *member) string {
		start := m.kubeadm()
		m.Run("cd /etc/kubernetes; mv pki ssl; ln -s ssl pki; chown kube . manifests; chown etcd " + dataDir)
		return start
	}},
	{name: "a static pod of one's own", platform: platform.StaticPod, stage: func(m *member) string {
		start := m.kubeadm()
		m.Run("sed -i '/annotations:/d; /kubeadm/d' " + manifest)
		return start
	}},
	{name: "kubespray", platform: platform.Kubespray, stage: (*member).kubespray},
	{name: "KubeKey", platform: platform.Systemd, stage: func(m *member) string {
		m.Write("/etc/systemd/system/backup-etcd.service", "[Service]\nType=oneshot\nExecStart=/usr/local/bin/kube-scripts/etcd-backup.sh\n")
		return m.kubespray()
	}},

	{name: "RKE2", platform: platform.RKE2, stage: func(m *member) string { return m.rke2(false) }, afterStop: killAll},
	{name: "RKE2 with the profile cis", platform: platform.RKE2, stage: func(m *member) string { return m.rke2(true) }, afterStop: killAll},
	{name: "RKE2 with the profile cis, and its manifest left", platform: platform.RKE2, stage: func(m *member) string { return m.rke2(true) }},
	{name: "k3s", platform: platform.K3s, stage: func(m *member) string {
		config := m.server("/var/lib/rancher/k3s")
		m.Run("chmod -R go-rwx /var/lib/rancher/k3s/server; ln -s /usr/local/sbin/etcd /run/k3s-server")
		m.enable("/etc/systemd/system/k3s.service", "ExecStart=/usr/local/bin/k3s server --cluster-init")
		return "/run/k3s-server --config-file=" + config + " --name server"
	}},
	{name: "k0s", platform: platform.K0s, stage: func(m *member) string {
		const dir = "/var/lib/k0s/"
		tls := m.certificates(dir+"pki/etcd/ca.crt", dir+"pki/etcd/server.crt", dir+"pki/etcd/server.key")
		m.Run("cd " + dir + "; for end in crt key; do install -o kube -m 640 /run/private/pki/healthcheck-client.$end pki/apiserver-etcd-client.$end; done")
		m.Run("cd " + dir + "; install -d -o etcd -m 700 etcd; chown -R etcd pki/etcd; chmod 711 pki/etcd; chmod 751 pki")
		m.enable("/etc/systemd/system/k0scontroller.service", "ExecStart=/usr/local/bin/k0s controller")
		return "setpriv --reuid=etcd --regid=0 --clear-groups etcd" + asFlags(alone(dir+"etcd", "https://127.0.0.1:2379", tls...)) +
			" --advertise-client-urls=https://127.0.0.1:2379"
	}},
	{name: "MicroK8s", platform: platform.MicroK8s, stage: func(m *member) string {
		const snap = "/var/snap/microk8s/"
		m.Run("mount -t tmpfs -o mode=755 none /var; mkdir -p /var/log " + snap + "7; ln -s 7 " + snap + "current; echo microk8s:x:1002:bob >>/etc/group")
		tls := m.certificates(snap+"7/certs/ca.crt", snap+"7/certs/server.crt", snap+"7/certs/server.key")
		flags := asFlags(alone(snap+"common/var/run/etcd", "https://0.0.0.0:2379", tls...))
		m.Write(snap+"7/args/etcd", strings.ReplaceAll(flags, " ", "\n"))
		m.Run("cd " + snap + "7; chgrp -R microk8s args certs; chmod -R ug+rwX,o= args certs")
		return "etcd" + flags
	}},

	{name: "kubeasz", platform: platform.Systemd, stage: func(m *member) string {
		const ssl = "/etc/kubernetes/ssl/"
		command := "/usr/local/sbin/etcd" + asFlags(alone(dataDir, secured+",http://127.0.0.1:2379", m.certificates(ssl+"ca.pem", ssl+"etcd.pem", ssl+"etcd-key.pem")...))
		m.Run("mkdir -m 700 " + dataDir)
		m.enable(unitFile, "WorkingDirectory="+dataDir, "ExecStart="+command)
		return command
	}},
	{name: "etcdadm", platform: platform.Systemd, stage: func(m *member) string {
		const dir = "/etc/etcd/pki/"
		m.enable(unitFile, "EnvironmentFile=/etc/etcd/etcd.env", "ExecStart=/usr/local/sbin/etcd")
		tls := m.certificates(dir+"ca.crt", dir+"server.crt", dir+"server.key")
		return m.withVariables("/etc/etcd/etcd.env", alone(dataDir, secured+",https://127.0.0.1:2379", tls...), "GOMAXPROCS=2") + "etcd"
	}},
	{name: "the hard way", platform: platform.Systemd, stage: func(m *member) string {
		command := "/usr/local/sbin/etcd --name node-a --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379 --data-dir=" + dataDir
		m.enable(unitFile, "ExecStart="+command)
		return command
	}},
	{name: "a unit with the certificates of kubeadm", platform: platform.Systemd, stage: func(m *member) string {
		command := "/usr/local/sbin/" + m.kubeadm()
		m.Run("rm " + manifest)
		m.enable(unitFile, "ExecStart="+command)
		return command
	}},

	{name: "Debian", platform: platform.Debian, stage: func(m *member) string {
		m.Run("install -d -o etcd -g etcd -m 700 " + dataDir)
		m.enable("/lib/systemd/system/etcd.service", "Environment=DAEMON_ARGS=", "Environment=ETCD_NAME=%H", "Environment=ETCD_DATA_DIR=/var/lib/etcd/default",
			"EnvironmentFile=-/etc/default/%p", "User=etcd", "ExecStart=/usr/local/sbin/etcd $DAEMON_ARGS")
		return "env ETCD_NAME=node-a ETCD_DATA_DIR=/var/lib/etcd/default " + asEtcd + "etcd"
	}},
	{name: "a role that borrows the paths of Debian", platform: platform.Systemd, stage: func(m *member) string {
		m.enable(unitFile, "EnvironmentFile=/etc/default/etcd", "ExecStart=/usr/local/sbin/etcd")
		return m.withVariables("/etc/default/etcd", alone(dataDir+"/default", "http://0.0.0.0:2379")) + "etcd"
	}},
	{name: "Fedora", platform: platform.Systemd, stage: func(m *member) string {
		m.Run("install -d -o etcd -g etcd " + dataDir)
		m.enable("/usr/lib/systemd/system/etcd.service", "WorkingDirectory=/var/lib/etcd/", "EnvironmentFile=-/etc/etcd/etcd.conf", "User=etcd",
			`ExecStart=/bin/bash -c "GOMAXPROCS=$(nproc) /usr/local/sbin/etcd"`)
		return m.withVariables("/etc/etcd/etcd.conf", []setting{
			{"name", "default"},
			{"data-dir", dataDir + "/default.etcd"},
			{"listen-client-urls", "http://localhost:2379"},
			{"advertise-client-urls", "http://localhost:2379"},
		}) + asEtcd + "etcd"
	}},

	{name: "Pigsty", platform: platform.Systemd, stage: func(m *member) string {
		tls := m.certificates("/etc/etcd/ca.crt", "/etc/etcd/server.crt", "/etc/etcd/server.key")
		m.Write("/etc/etcd/etcd.conf", asKeys(alone("/var/lib/data/etcd", secured+",https://127.0.0.1:2379", tls...)))
		m.Run("install -d -o etcd -m 700 /var/lib/data/etcd; chown -R etcd:etcd /etc/etcd; chmod 770 /etc/etcd")
		m.enable("/usr/lib/systemd/system/etcd.service", "WorkingDirectory=/var/lib/data/etcd", "User=etcd",
			"ExecStart=/usr/local/sbin/etcd --config-file /etc/etcd/etcd.conf")
		return asEtcd + "etcd --config-file /etc/etcd/etcd.conf"
	}},
	{name: "Autobase", platform: platform.Systemd, stage: func(m *member) string {
		m.enable(unitFile, "WorkingDirectory="+dataDir, "EnvironmentFile=-/etc/etcd/etcd.conf", "User=etcd",
			`ExecStart=/bin/bash -c "GOMAXPROCS=$(nproc) /usr/local/sbin/etcd"`)
		tls := m.certificates("/etc/etcd/tls/ca.crt", "/etc/etcd/tls/server.crt", "/etc/etcd/tls/server.key")
		environment := m.withVariables("/etc/etcd/etcd.conf", alone(dataDir, secured+",https://127.0.0.1:2379", tls...))
		m.Run("install -d -o etcd -m 700 " + dataDir + "; chown -R etcd:etcd /etc/etcd/tls")
		return environment + asEtcd + "etcd"
	}},
	{name: "a guide that gives all files to etcd, and runs it as root", platform: platform.Systemd, note: dataOfRoot, stage: func(m *member) string {
		tls := m.certificates("/etc/etcd/ca.crt", "/etc/etcd/server.crt", "/etc/etcd/server.key")
		m.Write("/etc/etcd/etcd.yml", asKeys(alone(dataDir, secured, tls...)))
		m.Run("install -d -o etcd -m 700 " + dataDir + "; chown -R etcd:etcd /etc/etcd")
		m.enable(unitFile, "ExecStart=/usr/local/sbin/etcd --config-file /etc/etcd/etcd.yml")
		return "etcd --config-file /etc/etcd/etcd.yml"
	}},
	{name: "the snap of etcd", unseen: true, stage: func(m *member) string {
		m.Write("/var/lib/snap/etcd.conf.yml", "name: node-a\ndata-dir: /var/lib/snap/data\n")
		m.enable("/etc/systemd/system/snap.etcd.etcd.service", "ExecStart=/usr/bin/snap run etcd")
		return "etcd --config-file /var/lib/snap/etcd.conf.yml"
	}},
}

// report is a diagnosis with what it has of the host.
type report struct {
	diagnosis

	Host struct {
		Members []struct{ Platform platform.Name }
		Notes   []string
	}
}

func (m *member) report() report {
	m.t.Helper()
	out, _ := m.Try("etcd-monitor diagnose --format=json --duration=2s 2>/run/stderr")
	var all struct{ Clusters []report }
	if err := json.Unmarshal([]byte(out), &all); err != nil || len(all.Clusters) != 1 {
		m.t.Fatalf("%v: %s%s", err, out, m.Read("/run/stderr"))
	}
	return all.Clusters[0]
}

// requireOnly fails unless the cluster has this health, and no finding on its members, their settings or their
// certificates but these. Speed and versions depend on the machine and the day.
func (r report) requireOnly(t *testing.T, health string, staged ...check.ID) {
	t.Helper()
	invented := func(f check.Finding) bool {
		subject := f.ID.Check().Subject
		aside := subject == check.Speed || subject == check.Causes || subject == check.Versions || f.ID == check.DataOnWrongDisk
		return !aside && !slices.Contains(staged, f.ID)
	}
	if r.Health != health || slices.ContainsFunc(r.Findings, invented) {
		t.Errorf("want %s with only %v, but it is %v\n%q", health, staged, r.diagnosis, r.Host.Notes)
	}
}

// startAs runs the command of an installer, and waits until the member has joined its cluster.
func (m *member) startAs(command string) {
	m.t.Helper()
	m.Run("rm -f /run/ended; { " + command + " || true; touch /run/ended; } >/run/member.log 2>&1 &")
	etcdtest.Eventually(m.t, time.Minute, "it serves", func() bool {
		log, _ := m.Try("cat /run/member.log")
		if m.ended() {
			m.t.Fatalf("etcd has ended: %s", log)
		}
		return strings.Contains(log, "serving client traffic")
	})
}

// keepLog puts what the member has logged where systemd and the kubelet keep it.
func (m *member) keepLog() {
	m.Run(`mkdir -p ` + podLogs + `; sed "s/^/$(date -u +%FT%T)+0000 node-a etcd[7]: /" /run/member.log >` + Journal +
		`; sed "s/^/$(date -u +%FT%T).000000000Z stderr F /" /run/member.log >` + podLogs + `/0.log`)
}

func TestDiagnoseRecognisesInstallerLayouts(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for _, in := range installers {
		t.Run(in.name, func(t *testing.T) {
			t.Parallel()
			m := bare(t)
			m.startAs(in.stage(m))
			in.check(t, m.report(), "healthy")

			m.kill("'etcd|k3s-server'")
			m.Run(in.afterStop)
			m.keepLog()
			if r := m.report(); in.unseen {
				r.requireOnly(t, "unhealthy", check.Unreachable)
			} else {
				in.check(t, r, "unhealthy", check.MemberStopped, check.Unreachable)
			}
		})
	}
}

func (in installer) check(t *testing.T, r report, health string, staged ...check.ID) {
	t.Helper()
	r.requireOnly(t, health, staged...)
	if len(r.Host.Members) != 1 || r.Host.Members[0].Platform != in.platform || strings.Join(r.Host.Notes, " ") != in.note {
		t.Errorf("while %s, want one member of %q and the note %q, but the host has %+v", health, in.platform, in.note, r.Host)
	}
}

func TestProcessWithKubeadmCertsIsNotTreatedAsPod(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, staticPod)
	m.Run("rm " + manifest)
	m.set("initial-cluster", m.get("initial-cluster")+",b=https://127.0.0.2:2380")
	m.background("etcd"+asFlags(m.settings), "2381")
	m.expect(diagnose, 4, "node-a (process", "!crictl", "!/var/log/pods")
}
