package hosttest

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// The platforms below are not run. Their files have the form that their source gives them, and a real etcd is started as they would.

const tlsFlags = " --client-cert-auth --trusted-ca-file=%[1]s --cert-file=%[2]s --key-file=%[3]s"

// bare returns a machine that has only certificates, in /run/private/pki.
func bare(t *testing.T) *member {
	m := usual(t, staticPod)
	m.Run("rm -r /etc/kubernetes/* " + dataDir)
	return m
}

// rancher writes what k3s and RKE2 have in their data directory.
func (m *member) rancher(dir string) (config string) {
	tls := dir + "/server/tls/etcd/"
	m.Run(fmt.Sprintf(`mkdir -p %s; cd /run/private/pki; cp ca.crt %[1]sserver-ca.crt
		for end in crt key; do cp server.$end %[1]sserver-client.$end; cp healthcheck-client.$end %[1]sclient.$end; done`, tls))

	config = dir + "/server/db/etcd/config"
	m.Write(config, `advertise-client-urls: https://`+Address+`:2379
client-transport-security:
  cert-file: `+tls+`server-client.crt
  client-cert-auth: true
  key-file: `+tls+`server-client.key
  trusted-ca-file: `+tls+`server-ca.crt
data-dir: `+dir+`/server/db/etcd
experimental-initial-corrupt-check: true
experimental-watch-progress-notify-interval: 5000000000
listen-client-http-urls: https://127.0.0.1:2382
listen-client-urls: https://127.0.0.1:2379,https://`+Address+`:2379
listen-metrics-urls: http://127.0.0.1:2381
log-outputs:
- stderr
logger: zap
name: node-a-1f2e3d4c
socket-options:
  reuse-address: true
`)
	return config
}

func (m *member) kill(name string) {
	etcdtest.Eventually(m.t, time.Minute, name+" ends", func() bool { _, code := m.Try("pkill -x " + name); return code != 0 })
}

func TestDiagnoseOnK3sHost(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := bare(t)
	m.Write("/etc/systemd/system/k3s.service", "[Service]\nEnvironment=K3S_DATA_DIR=/var/lib/other\nExecStart=/usr/local/bin/k3s server\n")
	m.Write("/var/lib/other/server/db/state.db", "")
	m.expect(diagnose, 5, "k3s keeps its data in SQLite")

	m.Write("/etc/systemd/system/k3s.service", "[Service]\nEnvironmentFile=-/etc/default/%N\nExecStart=/usr/local/bin/k3s \\\n    server \\\n\t'--data-dir' \\\n\t'/var/lib/k3s' \\\n\n")
	m.Write("/var/lib/k3s/server/db/state.db", "")
	m.expect(diagnose, 5, "k3s keeps its data in SQLite")
	m.Write("/etc/rancher/k3s/config.yaml.d/db.yaml", "datastore-endpoint: postgres://k3s:the-secret@db/k3s\n")
	m.expect(diagnose, 5, "datastore-endpoint", "!the-secret")

	// etcd ignores --name beside its file, and the argument lets it pass for the server.
	config := m.rancher("/var/lib/k3s")
	m.launch("ln -s /usr/local/sbin/etcd /run/k3s-server; /run/k3s-server --config-file="+config+" --name server", "2381")
	m.expect(diagnose, 0, "node-a-1f2e3d4c (k3s", "with /var/lib/k3s/server/tls/etcd/client.crt", "!NOT CHECKED", "!setting_ignored")
	m.expect("cd /run/private; etcd-monitor ctl --local snapshot save b.db; etcd-monitor ctl --local snapshot restore b.db", 0,
		"k3s server --data-dir=/var/lib/k3s --cluster-reset --cluster-reset-restore-path=/run/private/b.db --etcd-s3=false", "mv /var/lib/k3s/server/db ", "never been run", "!etcdutl snapshot restore b.db")

	m.kill("k3s-server")
	m.Run("ip address del " + Address + "/32 dev lo")
	m.expect(diagnose, 4, "does not have the address "+Address, "systemctl start --no-block k3s", "!etcd.service")

	// The generated file still has what the configuration had at the last start.
	m.Run("ip address add " + Address + "/32 dev lo; echo 'max-wals: many' >>" + config)
	m.Run("printf 'etcd-arg:\\n- max-wals=many\\n' >/etc/rancher/k3s/config.yaml; touch -d yesterday /etc/rancher/k3s/config.yaml")
	m.expect(diagnose, 4, "cannot start: max-wals (/etc/rancher/k3s/config.yaml:2)")
	m.Run("touch -d '1 hour ago' " + config + "; : >/etc/rancher/k3s/config.yaml")
	m.expect(diagnose, 4, "at its last start", "!cannot start")
}

