package deploytest

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// presets are the chart values for each manifest in deploy/kubernetes.
var presets = map[string][]string{
	"kubeadm": {"preset=kubeadm"},
	"k3s":     {"preset=k3s"},
	"rke2":    {"preset=rke2"},
	"talos":   {"preset=talos"},
	"kops":    {"preset=kops"},
	"external": {
		"preset=external", "clusterName=external", "tls.secretName=etcd-monitor-tls",
		"endpoints={https://10.0.0.1:2379,https://10.0.0.2:2379,https://10.0.0.3:2379}",
	},
}

// tools returns the directory with the programs of a control plane, which make
// test-kubernetes gets from tools/kubernetes.sh.
func tools(t *testing.T) string {
	t.Helper()
	suite.Starts(t, "Kubernetes")

	path := os.Getenv("ETCD_MONITOR_KUBERNETES")
	if path == "" {
		t.Skip("needs Helm and a control plane: make test-kubernetes")
	}
	return path
}

// withoutLoad is set by make test-kubernetes SHORT=1.
var withoutLoad = os.Getenv("ETCDTEST_NO_LOAD") != ""

// underLoad marks a test that takes minutes and both processors.
func underLoad(t *testing.T) {
	t.Helper()
	if withoutLoad {
		t.Skip("puts load on the control plane: make test-kubernetes runs it without SHORT=1")
	}
}

