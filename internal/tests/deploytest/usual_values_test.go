package deploytest

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// usualValues has every value that most charts offer, and labels that collide with the chart's.
const usualValues = "--values=" + testdata + "usual-values.yaml"

// usualSites have every kind of object and container between them.
var usualSites = []string{
	"--set=preset=talos,backup.enabled=true,alertmanager.receivers.critical.webhookConfigs[0].url=http://127.0.0.1/",
	"--set=preset=external,operator.enabled=true,storage.file.enabled=true,replicas=1,alertmanager.config=a",
	"--set=endpoints={a:1},backup.enabled=true,backup.address=s3://bucket/a",
}

func sameYAML(t *testing.T, what string, got any, want string) {
	t.Helper()
	if want := decode(t, "value: "+want)["value"]; !reflect.DeepEqual(got, want) {
		t.Errorf("%s is\n%v, want\n%v", what, got, want)
	}
}

func TestChartKeepsCommonLabelsOutOfSelectors(t *testing.T) {
	suite.Kubernetes(t)
	for _, site := range usualSites {
		flags := []string{site, "--set=prometheusOperator.enabled=true"}
		plain := map[string]object{}
		for _, o := range render(t, "a", chart, flags...) {
			plain[identity(t, o)] = o
		}

		for _, o := range render(t, "a", chart, append(flags, usualValues)...) {
			before := plain[identity(t, o)]
			if before == nil {
				continue // one of extraManifests
			}

			labels := in[object](t, o, "metadata", "labels")
			own, _ := in[object](t, before, "metadata")["labels"].(object)
			for name, value := range own {
				if labels[name] != value {
					t.Errorf("%s has %s=%v instead of %v", identity(t, o), name, labels[name], value)
				}
			}
			if labels["owner"] != "007" {
				t.Errorf("%s has the labels %v", identity(t, o), labels)
			}

			spec, _ := o["spec"].(object)
			earlier, _ := before["spec"].(object)
			if got, want := fmt.Sprint(spec["selector"], spec["podSelector"]), fmt.Sprint(earlier["selector"], earlier["podSelector"]); got != want {
				t.Errorf("%s selects %s instead of %s", identity(t, o), got, want)
			}
		}
	}
}

func TestChartMergesUsualValuesIntoPods(t *testing.T) {
	suite.Kubernetes(t)
	made := objects(t, template(t, "", usualSites[0], usualValues))
	exporter, job := podOf(t, made["DaemonSet"]), podOf(t, made["CronJob"])

	const runsEtcd = "{key: node-role.kubernetes.io/control-plane, operator: Exists}"
	const nodes = `nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [
		{matchExpressions: [{key: zone, operator: Exists}, ` + runsEtcd + `]},
		{matchFields: [{key: metadata.name, operator: In, values: [cp-1]}], matchExpressions: [` + runsEtcd + `]}]}}`
	const apart = "podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone, labelSelector: {matchLabels: {owner: '007'}}}]}"
	sameYAML(t, "the exporter's affinity", exporter["affinity"], "{"+nodes+", "+apart+"}")
	sameYAML(t, "the job's affinity", job["affinity"], "{"+nodes+"}")

	const seccomp, locked = "seccompProfile: {type: RuntimeDefault}", "allowPrivilegeEscalation: false, readOnlyRootFilesystem: false"
	sameYAML(t, "the exporter's pod", exporter["securityContext"], "{runAsUser: 60, runAsGroup: 0, runAsNonRoot: true, fsGroup: 2000000, "+seccomp+"}")
	sameYAML(t, "the job's pod", job["securityContext"], "{runAsUser: 0, runAsGroup: 0, runAsNonRoot: false, fsGroup: 2000000, "+seccomp+"}")
	sameYAML(t, "the exporter", in[object](t, exporter, "containers", 0, "securityContext"), "{"+locked+", runAsNonRoot: true, capabilities: {drop: [ALL], add: [KILL]}}")
	sameYAML(t, "the job", in[object](t, job, "containers", 0, "securityContext"), "{"+locked+", capabilities: {drop: [ALL], add: [DAC_READ_SEARCH, KILL]}}")

	for _, pod := range []object{exporter, job} {
		for _, part := range []string{"name:GOMEMLIMIT value:100MiB", "name:GOMEMLIMIT", "mountPath:/ca name:ca", "configMap:map[name:ca] name:ca", "@sha256:0123"} {
			if strings.Count(fmt.Sprint(pod), part) != 1 {
				t.Errorf("%q is not once in %v", part, pod)
			}
		}
	}

	const selector = "app.kubernetes.io/name: etcd-monitor, app.kubernetes.io/instance: etcd-monitor"
	sameYAML(t, "the pod's labels", in[object](t, made["DaemonSet"], "spec", "template", "metadata", "labels"),
		"{"+selector+", app.kubernetes.io/part-of: etcd-monitor, owner: '007', tier: pod}")

	external := podOf(t, objects(t, template(t, "workload.yaml", usualSites[1], usualValues))["Deployment"])
	sameYAML(t, "the spread", external["topologySpreadConstraints"],
		"[{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {"+selector+"}}}]")
	if n := strings.Count(fmt.Sprint(external), "readOnlyRootFilesystem:false"); n != 3 {
		t.Errorf("%d of three containers have the security context", n)
	}
}

func TestChartKeepsUserAndRunAsNonRootConsistent(t *testing.T) {
	suite.Kubernetes(t)
	for _, value := range []string{"podSecurityContext", "securityContext"} {
		pod := podOf(t, objects(t, template(t, "workload.yaml", "endpoints={a:1}", value+".runAsUser=0"))["Deployment"])
		if in[bool](t, pod, "securityContext", "runAsNonRoot") {
			t.Errorf("%s: the kubelet would not start %v", value, pod)
		}

		if _, err := templated(t, "", "preset=kubeadm", value+".runAsNonRoot=true"); err == nil || !strings.Contains(err.Error(), "set tls.secretName") {
			t.Errorf("%s: %v", value, err)
		}
		template(t, "", "preset=kubeadm,tls.secretName=a", value+".runAsNonRoot=true")
	}
}

func TestChartTemplatesOnlyTheExtraManifestsThatAreStrings(t *testing.T) {
	suite.Kubernetes(t)
	var texts []string
	for _, o := range documents(t, template(t, "extra.yaml", "preset=talos", usualValues)) {
		texts = append(texts, in[string](t, o, "data", "text"))
	}
	if got := strings.Join(texts, ", "); got != "{{ $labels.cluster }}, etcd-monitor" {
		t.Errorf("the texts are %s", got)
	}
}

// Unlike Helm, kustomize refuses a key that is repeated.
func TestChartPassesKustomize(t *testing.T) {
	suite.Kubernetes(t)
	for _, site := range usualSites {
		offline := &controlPlane{programs: tools(t), dir: t.TempDir()}
		all := template(t, "", site, usualValues, "dashboards.enabled=true,prometheusOperator.enabled=true")
		etcdtest.OK(t, os.WriteFile(filepath.Join(offline.dir, "all.yaml"), all, 0o600))
		offline.write(t, "kustomization.yaml", "resources: [all.yaml]\n")

		if got, want := len(documents(t, []byte(offline.kubectl(t, "kustomize", offline.dir)))), len(documents(t, all)); got != want {
			t.Errorf("%s: %d of %d objects are left", site, got, want)
		}
	}
}