func TestDiagnoseOnRKE2Host(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := bare(t)
	const dir = "/var/lib/rancher/rke2"
	config, mounts, volumes := m.rancher(dir), "", ""
	for i, path := range []string{"db/etcd", "tls/etcd/server-client.crt", "tls/etcd/server-client.key", "tls/etcd/server-ca.crt"} {
		mounts += fmt.Sprintf("    - {name: v%d, mountPath: %s/server/%s, readOnly: %v}\n", i, dir, path, i > 0)
		volumes += fmt.Sprintf("  - {name: v%d, hostPath: {path: %s/server/%s}}\n", i, dir, path)
	}
	m.Write(dir+"/agent/pod-manifests/etcd.yaml", "metadata:\n  name: etcd\n  namespace: kube-system\nspec:\n  hostNetwork: true\n"+
		"  securityContext: {runAsUser: 990, runAsGroup: 990}\n  containers:\n  - name: etcd\n    command: [etcd]\n    args: [--config-file="+config+"]\n"+
		"    image: example.invalid/hardened-etcd:v3.6.14-k3s1-build20260819\n    volumeMounts:\n"+mounts+"  volumes:\n"+volumes)
	m.Run("cd " + dir + "/server; chown -R etcd db/etcd tls/etcd/server-*")

	// The container does not pass through the directories above its mounts.
	m.launch("setpriv --reuid=etcd --regid=etcd --clear-groups etcd --config-file="+config, "2381")
	etcdtest.Eventually(t, time.Minute, "it serves", func() bool { _, code := m.Try(m.client(10*time.Second) + "get a"); return code == 0 })
	m.Run("chmod 700 " + dir + "/server/db")
	m.expect(diagnose, 0, "(RKE2, ", "tls/etcd/client.crt", "!will fail at")

	m.kill("etcd")
	m.Run("cd " + dir + "/server/tls/etcd; chown root server-client.key; chmod 600 server-client.key")
	m.expect(diagnose, 4, "is not permitted to read "+dir+"/server/tls/etcd/server-client.key", "rke2-server")
}

func TestDiagnoseOnK0sHost(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := bare(t)
	const pki = "/var/lib/k0s/pki/"
	m.Write("/etc/systemd/system/k0scontroller.service", "[Service]\nExecStart=/usr/local/bin/k0s controller --enable-worker=true\n")
	m.Run("mkdir -p " + pki + "; cp -r /run/private/pki " + pki + "etcd; install -d -o etcd -m 700 /var/lib/k0s/etcd; cd " + pki +
		"; for end in crt key; do mv etcd/healthcheck-client.$end apiserver-etcd-client.$end; done")

	m.launch("setpriv --reuid=etcd --regid=0 --clear-groups etcd --name=node-a --data-dir=/var/lib/k0s/etcd --listen-client-urls=https://127.0.0.1:2379 "+
		"--advertise-client-urls=https://127.0.0.1:2379"+fmt.Sprintf(tlsFlags, pki+"etcd/ca.crt", pki+"etcd/server.crt", pki+"etcd/server.key"), "2379")
	m.expect(diagnose, 0, "node-a (k0s", "apiserver-etcd-client.crt", "!settings_changed")

	m.kill("etcd")
	m.Write(Journal, `2026-12-29T07:00:00+0000 node-a k0s[7]: time="2026-12-29 07:00:00" level=info `+
		`msg="flag provided but not defined: -quota" component=etcd stream=stderr`+"\n")
	m.expect(diagnose, 4, "flag_unknown", "-quota", "systemctl start --no-block k0scontroller")
}

