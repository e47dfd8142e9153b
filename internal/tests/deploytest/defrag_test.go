package deploytest

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const withDefrag = "defrag.enabled=true"

func TestChartDefragJobHasSafeDefaults(t *testing.T) {
	suite.Kubernetes(t)
	if all := ofKind(documents(t, template(t, "", "preset=kubeadm")), "CronJob"); len(all) > 0 {
		t.Errorf("by default, there are %d CronJobs", len(all))
	}

	made := objects(t, template(t, "", "preset=kubeadm", withDefrag))
	job, pod := in[object](t, made["CronJob"], "spec"), podOf(t, made["CronJob"])
	if args := argsOf(t, "", in[object](t, pod, "containers", 0)); slices.Contains(args, "--allow-outage") || !slices.Contains(args, "--scheduled") {
		t.Errorf("the arguments are %q", args)
	}
	if job["concurrencyPolicy"] != "Forbid" || in[int](t, job, "jobTemplate", "spec", "backoffLimit") != 0 || in[int](t, pod, "terminationGracePeriodSeconds") < 600 {
		t.Errorf("the job is %v", job)
	}
	if file := in[string](t, made["ConfigMap"], "data", "etcd-monitor.yml"); !strings.Contains(file, "scheduled_defrag: true") {
		t.Errorf("the exporter does not expect the job:\n%s", file)
	}

	for values, want := range map[string]string{
		"defrag.allowOutage=true":                         "--allow-outage",
		"defrag.schedule=@weekly":                         "NOTE: EtcdDefragOverdue expects a run every day",
		"config.maintenance.defragment.hours=08:09-09:00": "schedule: \"10 8 * * *\"\n  timeZone: \"Etc/UTC\"",
		"config.maintenance.defragment.hours=23:59-05:00": `schedule: "0 0 * * *"`,
	} {
		if text := template(t, "", "preset=kubeadm", withDefrag, values); !bytes.Contains(text, []byte(want)) {
			t.Errorf("with %s, the objects lack %q", values, want)
		}
	}
	for values, want := range map[string]string{
		"preset=managed,apiServer.quota=8GiB":   "defrag.enabled needs the exporter",
		"preset=external,operator.enabled=true": "defrag.enabled does not cover",
	} {
		if _, err := templated(t, "", values, withDefrag, "prometheusOperator.enabled=true"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("with %s: %v, want %q", values, err, want)
		}
	}
}

func TestChartDefragJobLeavesTheVolumeOfBackups(t *testing.T) {
	suite.Kubernetes(t)
	job := objects(t, template(t, "defrag.yaml", "preset=talos", withDefrag, "backup.enabled=true,backup.volume.persistentVolumeClaim.claimName=backups"))["CronJob"]
	if pod := podOf(t, job); strings.Contains(fmt.Sprint(pod), "backups") || in[int](t, pod, "securityContext", "runAsUser") != 60 {
		t.Errorf("the pod is %v", pod)
	}
}

// jobCommands returns the commands of a CronJob's containers, with the configuration and certificates of a pod on the same node.
func jobCommands(t *testing.T, p *pod, job object) (all []*exec.Cmd) {
	t.Helper()
	program, err := binary()
	etcdtest.OK(t, err)

	for _, container := range in[[]any](t, podOf(t, job), "containers") {
		args := argsOf(t, program, container.(object))
		for i := range args {
			args[i] = strings.Replace(args[i], "/etc/etcd-monitor/config", p.config.dir, 1)
		}
		all = append(all, suite.Command(t, args[0], args[1:]...))
	}
	return all
}

// Some presets read the metrics of only one member, and kOps has two clusters, which are one here.
func TestDefragJobWorksWithEveryPreset(t *testing.T) {
	suite.Kubernetes(t)
	c := etcdtest.New(t, secured())

	for preset := range presets {
		t.Run(preset, func(t *testing.T) {
			values := []string{"preset=" + preset, withDefrag, "config.maintenance.defragment.min_gain=2MiB,config.maintenance.defragment.pause=0s"}
			if preset == "external" {
				values = append(values, "endpoints={https://10.0.0.1:2379},tls.secretName=tls")
			}
			made := objects(t, template(t, "", values...))
			p := startPod(t, c, 1, made)
			etcdtest.OK(t, c.Fragment(t.Context(), 8))
			p.awaitDue(t, 3)

			var log []byte
			for _, cmd := range jobCommands(t, p, made["CronJob"]) {
				out, err := cmd.CombinedOutput()
				if log = append(log, out...); err != nil {
					t.Errorf("%v: %s", err, out)
				}
			}
			if n := bytes.Count(log, []byte(", freed ")); n != 3 || bytes.Contains(log, []byte("scheduled_defrag")) {
				t.Errorf("%d members were defragmented:\n%s", n, log)
			}
			p.awaitDue(t, 0)
		})
	}
}

