package deploytest

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

const (
	managedQuota = 24 << 20
	noSpace      = "database space exceeded"
)

// managed is a control plane of which only the API server is used, and its scrapes so far.
type managed struct {
	*controlPlane
	client  *http.Client
	rules   string
	created int
	scrapes []map[string]string // values by series
}

// TestKubernetesManaged fills the etcd of a real API server with ConfigMaps, and follows the
// runbooks. The alerts wait for minutes, so the real scrapes are replayed with promtool on a
// stretched time axis: two minutes apart, whenever they were taken.
func TestKubernetesManaged(t *testing.T) {
	suite.Kubernetes(t)
	m := startManaged(t)
	for range 10 {
		etcdtest.OK(t, m.create(t, 1, 10))
		m.scrape(t)
	}
	healthy := m.now()
	m.follow(t, "EtcdAPIServerWritesFailing", false)
	for _, name := range []string{"chosen", "kept"} {
		for _, namespace := range []string{"kube-public", "default"} {
			m.apply(t, fmt.Sprintf("{apiVersion: v1, kind: ConfigMap, metadata: {name: %s, namespace: %s, labels: {app: %[1]s}}}", name, namespace))
		}
	}

	m.fill(t)
	filled := m.now()
	for range 10 {
		if err := m.create(t, 8, 64<<10); err == nil || !strings.Contains(err.Error(), noSpace) {
			t.Fatalf("a write to the full database: %v", err)
		}
		m.scrape(t)
	}
	m.replay(t, healthy, filled)

	for _, runbook := range []string{"WritesFailing", "RequestsSlow", "MetricsMissing", "DatabaseNearQuota"} {
		m.follow(t, "EtcdAPIServer"+runbook, true)
	}
	left := m.get(t, "{range .items[*]}{.metadata.namespace}/{.metadata.name} {end}", "configmaps", "--all-namespaces", "--selector=app")
	if left != "default/chosen default/kept kube-public/kept " {
		t.Errorf("the runbook must delete only kube-public/chosen, but left %s", left)
	}
}

func startManaged(t *testing.T) *managed {
	t.Helper()
	options := secured()
	options.Members, options.QuotaBytes = 1, managedQuota
	m := &managed{controlPlane: startAPIServer(t, options, "--etcd-count-metric-poll-period=2s", "--etcd-db-metric-poll-interval=50ms")}

	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(read(t, m.file("server/apiserver.crt")))
	m.client = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, MaxIdleConnsPerHost: writers, DisableCompression: true}}
	t.Cleanup(m.client.CloseIdleConnections)

	text, err := rules.Render(rules.APIServer, rules.Options{})
	etcdtest.OK(t, err)
	text, err = rules.Quotas{"": managedQuota}.Apply(text)
	etcdtest.OK(t, err)
	m.rules = string(text)

	m.becomes(t, "default kube-public", "{.items[*].metadata.name}", "namespaces", "default", "kube-public")
	return m
}