func TestDiagnoseOnMicroK8sHost(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := bare(t)
	const snap = "/var/snap/microk8s"
	m.Run("mount -t tmpfs -o mode=755 none /var; mkdir -p /var/log " + snap + "/7/var/lock; cd " + snap + "; ln -s 7 current; cp -r /run/private/pki 7/certs")
	args := "--data-dir=${SNAP_COMMON}/var/run/etcd --advertise-client-urls=https://${DEFAULT_INTERFACE_IP_ADDR}:12379 --listen-client-urls=https://0.0.0.0:12379" +
		fmt.Sprintf(tlsFlags, "${SNAP_DATA}/certs/ca.crt", "${SNAP_DATA}/certs/server.crt", "${SNAP_DATA}/certs/server.key")
	m.Write(snap+"/7/args/etcd", strings.ReplaceAll(args, " ", "\n")+"\n")

	m.launch("SNAP_COMMON="+snap+"/common SNAP_DATA="+snap+"/7 DEFAULT_INTERFACE_IP_ADDR="+Address+"; etcd "+args, "12379")
	m.expect(diagnose, 0, "(MicroK8s, ", "https://127.0.0.1:12379", "!settings_changed")

	m.kill("etcd")
	m.Run("echo --max-wals=all >>" + snap + "/7/args/etcd")
	m.expect(diagnose+" | grep -e max-wals -e systemctl", 0, "args/etcd:8", "snap.microk8s.daemon-etcd")
	m.Run("touch " + snap + "/7/var/lock/no-etcd")
	m.expect(diagnose, 5, "dqlite")
}

func TestDiagnoseOnOpenShiftHost(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := bare(t)
	const inside, onHost = "/etc/kubernetes/static-pod-certs", "/etc/kubernetes/static-pod-resources/etcd-certs"
	m.Run("mkdir -p " + dataDir + " /etc/kubernetes/static-pod-resources; cp -r /run/private/pki " + onHost + "; touch /etc/kubernetes/none; mkdir " + inside)

	command := "export ETCD_NAME=${NODE_node_a_ETCD_NAME}\nexec nice -n 1 etcd \\\n  --advertise-client-urls=https://${NODE_node_a_IP}:2379 \\\n" +
		"  --listen-client-urls=https://0.0.0.0:2379" + fmt.Sprintf(tlsFlags, inside+"/ca.crt", inside+"/server.crt", inside+"/server.key") + " || mv a b\n"
	script := "set -euo pipefail\netcdctl member list || true\n# the cluster's list\nETCD_INITIAL_CLUSTER=$(discover --data-dir=/none)\nexport ETCD_INITIAL_CLUSTER\n" + command
	m.Write("/etc/kubernetes/manifests/etcd-pod.yaml", fmt.Sprintf(`{"metadata":{"name":"etcd","namespace":"openshift-etcd"},"spec":{"hostNetwork":true,`+
		`"containers":[{"name":"etcdctl","command":["/bin/bash","-c","sleep infinity"]},{"name":"etcd","command":["/bin/sh","-c",%q],`+
		`"env":[{"name":"ETCD_DATA_DIR","value":"/var/lib/etcd"},{"name":"ETCD_IMAGE","value":"x"},{"name":"NODE_node_a_ETCD_NAME","value":"node-a"},{"name":"NODE_node_a_IP","value":%q}],`+
		`"volumeMounts":[{"name":"certs","mountPath":%q},{"name":"data","mountPath":"/var/lib/etcd/"}]}],`+
		`"volumes":[{"name":"certs","hostPath":{"path":%q}},{"name":"data","hostPath":{"path":"/var/lib/etcd","type":""}}]}}`, script, Address, inside, onHost))

	m.Write("/run/container.sh", "mount --bind "+onHost+" "+inside+"\n"+command)
	m.launch("ETCD_DATA_DIR="+dataDir+" NODE_node_a_ETCD_NAME=node-a NODE_node_a_IP="+Address+" unshare --mount sh /run/container.sh", "2379")
	m.expect(diagnose, 0, "node-a (OpenShift", "with "+onHost, "!warning")

	m.kill("etcd")
	m.Run("rm " + onHost + "/server.key")
	m.expect(diagnose, 4, onHost+"/server.key", "is missing", "!systemctl")
}