// awaitDue waits until the exporter reports that n of the three members of its first cluster need a defragmentation.
func (p *pod) awaitDue(t *testing.T, n int) {
	t.Helper()
	etcdtest.Eventually(t, startLimit, fmt.Sprint(n, " members are due"), func() bool {
		text, _ := p.metrics(t.Context()) // A failed scrape has no members.
		counts := map[string]int{}
		for line := range strings.Lines(text) {
			if strings.HasPrefix(line, `etcd_monitor_member_defrag_due{cluster="default",`) {
				counts[strings.Fields(line)[1]]++
			}
		}
		return counts["1"] == n && counts["0"] == 3-n
	})
}

// TestKubernetesDefragJobPagesNobody runs both jobs of the chart at once on the etcd of a real API server, through which
// a client writes. A real Prometheus evaluates the chart's rules meanwhile.
func TestKubernetesDefragJobPagesNobody(t *testing.T) {
	suite.Kubernetes(t)
	underLoad(t)
	k := startControlPlane(t)
	manifest := template(t, "", "preset=kubeadm,backup.enabled=true,prometheusOperator.enabled=true", withDefrag)
	made, jobs := objects(t, manifest), ofKind(documents(t, manifest), "CronJob")
	k.apply(t, string(template(t, "defrag.yaml", "preset=kubeadm", withDefrag)), "--dry-run=server", "--validate=strict")

	backups := t.TempDir()
	data := in[object](t, made["ConfigMap"], "data")
	data["etcd-monitor.yml"] = strings.ReplaceAll(data["etcd-monitor.yml"].(string), "/backup", backups)
	p := startPod(t, k.etcd, 0, made)
	pages := watchPages(t, p, groupsIn(t, documents(t, manifest)))

	etcdtest.OK(t, k.etcd.Fragment(t.Context(), 100))
	p.awaitDue(t, 3)
	stopWrites := k.writes(t)

	// The backups follow each other for as long as the defragmentation takes.
	defrag := jobCommands(t, p, jobs[1])[0]
	var log bytes.Buffer
	defrag.Stdout, defrag.Stderr = &log, &log
	ended := make(chan error, 1)
	go func() { ended <- defrag.Run() }()
	for len(ended) == 0 {
		if out, err := jobCommands(t, p, jobs[0])[0].CombinedOutput(); err != nil {
			t.Errorf("the backup: %v: %s", err, out)
		}
	}

	err := <-ended
	t.Logf("the job:\n%s", &log)
	if n := bytes.Count(log.Bytes(), []byte(", freed ")); err != nil || n != 3 {
		t.Errorf("%d members were defragmented: %v", n, err)
	}
	if failed := stopWrites("the job"); len(failed) > 0 {
		t.Errorf("the API server failed to write: %q", failed)
	}
	p.awaitDue(t, 0)
	if got := pages(); len(got) > 0 {
		t.Errorf("these pages fired: %q", got)
	}
	if saved, err := os.ReadDir(filepath.Join(backups, "default")); len(saved) == 0 {
		t.Errorf("there is no backup: %v", err)
	}
}

// watchPages starts a Prometheus that scrapes the pod. The returned function waits until no page is pending, and lists
// those that have fired.
func watchPages(t *testing.T, p *pod, groups []any) func() []string {
	t.Helper()
	server := &prometheus{dir: t.TempDir()}
	writeJSON(t, filepath.Join(server.dir, "rules.json"), object{"groups": groups})
	writeJSON(t, filepath.Join(server.dir, "prometheus.yml"), object{
		"global": object{"scrape_interval": "5s", "evaluation_interval": "5s"}, "rule_files": []string{"rules.json"},
		"scrape_configs": []object{{
			"job_name": "etcd-monitor", "honor_labels": true, "static_configs": []object{{"targets": []string{strings.TrimPrefix(p.url, "http://")}}},
		}},
	})
	server.start(t)

	query := func(expr string) []string {
		found, err := grafanatest.Prometheus{URL: server.url}.Instant(t.Context(), expr, time.Now())
		etcdtest.OK(t, err)
		return lists.Map(found, grafanatest.Series.String)
	}
	etcdtest.Eventually(t, startLimit, "the rules see the cluster", func() bool { return len(query("etcd_monitor:db_size_bytes")) == 3 })

	return func() []string {
		etcdtest.Eventually(t, 5*startLimit, "the rules have seen the end, and no page is pending", func() bool {
			return len(query("etcd_monitor:db_size_bytes < 64e6")) == 3 && len(query(`ALERTS{severity="critical",alertstate="pending"}`)) == 0
		})
		return query(`last_over_time(ALERTS{severity="critical",alertstate="firing"}[1h])`)
	}
}