// template returns the output of "helm template" for the chart, or for one of
// its templates.
func template(t *testing.T, only string, values ...string) []byte {
	t.Helper()
	out, err := templated(t, only, values...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func templated(t *testing.T, only string, values ...string) ([]byte, error) {
	t.Helper()
	args := []string{"template", "etcd-monitor", chart, "--set=dashboards.enabled=false"}
	if only != "" {
		args = append(args, "--show-only=templates/"+only)
	}
	for _, v := range values {
		if !strings.HasPrefix(v, "--") {
			v = "--set=" + v
		}
		args = append(args, v)
	}
	cmd := suite.Command(t, filepath.Join(tools(t), "helm"), args...)
	var errors strings.Builder
	cmd.Stderr = &errors
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("helm %s: %w: %s", args, err, errors.String())
	}
	return out, nil
}

// The manifests for kubectl are generated from the chart.
func TestManifestsMatchRenderedChart(t *testing.T) {
	suite.Kubernetes(t)
	same := func(name, only string, values ...string) {
		// Versions of Helm differ in the blank lines after a document.
		text := regexp.MustCompile(`\n+(---\n|$)`).ReplaceAll(template(t, only, append(values, "--namespace=default")...), []byte("\n$1"))
		// They are for any namespace, which kubectl is given. The hints are about Helm's values.
		text = regexp.MustCompile(`(?m)^(  namespace: default|# No .*helm template.*)\n`).ReplaceAll(text, nil)
		head := "# Generated from the Helm chart by `make manifests`. See docs/kubernetes.md.\n"
		golden.Check(t, "kubernetes/"+name+".yaml", append([]byte(head), text...))
	}
	for preset, values := range presets {
		same(preset, "", values...)
	}
	same("servicemonitor", "servicemonitor.yaml", "preset=kubeadm", "prometheusOperator.enabled=true")
}

// The chart's rules equal the output of "etcd-monitor render".
func TestChartRulesMatchRenderCommandOutput(t *testing.T) {
	suite.Kubernetes(t)
	made := documents(t, template(t, "prometheusrule.yaml", "preset=kubeadm", "prometheusOperator.enabled=true", "prometheusOperator.nativeRules=true",
		"config.etcd.data_volume=", "prometheusOperator.runbooks=https://runbooks.example.com/etcd", "prometheusOperator.grafana=https://grafana.example.com"))
	var want []any
	for _, name := range []string{rules.Exporter, rules.Native} {
		text, err := rules.Manifest{}.Render(name, rules.Options{NoHelpers: true, Links: rules.Links{Runbooks: "https://runbooks.example.com/etcd", Dashboards: "https://grafana.example.com"}})
		if err != nil {
			t.Fatal(err)
		}
		want = append(want, in[[]any](t, objects(t, text)["PrometheusRule"], "spec", "groups")...)
	}
	sameGroups(t, withoutCommands(groupsIn(t, made)...), withoutCommands(want...))
}

// If receivers are configured, the operator selects alerts by the label
// `namespace`.
func TestChartRoutesAlertsWithAlertmanagerConfig(t *testing.T) {
	suite.Kubernetes(t)
	values := []string{
		"preset=kubeadm", "prometheusOperator.enabled=true",
		"alertmanager.receivers.critical.slackConfigs[0].channel=etcd", "alertmanager.receivers.critical.slackConfigs[0].apiURL.name=slack",
	}
	groups := groupsIn(t, documents(t, template(t, "prometheusrule.yaml", values...)))
	alerts := 0
	for _, g := range groups {
		for _, r := range in[[]any](t, g.(object), "rules") {
			labels, _ := r.(object)["labels"].(object)
			if _, isAlert := r.(object)["alert"]; isAlert != (labels["namespace"] != nil) {
				t.Errorf("namespace in %v", r)
			} else if isAlert {
				alerts++
			}
		}
	}
	if alerts < 40 {
		t.Errorf("%d alerts", alerts)
	}
	delivery := objects(t, template(t, "alertmanager.yaml", values...))["AlertmanagerConfig"]
	var shipped object
	if err := yaml.Unmarshal(read(t, "../rules/alertmanager.yml"), &shipped); err != nil {
		t.Fatal(err)
	}
	var mute []string
	for _, r := range in[[]any](t, delivery, "spec", "inhibitRules") {
		mute = append(mute, matchers(t, r.(object), "sourceMatch", "targetMatch"))
	}
	var want []string
	for _, r := range in[[]any](t, shipped, "inhibit_rules") {
		text := ""
		for _, side := range []string{"source_matchers", "target_matchers"} {
			for _, m := range in[[]any](t, r.(object), side) {
				text += m.(string) + "\n"
			}
		}
		want = append(want, text)
	}
	if !slices.Equal(mute, want) {
		t.Errorf("inhibition rules\n%s\nwant\n%s", mute, want)
	}
}

func TestChartDerivesGroupIntervalFromDedupWindow(t *testing.T) {
	suite.Kubernetes(t)
	for _, c := range []struct{ window, pages, others string }{
		{pages: "1m", others: "5m"},
		{window: "5m", pages: "5m", others: "5m"},
		{window: "1d", pages: "1d", others: "1d"},
		{window: "0d1.5m", pages: "0d90s", others: "0d90s"},
		{window: "1.5m", pages: "90s", others: "90s"},
	} {
		values := []string{"preset=kubeadm", "alertmanager.receivers.critical.webhookConfigs[0].url=http://127.0.0.1/"}
		if c.window != "" {
			values = append(values, "config.alerts.dedup_window="+c.window)
		}
		delivery := objects(t, template(t, "alertmanager.yaml", values...))["AlertmanagerConfig"]

		pages := in[string](t, delivery, "spec", "route", "routes", 0, "groupInterval")
		others := in[string](t, delivery, "spec", "route", "groupInterval")
		if pages != c.pages || others != c.others {
			t.Errorf("%s for pages and %s for others, want %+v", pages, others, c)
		}
	}
}

// A complete configuration of Alertmanager finds its templates where the operator
// mounts the Secret, which is not the directory of the configuration.
func TestChartStoresAlertmanagerConfigInSecret(t *testing.T) {
	suite.Kubernetes(t)
	secret := objects(t, template(t, "alertmanager.yaml", "preset=kubeadm", "alertmanager.namespace=monitoring", "--set-file=alertmanager.config=../rules/alertmanager.yml"))["Secret"]
	if got := in[string](t, secret, "metadata", "namespace"); got != "monitoring" {
		t.Errorf("the Secret is in the namespace %q", got)
	}
	var config object
	if err := yaml.Unmarshal([]byte(in[string](t, secret, "stringData", "alertmanager.yaml")), &config); err != nil {
		t.Fatal(err)
	}
	if got := in[[]any](t, config, "templates"); !reflect.DeepEqual(got, []any{"/etc/alertmanager/config/*.tmpl"}) {
		t.Errorf("templates: %v", got)
	}
}

// Grafana's sidecar may look for dashboards in one namespace only.
func TestChartPutsDashboardsInConfiguredNamespace(t *testing.T) {
	suite.Kubernetes(t)
	for value, want := range map[string]string{"": "own", "cattle-dashboards": "cattle-dashboards"} {
		made := objects(t, template(t, "dashboards.yaml", "preset=kubeadm", "dashboards.enabled=true", "--namespace=own", "dashboards.namespace="+value))["ConfigMap"]
		if got, _ := in[object](t, made, "metadata")["namespace"].(string); got != want {
			t.Errorf("the dashboards are in the namespace %q, want %q", got, want)
		}
	}
}

// Relabelings of the user come after ours, which stay.
func TestChartAppendsUserRelabelings(t *testing.T) {
	suite.Kubernetes(t)
	made := objects(t, template(t, "servicemonitor.yaml", "preset=kubeadm", "prometheusOperator.enabled=true",
		"prometheusOperator.endpoint.relabelings[0].targetLabel=region", "prometheusOperator.endpoint.metricRelabelings[0].targetLabel=region"))["ServiceMonitor"]
	for _, key := range []string{"relabelings", "metricRelabelings"} {
		steps := in[[]any](t, made, "spec", "endpoints", 0, key)
		if last := steps[len(steps)-1].(object); len(steps) != 4 || last["targetLabel"] != "region" {
			t.Errorf("%s: %v", key, steps)
		}
	}
}

// A path in the external URL would also move the paths of probes and metrics.
func TestChartRejectsExternalURLWithPath(t *testing.T) {
	suite.Kubernetes(t)
	if _, err := templated(t, "", "preset=kubeadm", "config.api.external_url=https://m.example.com/etcd"); err == nil || !strings.Contains(err.Error(), "must not have a path") {
		t.Errorf("a path: %v", err)
	}
	template(t, "", "preset=kubeadm", "config.api.external_url=https://m.example.com/")
}

// The chart mounts what the storage of history needs, and rejects a file that
// several pods would have to share.
func TestChartConfiguresHistoryStorage(t *testing.T) {
	suite.Kubernetes(t)
	const claim, directory = "etcd-monitor-history", "/var/lib/etcd-monitor"
	external := []string{"preset=external", "endpoints={https://10.0.0.1:2379}", "tls.secretName=tls"}
	for _, tt := range []struct {
		values         []string
		storage, mount string // in the configuration; in the pod
		volume         string
	}{
		{append([]string{"storage.file.enabled=true", "replicas=1"}, external...), directory + "/history.db", directory, claim},
		{append([]string{"storage.file.enabled=true", "replicas=1", "storage.file.volume.persistentVolumeClaim.claimName=mine"}, external...), directory + "/history.db", directory, "mine"},
		{[]string{"storage.file.enabled=true", "preset=kubeadm"}, directory + "/history.db", directory, "DirectoryOrCreate"},
		{append([]string{"storage.postgresql.host=db", "storage.postgresql.secretName=db-login", "config.storage.postgresql.port=6432"}, external...), "port:6432", "/etc/etcd-monitor/storage", "db-login"},
		{append([]string{"storage.postgresql.host=db", "storage.postgresql.secretName=db-login", "backup.enabled=true", "backup.volume.persistentVolumeClaim.claimName=backup"}, external...), "password_file:/etc/etcd-monitor/storage/password", "/etc/etcd-monitor/storage", "db-login"},
	} {
		made := objects(t, template(t, "", tt.values...))
		workload := made["Deployment"]
		if workload == nil {
			workload = made["DaemonSet"]
		}
		pods := []any{in[object](t, workload, "spec", "template", "spec")}
		if job := made["CronJob"]; job != nil { // it reads the same configuration
			pods = append(pods, in[object](t, job, "spec", "jobTemplate", "spec", "template", "spec"))
		}
		for _, pod := range pods {
			if text := fmt.Sprint(pod); !strings.Contains(text, "mountPath:"+tt.mount+" ") || !strings.Contains(text, tt.volume) {
				t.Errorf("%s: %s", tt.values, text)
			}
		}
		var config object
		if err := yaml.Unmarshal([]byte(in[string](t, made["ConfigMap"], "data", "etcd-monitor.yml")), &config); err != nil {
			t.Fatal(err)
		}
		if text := fmt.Sprint(config["storage"]); !strings.Contains(text, tt.storage) {
			t.Errorf("%s: %s", tt.values, text)
		}
		if made["PersistentVolumeClaim"] != nil && in[string](t, made["PersistentVolumeClaim"], "metadata", "name") != tt.volume || (made["PersistentVolumeClaim"] != nil) != (tt.volume == claim) {
			t.Errorf("%s: the claim is %v", tt.values, made["PersistentVolumeClaim"])
		}
		if in[string](t, workload, "spec", "template", "metadata", "annotations", "checksum/storage") == "" {
			t.Errorf("%s: running pods would not notice a change", tt.values)
		}
	}
	for want, values := range map[string][]string{
		"only a single pod":           append([]string{"storage.file.enabled=true"}, external...),
		"postgresql, not both":        append([]string{"storage.file.enabled=true", "replicas=1", "storage.postgresql.host=db"}, external...),
		"would replace it":            {"preset=kubeadm", "config.clusters[0].name=billing", "config.clusters[0].endpoints={http://10.0.0.1:2379}"},
		"set storage.file.volume":     {"storage.file.enabled=true", "preset=kubeadm", "tls.secretName=tls"},
		"if you use Talos":            {"storage.file.enabled=true", "preset=talos"},
		"set backup.volume":           append([]string{"backup.enabled=true"}, external...),
		"additional properties 'hst'": append([]string{"storage.postgresql.hst=db"}, external...),
	} {
		if _, err := templated(t, "", values...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", values, err, want)
		}
	}
}

// A job that hangs ends, because the CronJob starts no other one before.
func TestBackupJobHasDeadline(t *testing.T) {
	suite.Kubernetes(t)
	for value, want := range map[string]string{"backup.keep=1": "7200", "backup.activeDeadlineSeconds=null": "7200", "backup.activeDeadlineSeconds=600": "600"} {
		job := objects(t, template(t, "backup.yaml", "preset=kubeadm", "backup.enabled=true", value))["CronJob"]
		if got := fmt.Sprint(in[object](t, job, "spec", "jobTemplate", "spec")["activeDeadlineSeconds"]); got != want {
			t.Errorf("%s: %s seconds, want %s", value, got, want)
		}
	}
	if _, err := templated(t, "", "preset=kubeadm", "backup.activeDeadlineSeconds=0"); err == nil || !strings.Contains(err.Error(), "activeDeadlineSeconds") {
		t.Errorf("no time at all: %v", err)
	}
}

// With an object store, the job and the monitor have the access keys, and no backup stays
// on the node.
func TestChartBacksUpToObjectStore(t *testing.T) {
	suite.Kubernetes(t)
	made := objects(t, template(t, "", "preset=kubeadm", "backup.enabled=true", "backup.address=s3://bucket/etcd", "backup.secretName=backup-keys"))
	if config := in[string](t, made["ConfigMap"], "data", "etcd-monitor.yml"); !strings.Contains(config, "directory: s3://bucket/etcd") {
		t.Errorf("the location is missing: %s", config)
	}
	for _, pod := range []object{
		in[object](t, made["DaemonSet"], "spec", "template", "spec"),
		in[object](t, made["CronJob"], "spec", "jobTemplate", "spec", "template", "spec"),
	} {
		if text := fmt.Sprint(pod); !strings.Contains(text, "secretRef:map[name:backup-keys]") || !strings.Contains(text, "emptyDir") || strings.Contains(text, "/var/lib/etcd-backup") {
			t.Error(text)
		}
	}
}

// The backup job can read the key of every preset, also if it belongs to another
// user, and has a container with a valid name for each cluster.
func TestChartBackupJobCanReadKeysAndHasValidNames(t *testing.T) {
	suite.Kubernetes(t)
	clusters := func(names ...string) []string {
		values := []string{"preset=external", "backup.volume.persistentVolumeClaim.claimName=backup"}
		for i, name := range names {
			values = append(values, fmt.Sprintf("config.clusters[%d].name=%s", i, name), fmt.Sprintf("config.clusters[%d].endpoints={http://10.0.0.1:2379}", i))
		}
		return values
	}
	long := strings.Repeat("long", 20)
	for _, tt := range []struct {
		values       []string
		capabilities string
		containers   string // a regular expression
	}{
		{[]string{"preset=kops"}, "map[drop:[ALL]]", "default default-events"},
		{[]string{"preset=talos"}, "map[add:[DAC_READ_SEARCH] drop:[ALL]]", "default"},
		{[]string{"preset=talos", "tls.secretName=tls"}, "map[drop:[ALL]]", "default"},
		{clusters("prod", "PROD", "prod!", "生产", "測試", long+"1", long+"2"), "map[drop:[ALL]]", `prod prod-\w{8} prod-\w{8} \w{8} \w{8} [long]{54}-\w{8} [long]{54}-\w{8}`},
		{[]string{"preset=external", "backup.volume.nfs.server=nas", "config.etcd.endpoints={http://10.0.0.1:2379}"}, "map[drop:[ALL]]", "default"},
	} {
		job := objects(t, template(t, "backup.yaml", append([]string{"backup.enabled=true"}, tt.values...)...))["CronJob"]
		var names []string
		for _, c := range in[[]any](t, job, "spec", "jobTemplate", "spec", "template", "spec", "containers") {
			names = append(names, in[string](t, c.(object), "name"))
			if got := fmt.Sprint(in[object](t, c.(object), "securityContext", "capabilities")); got != tt.capabilities {
				t.Errorf("%s: capabilities %s, want %s", tt.values, got, tt.capabilities)
			}
		}
		if got := strings.Join(names, " "); !regexp.MustCompile("^"+tt.containers+"$").MatchString(got) || len(slices.Compact(slices.Sorted(slices.Values(names)))) != len(names) {
			t.Errorf("%s: containers %s, want %s", tt.values, got, tt.containers)
		}
	}
}

// The backup job runs a census of the backup only if backup.census is set.
func TestChartRunsBackupCensusOnlyIfEnabled(t *testing.T) {
	suite.Kubernetes(t)
	for value, want := range map[string]bool{"true": true, "false": false} {
		job := template(t, "backup.yaml", "preset=kubeadm", "backup.enabled=true", "backup.census="+value)
		if got := strings.Contains(string(job), "--census]"); got != want {
			t.Errorf("backup.census=%s: %s", value, job)
		}
	}
}

// Prometheus rejects a timeout longer than the interval.
func TestChartScrapeTimeoutNeverExceedsInterval(t *testing.T) {
	suite.Kubernetes(t)
	for interval, want := range map[string]any{"5s": nil, "9000ms": nil, "10s": "10s", "1m": "10s"} {
		monitor := objects(t, template(t, "servicemonitor.yaml", "preset=kubeadm", "prometheusOperator.enabled=true", "prometheusOperator.interval="+interval))["ServiceMonitor"]
		if got := in[object](t, monitor, "spec", "endpoints", 0)["scrapeTimeout"]; got != want {
			t.Errorf("interval %s: timeout %v, want %v", interval, got, want)
		}
	}
}

// In a values file, a section whose lines are all comments is null.
func TestChartAcceptsNullSectionsInValues(t *testing.T) {
	suite.Kubernetes(t)
	values := []string{"preset=kubeadm", "prometheusOperator.enabled=true"}
	want := template(t, "", values...)
	for _, null := range []string{
		"access=null,alertmanager=null,backup=null,config=null,storage=null,tls=null",
		"access.tls=null,alertmanager.labels=null,backup.volume=null,dashboards.labels=null,prometheusOperator.endpoint=null,prometheusOperator.labels=null,storage.file=null,storage.postgresql=null",
	} {
		if got := template(t, "", append(values, null)...); !bytes.Equal(got, want) {
			t.Errorf("%s: %s", null, got)
		}
	}
	template(t, "dashboards.yaml", "preset=kubeadm", "dashboards.enabled=true", "dashboards.labels=null")
	if _, err := templated(t, "", "preset=kubeadm", "image=null"); err == nil || !strings.Contains(err.Error(), "missing property 'image'") {
		t.Errorf("without an image: %v", err)
	}
}

// matchers returns the matchers of an inhibition rule, as in Alertmanager's own
// configuration.
func matchers(t *testing.T, rule object, sides ...string) string {
	t.Helper()
	text := ""
	for _, side := range sides {
		for _, m := range in[[]any](t, rule, side) {
			m := m.(object)
			text += in[string](t, m, "name") + " " + in[string](t, m, "matchType") + ` "` + in[string](t, m, "value") + "\"\n"
		}
	}
	return text
}
