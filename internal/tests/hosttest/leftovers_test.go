package hosttest

import (
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const stillForced = "[force_new_cluster_set]"

func TestDiagnoseReportsLeftoverForceNewCluster(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := oneOfThree(t, variables)
	m.set("force-new-cluster", "true")
	m.write()
	m.expect(diagnose+" | head -n 24", 0, stillForced, "/etc/etcd.env:", "!can survive")

	m.stop()
	m.comesUp()
	m.expect(diagnose+" | head -n 24", 0, stillForced, "As a result: Member node-a was started with --force-new-cluster")
	m.expect("etcd-monitor explain "+Journal, 0, "which removed all other members")

	m.set("force-new-cluster", "")
	m.write()
	m.expect(diagnose, 0, "!"+stillForced, "!settings_changed")
}

// The members are stopped, so that each diagnose run returns immediately.
func TestDiagnoseFindsLeftoverRecoverySettings(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const (
		variable = "ETCD_FORCE_NEW_CLUSTER"
		dropIn   = "/run/systemd/system/etcd.service.d"
		k3s      = "/etc/rancher/k3s/config.yaml"
		global   = "echo " + variable + "=true >/run/show-environment"
	)
	type change struct{ script, says string }

	for l, changes := range map[layout][]change{
		staticPod: {
			{script: `sed -i 's/^    - etcd$/&\n    - --force-new-cluster/' ` + manifest, says: "has --force-new-cluster (" + manifest},
			{script: "sed -i s/--force-new-cluster/\\&=false/ " + manifest, says: "!" + stillForced},
			{script: "touch ~/kube-apiserver.yaml", says: "[manifest_parked]"},
			{script: "cp ~/kube-apiserver.yaml /etc/kubernetes/manifests", says: "![manifest_parked]"},
		},
		variables: {
			{script: global, says: "systemctl unset-environment " + variable},
			{script: "echo " + variable + "=false >>/etc/etcd.env", says: "!" + stillForced},
			{script: "rm /run/show-environment; sed -i /FORCE/d /etc/etcd.env", says: "!" + stillForced},
			{script: "mkdir " + dropIn + `; printf '[Service]\nEnvironment=` + variable + "=1' >" + dropIn + "/a.conf", says: "a.conf:2)"},
			{
				script: "echo " + variable + "=true >" + dropIn + `/z.env; printf '[Service]\nEnvironmentFile=-` + dropIn + "/z.env' >" + dropIn + "/z.conf",
				says:   "z.env:1)",
			},
			{script: "rm -r " + dropIn + "; echo NeedDaemonReload=yes Environment=" + variable + "=1 >/run/show", says: "has loaded it"},
		},
		configFile: {
			{script: global, says: "!" + stillForced},
			{script: "echo force-new-cluster: yes >>/etc/etcd.yml", says: "has force-new-cluster (/etc/etcd.yml:"},
		},
		"k3s": {
			{script: "echo force-new-cluster: true >>/var/lib/rancher/k3s/server/db/etcd/config", says: "!" + stillForced},
			{script: "echo 'etcd-arg: [force-new-cluster=true]' >>" + k3s, says: "has force-new-cluster (" + k3s + ":2)"},
			{script: "echo cluster-reset: false >>" + k3s, says: "![cluster_reset_set]"},
			{script: "sed -i s/false/true/ " + k3s, says: "has cluster-reset (" + k3s + ":3)"},
			{
				script: `printf '[Service]\nExecStart=/opt/k3s server --cluster-reset-restore-path /b' >/etc/systemd/system/k3s.service`,
				says:   "replaces the data with that backup",
			},
		},
	} {
		t.Run(string(l), func(t *testing.T) {
			t.Parallel()
			var m *member
			if l == "k3s" {
				m = bare(t)
				m.rancher("/var/lib/rancher/k3s")
				m.Write(k3s, "cluster-init: true\n")
			} else {
				m = usual(t, l)
			}
			m.Run(`mkdir -p /run/systemd/system; printf '#!/bin/sh\ncat /run/$1 2>/dev/null || true\n' >/run/systemctl
				install /run/systemctl /usr/bin/`)

			for _, c := range changes {
				m.Run(c.script)
				m.expect(diagnose+" | head -n 24", 0, c.says)
			}
		})
	}
}

func TestUnrelatedEtcdIsNotMistakenForLocalMember(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const (
		endpoint  = "http://127.0.0.1:3379"
		notChosen = "[cluster_not_chosen]"
		other     = "etcd --name=other --data-dir=/run/other --listen-peer-urls=http://127.0.0.1:3380 --force-new-cluster " +
			"--listen-client-urls=" + endpoint + " --advertise-client-urls=" + endpoint
	)

	t.Run("container", func(t *testing.T) {
		t.Parallel()
		m := bare(t)
		m.launch("unshare --mount "+other, "3379")
		m.expect(diagnose, 5, notChosen, "diagnose --endpoints="+endpoint, "Do not restart the container")
		m.expect(diagnose+" --endpoints="+endpoint, 0)
		m.expect("etcd-monitor ctl --local get a", 0, "may not be the one that you mean")
	})

	t.Run("parked manifest", func(t *testing.T) {
		t.Parallel()
		m := usual(t, staticPod)
		m.launch(other, "3379")
		m.expect("mv "+manifest+" ~; "+diagnose, 4, "where the kubelet does not look", "It is unknown whether its next start")
	})

	t.Run("container with the path of a static pod", func(t *testing.T) {
		t.Parallel()
		m := usual(t, staticPod)
		m.launch("unshare --mount sh -c 'mount -t tmpfs none /var/lib; exec "+strings.Replace(other, "/run/other", dataDir, 1)+"'", "3379")
		m.expect(diagnose, 4, "node-a is not running")
		m.expect("echo '[' >>"+manifest+"; "+diagnose, 4, "is not valid YAML")
	})

	t.Run("unit with a script", func(t *testing.T) {
		t.Parallel()
		m := usual(t, variables)
		m.Write(unitFile, "[Service]\nExecStart=/bin/true /opt/start.sh\n")
		m.Write("/etc/systemd/system/other.service", "[Service]\nExecStart=/usr/local/sbin/"+other+"\n")
		m.launch(other, "3379")
		m.expect(diagnose, 4, "etcd is not running")
	})

	t.Run("disabled unit", func(t *testing.T) {
		t.Parallel()
		m := usual(t, variables)
		m.Run("rm -r /etc/systemd/system/multi-user.target.wants")
		m.launch(other, "3379")
		m.expect(diagnose, 0, "!"+notChosen)

		m.comesUp()
		etcdtest.Eventually(t, time.Minute, "it ends", func() bool {
			pid, _ := m.Try("pgrep -u etcd -x etcd")
			m.Try("kill " + strings.TrimSpace(pid))
			return m.ended()
		})
		m.expect(diagnose, 5, notChosen, "is configured for localhost:2379")
	})
}
