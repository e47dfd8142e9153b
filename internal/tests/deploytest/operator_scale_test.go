package deploytest

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// tenant is an EtcdCluster with its Secret.
type tenant struct {
	name, endpoint, secretName string
	secret                     map[string]string // nil if there is none
}

func (c tenant) manifest(t *testing.T) string {
	text := fmt.Sprintf("---\n{apiVersion: etcd.clay.io/v1alpha1, kind: EtcdCluster, metadata: {name: %s}, spec: {endpoints: [%q], secureConfig: {tlsSecret: {name: %q}}}}\n", c.name, c.endpoint, c.secretName)
	if c.secret == nil {
		return text
	}
	data, err := json.Marshal(c.secret)
	etcdtest.OK(t, err)
	return fmt.Sprintf("---\n{apiVersion: v1, kind: Secret, metadata: {name: %s}, stringData: %s}\n", c.name, data) + text
}

// mistakes are the ways in which a tenant is broken, with what its status must say.
var mistakes = []struct {
	says string
	make func(*tenant)
}{
	{"omit the namespace", func(c *tenant) { c.secretName = "many/" + c.name }},
	{"is not a valid Secret name", func(c *tenant) { c.secretName = "Login?" }},
	{"does not exist", func(c *tenant) { c.secret = nil }},
	{"contains no credentials", func(c *tenant) { c.secret = map[string]string{"cert": "x"} }},
	{"ca.crt: ", func(c *tenant) { c.secret["ca.crt"] = "no certificate" }},
	{"tls.key", func(c *tenant) { c.secret["tls.key"] = c.secret["ca.crt"] }},
	{"needs key_file", func(c *tenant) { delete(c.secret, "tls.key") }},
	{"needs password_file", func(c *tenant) { c.secret["username"] = "u" }},
	{"99999", func(c *tenant) { c.endpoint = "https://127.0.0.1:99999" }},
	{"endpoints", func(c *tenant) { c.endpoint = "" }},
}

// scales: of 1,000 objects with a Secret each, a tenth is broken. All others are monitored, and
// changes still arrive in time.
func (k *controlPlane) scales(t *testing.T) {
	underLoad(t)
	o := secured()
	o.Members = 1
	c := etcdtest.New(t, o)
	good := map[string]string{"ca.crt": string(read(t, c.CA().File)), "tls.crt": string(read(t, c.ClientCert().CertFile)), "tls.key": string(read(t, c.ClientCert().KeyFile))}

	values := []string{"--namespace=monitoring", "--set=preset=external", "--set=operator.enabled=true", "--set=operator.namespaces={many}"}
	k.kubectl(t, "create", "namespace", "many")
	k.helm(t, append([]string{"install", "etcd-monitor", chart, "--create-namespace"}, values...)...)
	k.kubectl(t, "wait", "--for=condition=Established", "--timeout=1m", "customresourcedefinitions", "etcdclusters.etcd.clay.io")

	var all strings.Builder
	want := map[string]string{} // a part of the condition Monitored, by name
	for i := range 1000 {
		name := fmt.Sprintf("c%03d", i)
		one := tenant{name: name, endpoint: c.Member(0).ClientURL(), secretName: name, secret: maps.Clone(good)}
		want[name] = "True The cluster is monitored under the name many/" + name
		if i%10 == 5 {
			mistake := mistakes[i/10%len(mistakes)]
			mistake.make(&one)
			want[name] = mistake.says
		}
		all.WriteString(one.manifest(t))
	}
	if out, err := k.run(t, all.String(), "kubectl", "create", "--namespace=many", "--validate=false", "--filename=-"); err != nil {
		t.Fatalf("%v: %.2000s", err, out)
	}

	// within waits until the conditions are as wanted. A list of all objects takes much of the
	// processors, so it is only made when the object that is expected last has its condition.
	within := func(limit time.Duration, what, last string) {
		t.Helper()
		const monitored = `{range .items[*]}{.metadata.name}={range .status.conditions[?(@.type=="Monitored")]}{.status} {.message}{end}{"\n"}{end}`
		for began := time.Now(); ; <-time.After(3 * time.Second) {
			one := k.get(t, `{range .status.conditions[?(@.type=="Monitored")]}{.status} {.message}{end}`, "etcdcluster", last, "--namespace=many")
			if !strings.Contains(one, want[last]) && time.Since(began) < limit {
				continue
			}

			missing := maps.Clone(want)
			for line := range strings.Lines(k.get(t, monitored, "etcdclusters", "--namespace=many")) {
				name, condition, _ := strings.Cut(line, "=")
				missing[name] = fmt.Sprintf("%q lacks %q", condition, want[name])
				if strings.Contains(condition, want[name]) {
					delete(missing, name)
				}
			}
			if took := time.Since(began); took > limit {
				t.Fatalf("%s: not within %v, %d are missing: %.1000s", what, limit, len(missing), fmt.Sprint(missing))
			} else if len(missing) == 0 {
				t.Logf("%s: after %v", what, took.Round(time.Second))
				return
			}
		}
	}

	p := k.startReplica(t, "monitoring", objects(t, template(t, "", values...)))
	within(2*time.Minute, "all good objects are monitored, and each bad one says why", "c999")
	p.has(t, time.Minute, "/metrics", `etcd_monitor_cluster_has_quorum{cluster="many/c999"} 1`, true)

	k.kubectl(t, "patch", "etcdcluster", "c085", "--namespace=many", "--type=merge", fmt.Sprintf(`--patch={"spec": {"endpoints": [%q]}}`, c.Member(0).ClientURL()))
	want["c085"] = "True The cluster is monitored under the name many/c085"
	within(30*time.Second, "a changed object", "c085")

	k.kubectl(t, "patch", "secret", "c500", "--namespace=many", `--patch={"stringData": {"ca.crt": "no certificate"}}`)
	want["c500"] = "ca.crt: "
	within(2*time.Minute, "a changed Secret", "c500")

	if usage, err := etcdtest.UsageOf(p.operator.PID()); err == nil {
		t.Logf("the operator: %+v", usage)
	}
	k.helm(t, "uninstall", "etcd-monitor", "--namespace=monitoring", "--wait")
	k.kubectl(t, "delete", "namespace", "many", "--wait=false")
}