func TestDiagnoseFindsEtcdInIsolatedContainer(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for user, as := range map[string]string{"root": "", "bob": asBob} {
		t.Run(user, func(t *testing.T) {
			t.Parallel()
			m := bare(t)
			m.Write("/run/container.sh", `set -e
				mount -t tmpfs -o mode=777 none /var/lib; cp -r /run/private/pki /var/lib/certs
				ip link add eth0 type veth peer name docker0 netns 1; ip link set lo up
				ip address add 172.17.0.2/24 dev eth0; ip link set eth0 up
				exec `+as+`etcd --name=boxed --data-dir=/var/lib/data --listen-client-urls=https://0.0.0.0:2379 --advertise-client-urls=https://localhost:2379`+
				fmt.Sprintf(tlsFlags, "/var/lib/certs/ca.crt", "/var/lib/certs/server.crt", "/var/lib/certs/server.key"))
			m.Run("unshare --mount --net sh /run/container.sh >/run/container.log 2>&1 &")
			etcdtest.Eventually(t, time.Minute, "it serves", func() bool {
				log, _ := m.Try("cat /run/container.log")
				return strings.Contains(log, "serving client traffic")
			})

			m.Run("ip address add 172.17.0.1/24 dev docker0; ip link set docker0 up")
			m.expect(diagnose, 5, "cluster_not_chosen", "boxed (process", "in a container", "using https://172.17.0.2:2379")
		})
	}
}

// TestEachMemberIsVerifiedForItsOwnName runs two of three members in containers. Each certificate covers only the
// name that its member advertises.
func TestEachMemberIsVerifiedForItsOwnName(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := bare(t)
	m.place(m.ca.File, pki+"ca.crt")
	m.Run("ln -s /usr/local/sbin/etcd /run/elsewhere; echo " + Address + " a.test b.test c.test >>/etc/hosts")

	const initial = " --initial-cluster=a=http://" + Address + ":3380,b=http://" + Address + ":4380,c=http://" + Address + ":5380"
	for _, e := range []struct{ name, port, program string }{
		{name: "a", port: "33", program: "unshare --mount etcd"},
		{name: "b", port: "43", program: "unshare --mount etcd"},
		{name: "c", port: "53", program: "/run/elsewhere"},
	} {
		m.issue(m.ca, e.name, etcdtest.Cert{Hosts: []string{e.name + ".test"}})
		urls := fmt.Sprintf(" --listen-client-urls=https://0.0.0.0:%[2]s79 --advertise-client-urls=https://%[1]s.test:%[2]s79"+
			" --listen-peer-urls=http://%[3]s:%[2]s80 --initial-advertise-peer-urls=http://%[3]s:%[2]s80", e.name, e.port, Address)
		files := fmt.Sprintf(tlsFlags, pki+"ca.crt", pki+e.name+".crt", pki+e.name+".key")
		m.background(e.program+" --name="+e.name+" --data-dir=/run/"+e.name+initial+urls+files, e.port+"80")
	}

	etcdtest.Eventually(t, time.Minute, "all three are verified", func() bool {
		report, _ := m.Try(diagnose)
		return strings.Count(report, " healthy ") >= 3 && !strings.Contains(report, string(check.CertificateWrongName))
	})

	m.Run("pkill -KILL -x elsewhere")
	report, _ := m.Try(diagnose + " --format=json")
	if strings.Contains(report, "--tls-server-name") || strings.Contains(report, "endpoints=https://127.0.0.1") {
		t.Errorf("a printed command cannot verify all members:\n%s", report)
	}
}

// The name in the certificate resolves only inside the container.
func TestMemberInContainerIsVerifiedAtDefaultEndpoint(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := bare(t)
	m.place(m.ca.File, pki+"ca.crt")
	m.issue(m.ca, "a", etcdtest.Cert{Hosts: []string{"a.test"}})
	m.Run("echo 'hosts: files' >>/etc/nsswitch.conf")
	m.launch("unshare --mount etcd --data-dir=/run/a --quota-backend-bytes=1 --listen-client-urls=https://0.0.0.0:2379 "+
		"--advertise-client-urls=https://a.test:2379 --cert-file="+pki+"a.crt --key-file="+pki+"a.key", "2379")
	m.expect("etcd-monitor ctl --insecure-skip-tls-verify --endpoints=https://localhost:2379 put a b", 1, "space exceeded")

	report := m.expect(diagnose+" --cacert="+pki+"ca.crt", 4, "alarm_active", "!"+string(check.CertificateWrongName))
	repair := regexp.MustCompile(`etcd-monitor ctl .* repair nospace.*`).FindString(report)
	m.expect(repair+" --dry-run", 0, "Plan for cluster")
}

