package deploytest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// startNode starts a control-plane node of kubeadm, with a kubelet and containers, in namespaces
// of its own.
func startNode(t *testing.T) *controlPlane {
	t.Helper()
	k := &controlPlane{programs: tools(t), dir: t.TempDir()}
	monitor, err := binary()
	etcdtest.OK(t, err)
	here, err := os.Getwd()
	etcdtest.OK(t, err)
	needed := []string{"containerd", "ctr", "runc", filepath.Join(k.programs, "kubelet")} // which only a downloaded Kubernetes has
	k.enter = append(apart(t, needed, "node.sh", k.dir, k.programs, etcdtest.Binary(t, "3.6"), monitor, cgroupOf(t)+"-pods"), "--wd="+here)
	etcdtest.Eventually(t, 5*startLimit, "a real node is ready", func() bool {
		ready, err := k.run(t, "", "kubectl", "get", `--output=jsonpath={.status.conditions[?(@.type=="Ready")].status}`, "node", "cp-1")
		return err == nil && ready == "True"
	})
	return k
}

// TestPresetPodsRunOnRealNode runs the pods of every preset on a real node. The certificates are where the
// distribution has them, with its owner and permissions.
func TestPresetPodsRunOnRealNode(t *testing.T) {
	suite.Kubernetes(t)
	k := startNode(t)
	k.kubectl(t, "label", "node", "cp-1", "node-role.kubernetes.io/control-plane=", "node-role.kubernetes.io/etcd=true")
	k.kubectl(t, "create", "clusterrolebinding", "kubeadm:cluster-admins", "--clusterrole=cluster-admin", "--group=kubeadm:cluster-admins")
	install := func(t *testing.T, flags ...string) {
		t.Helper()
		k.helm(t, append([]string{
			"upgrade", "--install", "etcd-monitor", chart, "--namespace=kube-system", "--reset-then-reuse-values",
			"--set=image.repository=docker.io/library/etcd-monitor,image.tag=test",
		}, flags...)...)
		etcdtest.Eventually(t, 3*startLimit, "the cluster has a quorum", func() bool {
			metrics, err := k.run(t, "", "kubectl", "get", "--raw=/api/v1/namespaces/kube-system/services/etcd-monitor:http/proxy/metrics")
			return err == nil && strings.Contains(metrics, "\netcd_monitor_cluster_has_quorum{cluster=\"default\"} 1\n")
		})
	}
	for preset, flags := range map[string]string{
		"k3s": "", "rke2": "", "kops": "",
		"talos": ",tls.hostDirectory=/srv/talos", // a real one has them in /system, which must not appear on this machine
	} {
		t.Run(preset, func(t *testing.T) {
			install(t, "--set=preset="+preset+flags)
			k.helm(t, "uninstall", "etcd-monitor", "--namespace=kube-system", "--wait")
		})
	}
	t.Run("kubeadm", func(t *testing.T) {
		install(t, "--set=preset=kubeadm,storage.file.enabled=true,backup.enabled=true,backup.census=true", `--set=backup.nodeSelector.kubernetes\.io/hostname=cp-1`)
		k.kubectl(t, "--namespace=kube-system", "create", "job", "--from=cronjob/etcd-monitor-backup", "first")
		k.kubectl(t, "--namespace=kube-system", "wait", "--for=condition=complete", "--timeout=2m", "job/first")
		log := k.kubectl(t, "--namespace=kube-system", "logs", "--all-containers", "job/first")
		for _, want := range []string{"Tested by restoring it: ", "KUBERNETES RESOURCE"} {
			if !strings.Contains(log, want) {
				t.Errorf("the log of the backup lacks %q: %s", want, log)
			}
		}
		out := k.kubectl(t, "--namespace=kube-system", "exec", "daemonset/etcd-monitor", "--",
			"etcd-monitor", "ctl", "endpoint", "health", "--cluster")
		if !strings.Contains(out, "https://10.99.0.10:2379 is healthy") {
			t.Errorf("ctl in the pod: %s", out)
		}
		for _, command := range advised(t) {
			k.kubectl(t, append([]string{"--namespace=kube-system", "exec", "daemonset/etcd-monitor", "--"}, command...)...)
		}
	})
	t.Run("the printed commands restore a backup", k.restores)
	t.Run("diagnose says why etcd does not start", k.diagnoses)
}

// restores loses the data of etcd, and runs what ctl snapshot restore prints for kubeadm.
func (k *controlPlane) restores(t *testing.T) {
	there := func(script string) string {
		t.Helper()
		command := slices.Concat(k.enter, []string{"bash", "-euc", "cd /srv; " + script})
		out, err := suite.Command(t, command[0], command[1:]...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v: %s", script, err, out)
		}
		return string(out)
	}
	k.kubectl(t, "create", "configmap", "before")
	const login = " --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt" +
		" --cert=/etc/kubernetes/pki/etcd/healthcheck-client.crt --key=/etc/kubernetes/pki/etcd/healthcheck-client.key"
	monitor, err := binary()
	etcdtest.OK(t, err)
	there(monitor + " ctl" + login + " snapshot save backup.db")
	k.kubectl(t, "create", "configmap", "after")
	there("rm /var/lib/etcd/member/snap/db")
	script := there(monitor + " ctl --local snapshot restore backup.db")
	etcdtest.OK(t, buildtest.Compile(t.Context(), "go.etcd.io/etcd/etcdutl/v3", k.file("etcdutl")))
	// All that crictl is asked here is whether etcd runs.
	there("mv " + k.file("etcdutl") + " . && printf '#!/bin/sh\npgrep -x etcd' >crictl && chmod +x crictl")
	there("ln -sf " + monitor + " etcd-monitor") // Each step calls it.
	there("PATH=/srv:$PATH\n" + strings.ReplaceAll(script, "/root", "/srv"))
	etcdtest.Eventually(t, 3*startLimit, "the API server has the data of the backup", func() bool {
		list, err := k.run(t, "", "kubectl", "get", "configmaps", "--output=name")
		return err == nil && strings.Contains(list, "configmap/before\n") && !strings.Contains(list, "configmap/after\n")
	})
}