func (m *managed) request(t *testing.T, method, path, body string) (string, error) {
	req, err := http.NewRequestWithContext(t.Context(), method, "https://"+m.server+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	req.Header.Set("Authorization", "Bearer "+adminToken)
	resp, err := m.client.Do(req)
	if err != nil {
		return "", err
	}
	defer func() { _ = resp.Body.Close() }()

	text, err := io.ReadAll(resp.Body)
	if resp.StatusCode >= 300 {
		return "", fmt.Errorf("%s: %s", resp.Status, text)
	}
	return string(text), err
}

const writers = 8

// create creates n ConfigMaps of a size in bytes.
func (m *managed) create(t *testing.T, n, size int) error {
	first, data := m.created, strings.Repeat("x", size)
	m.created += n

	var all sync.WaitGroup
	errs := make([]error, writers)
	for w := range writers {
		all.Go(func() {
			for i := w; i < n && errs[w] == nil; i += writers {
				body := fmt.Sprintf(`{"metadata": {"name": "c%05d"}, "data": {"a": %q}}`, first+i, data)
				_, errs[w] = m.request(t, http.MethodPost, "/api/v1/namespaces/default/configmaps", body)
			}
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

// clone stores n copies of a ConfigMap directly in etcd. Through the API server, ten thousand
// would take most of the time of the test.
func (m *managed) clone(t *testing.T, first, n int) {
	t.Helper()
	const prefix, original, perTxn = "/registry/configmaps/default/", "c00000", 101
	client := m.etcd.Client(t)
	resp, err := client.Get(t.Context(), prefix+original)
	if err != nil || len(resp.Kvs) != 1 {
		t.Fatalf("%s: %v, %v", original, resp, err)
	}

	var puts []clientv3.Op
	for i := range n {
		name := fmt.Sprintf("d%05d", first+i) // as long as the original, so that the protobuf stays valid
		puts = append(puts, clientv3.OpPut(prefix+name, strings.ReplaceAll(string(resp.Kvs[0].Value), original, name)))
	}
	for chunk := range slices.Chunk(puts, perTxn) {
		_, err := client.Txn(t.Context()).Then(chunk...).Commit()
		etcdtest.OK(t, err)
	}
}

// fill creates many small objects, and then large ones until etcd rejects them.
func (m *managed) fill(t *testing.T) {
	t.Helper()
	for batch := range 5 {
		m.clone(t, 2020*batch, 2020)
		m.scrape(t)
	}
	etcdtest.Eventually(t, 3*startLimit, "the API server has counted the objects", func() bool {
		return regexp.MustCompile(`(?m)^apiserver_(storage|resource)_objects\{.*"configmaps"\} 101\d\d$`).MatchString(m.metrics(t))
	})

	for step := 0; ; step++ {
		err := m.create(t, 14, 64<<10)
		m.scrape(t)
		if err != nil && strings.Contains(err.Error(), noSpace) {
			break
		}
		if err != nil || step > 100 {
			t.Fatalf("the database is not full after %d steps: %v", step, err)
		}
	}

	if m.estimates() {
		etcdtest.Eventually(t, 3*startLimit, "the API server has estimated the size", func() bool {
			return regexp.MustCompile(`(?m)^apiserver_resource_size_estimate_bytes\{.*"configmaps"\} [1-9][.\d]*e\+07$`).MatchString(m.metrics(t))
		})
	}
}

func (m *managed) metrics(t *testing.T) string {
	t.Helper()
	text, err := m.request(t, http.MethodGet, "/metrics", "")
	etcdtest.OK(t, err)
	return text
}

// scrape keeps the series of all metrics that the rules name. Of the thousands of buckets, which
// would keep promtool busy, it keeps those of ConfigMaps.
func (m *managed) scrape(t *testing.T) {
	t.Helper()
	values, used := map[string]string{}, map[string]bool{}
	for _, name := range regexp.MustCompile(`\b(?:etcd|apiserver)_\w+`).FindAllString(m.rules, -1) {
		used[name] = true
	}
	for line := range strings.Lines(m.metrics(t)) {
		name, _, _ := strings.Cut(line, "{")
		if used[name] && (!strings.HasSuffix(name, "_bucket") || strings.Contains(strings.ToLower(line), "configmap")) {
			end := strings.LastIndex(line, "} ")
			values[line[:end]+`,job="apiserver",instance="a:443"}`] = strings.TrimSpace(line[end+1:])
		}
	}
	m.scrapes = append(m.scrapes, values)
}

// now returns the time of the last scrape in the replay.
func (m *managed) now() string { return fmt.Sprintf("%dm", 2*(len(m.scrapes)-1)) }

// estimates reports whether the API server estimates the sizes of resources, as it does since 1.34.
func (m *managed) estimates() bool {
	for series := range m.scrapes[len(m.scrapes)-1] {
		if strings.HasPrefix(series, "apiserver_resource_size_estimate_bytes{") {
			return true
		}
	}
	return false
}

// inputs returns the scrapes in the format of promtool.
func (m *managed) inputs() []object {
	var all []object
	seen := map[string]bool{}
	for _, scrape := range m.scrapes {
		for series := range scrape {
			if seen[series] {
				continue
			}
			seen[series] = true

			values := make([]string, len(m.scrapes))
			for i, s := range m.scrapes {
				values[i] = cmp.Or(s[series], "_")
			}
			all = append(all, object{"series": series, "values": strings.Join(values, " ")})
		}
	}
	return all
}

// replay checks the alerts before and after the database was filled, and that the dashboard
// has data.
func (m *managed) replay(t *testing.T, healthy, filled string) {
	t.Helper()
	expect := func(at, expr string, labels ...string) object {
		samples := []object{}
		for _, l := range labels {
			samples = append(samples, object{"labels": "{" + l + "}", "value": 1})
		}
		return object{"eval_time": at, "expr": expr, "exp_samples": samples}
	}

	// A busy machine may really be slow.
	const firing = `ALERTS{alertstate="firing",cluster="apiserver",alertname!="EtcdAPIServerRequestsSlow"}`
	want := []string{
		`alertname="EtcdAPIServerDatabaseNearQuota",severity="warning"`, `alertname="EtcdAPIServerDatabaseNearQuota",severity="critical"`,
		`alertname="EtcdAPIServerWritesFailing",severity="warning"`, `alertname="EtcdAPIServerWritesFailing",severity="critical"`,
		`alertname="EtcdAPIServerDatabaseFillingUp",severity="warning"`,
		`alertname="EtcdAPIServerResourceGrowing",severity="info",resource="configmaps"`,
	}
	if m.estimates() {
		want = append(want, `alertname="EtcdAPIServerResourceLarge",severity="warning",resource="configmaps"`)
	}
	tests := []object{
		expect(healthy, `count_over_time(ALERTS{alertstate="firing",alertname!="EtcdAPIServerRequestsSlow"}[1d])`),
		expect(m.now(), "group by (alertname, severity, resource) (count_over_time("+firing+"[1d]))", want...),
		expect(filled, "group by (resource) (topk(1, etcd_apiserver:writes:rate5m))", `resource="configmaps"`),
	}

	d, err := grafanatest.Read(read(t, "../dashboards/apiserver.json"))
	etcdtest.OK(t, err)
	for _, p := range d.ContentPanels() {
		for _, q := range p.Targets {
			if p.Title != "Top resources by size" || m.estimates() {
				tests = append(tests, expect(m.now(), "group(last_over_time(("+strings.ReplaceAll(q.Expr, "$cluster", "apiserver")+")[28m:4m]))", ""))
			}
		}
	}

	text, err := json.Marshal(object{
		"rule_files": []string{"rules.yml"}, "evaluation_interval": "2m",
		"tests": []object{{"interval": "2m", "input_series": m.inputs(), "promql_expr_test": tests}},
	})
	etcdtest.OK(t, err)
	m.write(t, "rules.yml", m.rules)
	m.write(t, "replay.yml", string(text))
	if out, err := suite.Command(t, buildtest.Tool(t, "promtool"), "test", "rules", m.file("replay.yml")).CombinedOutput(); err != nil {
		t.Errorf("promtool: %v\n%s", err, out)
	}
}

var shellBlock = regexp.MustCompile("(?s)```sh\n(.*?)```")

// follow runs every command of a runbook. With a full database, each must print something.
func (m *managed) follow(t *testing.T, runbook string, full bool) {
	t.Helper()
	page, err := docs.Runbook(runbook)
	etcdtest.OK(t, err)
	blocks := shellBlock.FindAllStringSubmatch(string(page), -1)
	if len(blocks) == 0 {
		t.Fatalf("%s has no commands", runbook)
	}

	for _, block := range blocks {
		for line := range strings.Lines(strings.ReplaceAll(strings.TrimSpace(block[1]), "&&\n", "&&")) {
			cmd := suite.Command(t, "bash", "-o", "pipefail", "-c", line)
			cmd.Dir = m.dir
			cmd.Env = append(os.Environ(), "PATH="+m.programs+":"+os.Getenv("PATH"), "KUBECONFIG="+m.file("kubeconfig"), "KUBECACHEDIR="+m.dir,
				"RESOURCE=configmaps", "NAMESPACE=kube-public", "SELECTOR=app=chosen")
			out, err := cmd.CombinedOutput()

			silent := !full || strings.Contains(line, "> to-delete.txt") || strings.Contains(line, "size_estimate") && !m.estimates()
			switch {
			case full && strings.Contains(line, "kubectl create"):
				if !strings.Contains(string(out), noSpace) {
					t.Errorf("%s: %s does not show that the database is full: %s", runbook, line, out)
				}
			case err != nil, len(out) == 0 && !silent:
				t.Errorf("%s: %s: error %v, output %q", runbook, line, err, out)
			}
		}
	}
}