func TestDiagnoseReportsBrokenUnitsAndManifests(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const dropIn = "/etc/systemd/system/etcd.service.d/override.conf"
	drop := func(lines string) string {
		return "mkdir -p $(dirname " + dropIn + "); printf '[Service]\\n" + lines + "\\n' >" + dropIn
	}
	for l, flaws := range map[layout]map[string]string{
		staticPod: {
			"cp " + manifest + " " + manifest + ".bak":                                "mv " + manifest + ".bak /root",
			"sed -i 's/^    - --name/\t- --name/' " + manifest:                        "is not valid YAML",
			"sed -i 's,--key-file=.*,--key-file=/run/private/pki/a.key,' " + manifest: "is outside the pod's volumes",
			"sed -i 's/--name=/--name /' " + manifest:                                 "has a space before its value",
			"sed -i 's/name: etcd-data/name: other/;T;:a;n;ba' " + manifest:           "mounts the volume other",
			"cp " + manifest + " /etc/kubernetes/manifests/etcd.old":                  "mv /etc/kubernetes/manifests/etcd.old /root",
			"mv " + manifest + " /root":                                               "its manifest is in /root",
		},
		variables: {
			"rm /etc/etcd.env": "its environment file /etc/etcd.env is missing",
			"sed -i 's/^ETCD_KEY_FILE/export &/' /etc/etcd.env":                                                                                 "uses https, but ETCD_KEY_FILE is not set",
			"echo 'ETCD_MAX_WALS=3 # three' >>/etc/etcd.env":                                                                                    `is "3 # three"`,
			"echo /dev/none " + dataDir + " ext4 defaults 0 0 >/etc/fstab":                                                                      "mount " + dataDir,
			drop(`ExecStart=\nExecStart=/usr/local/sbin/etcd --pre-vote \\\nRestart=always`):                                                    "ends with a backslash, so Restart= has become",
			"echo HTTPS_PROXY=http://127.0.0.1:1 >>/etc/etcd.env; sed -i 's|^ETCD_INITIAL_CLUSTER=|&b=https://192.0.2.11:2380,|' /etc/etcd.env": "NO_PROXY does not include that address",
			drop("User=nobody-here"):                                            "has no user nobody-here",
			drop("ExecStart=/usr/local/sbin/etcd"):                              "a second ExecStart=",
			drop(`ExecStart=\nExecStart=/opt/etcd`):                             "/opt/etcd is missing",
			drop(`ExecStart=\nExecStart=/usr/local/sbin/etcd --name a`):         "both --name (" + dropIn + ":3) and ETCD_NAME",
			drop(`ExecStart=\nExecStart=/usr/local/sbin/etcd --auto-tls false`): "a boolean flag accepts a value only after =",
			drop(`ExecStart=\nExecStart=/bin/bash -c "GOMAXPROCS=$(nproc) /usr/local/sbin/etcd --name=\\"${ETCD_NAME}\\""`): "and ETCD_NAME",
		},
	} {
		for spoil, want := range flaws {
			t.Run(want, func(t *testing.T) {
				t.Parallel()
				m := usual(t, l)
				m.Run(spoil)
				if answer, _, _ := strings.Cut(m.expect(diagnose, 4), "FAILING ENDPOINTS"); !strings.Contains(answer, want) {
					t.Errorf("after %s:\n%s", spoil, answer)
				}
			})
		}
	}
}

func TestDiagnoseHandlesUnitWithWrapperScript(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, variables)
	m.set("max-wals", "all")
	m.start()
	etcdtest.Eventually(t, time.Minute, "etcd ends", m.ended)

	m.Write(unitFile, "[Service]\nUser=etcd\nExecStart=/bin/true /opt/start.sh\n")
	m.expect(diagnose, 4, unitFile, "ETCD_MAX_WALS", "systemctl start --no-block etcd")
}
