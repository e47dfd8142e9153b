package operator

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic/fake"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcd-monitor/etcd-monitor/api/etcd/v1alpha1"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// object returns an object in the namespace team.
func object(version schema.GroupVersion, kind, name string, content map[string]any) *unstructured.Unstructured {
	o := &unstructured.Unstructured{Object: content}
	o.SetGroupVersionKind(version.WithKind(kind))
	o.SetNamespace("team")
	o.SetName(name)
	return o
}

func etcdCluster(name, secret string) *unstructured.Unstructured {
	c := object(v1alpha1.GroupVersion, "EtcdCluster", name, map[string]any{"spec": map[string]any{
		"endpoints": []any{"a:2379"}, "secureConfig": map[string]any{"tlsSecret": map[string]any{"name": secret}},
	}})
	c.SetUID("1")
	return c
}

func login(password string) *unstructured.Unstructured {
	encoded := base64.StdEncoding.EncodeToString([]byte(password))
	return object(schema.GroupVersion{Version: "v1"}, "Secret", "login", map[string]any{"data": map[string]any{"username": "dQ==", "password": encoded}})
}

// pod is an operator with a fake API server and a fake exporter.
type pod struct {
	*operator

	t    *testing.T
	api  *fake.FakeDynamicClient
	stop func()

	state     atomic.Value // that the exporter reports for every cluster
	stuck     atomic.Value // the hash of a configuration that the exporter does not replace, or ""
	noSecrets atomic.Bool  // the API server fails to return them
}

func newPod(t *testing.T, objects ...runtime.Object) *pod {
	kinds := map[schema.GroupVersionResource]string{clusterResource: "EtcdClusterList", inspectionResource: "EtcdInspectionList"}
	p := &pod{t: t, api: fake.NewSimpleDynamicClientWithCustomListKinds(runtime.NewScheme(), kinds, objects...)}
	p.state.Store("healthy")
	p.stuck.Store("")
	p.api.PrependReactor("get", "secrets", func(a clienttesting.Action) (bool, runtime.Object, error) {
		fails := p.noSecrets.Load() || a.(clienttesting.GetAction).GetName() == "undecryptable"
		return fails, nil, errors.New("internal error")
	})

	dir := t.TempDir()
	exporter := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer token" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		_, _ = fmt.Fprintf(w, `{"state": %q, "summary": "So it is.", "version": "3.6.5", "configuration_hash": %q}`, p.state.Load(), cmp.Or(p.stuck.Load().(string), hashIn(dir)))
	}))
	t.Cleanup(exporter.Close)

	base, token := filepath.Join(dir, "base"), filepath.Join(dir, "token")
	ok(t, os.WriteFile(base, []byte(ownCluster), 0o600))
	ok(t, os.WriteFile(token, []byte("token\n"), 0o600))
	ok(t, Prepare(dir, []byte(ownCluster)))
	p.run(Options{Logger: slog.New(slog.DiscardHandler), Namespaces: []string{"team"}, Config: base, Volume: dir, Exporter: Exporter{URL: exporter.URL, TokenFile: token}})
	return p
}

func hashIn(volume string) string {
	text, _ := os.ReadFile(ConfigFile(volume)) // It may be replaced just now.
	return config.HashOf(text)
}

// run starts the operator, as the holder of the lease, and waits until it is ready.
func (p *pod) run(options Options) {
	o, err := newOperator(options, p.api, p.api)
	ok(p.t, err)
	o.interval, p.operator = 100*time.Millisecond, o
	restarted := p.stop != nil
	if code, _ := p.get("/-/ready"); (code == http.StatusOK) != restarted {
		p.t.Errorf("before the first configuration of this process, restarted %t: %d", restarted, code)
	}

	ctx, end := context.WithCancel(p.t.Context())
	p.stop = sync.OnceFunc(func() { end(); o.running.Wait() })
	p.t.Cleanup(p.stop)
	ok(p.t, o.start(ctx))
	o.running.Go(func() {
		for ctx.Err() == nil {
			o.runReporter(ctx)
		}
	})
	await(p.t, "200", func() string { code, _ := p.get("/-/ready"); return strconv.Itoa(code) })
}

func (p *pod) get(path string) (int, string) {
	answer := httptest.NewRecorder()
	p.handler().ServeHTTP(answer, httptest.NewRequestWithContext(p.t.Context(), http.MethodGet, path, nil))
	return answer.Code, answer.Body.String()
}

// says waits until the status of an object has a text. Conditions are written as Type=Status/Reason: Message.
func (p *pod) says(resource schema.GroupVersionResource, name, text string) {
	p.t.Helper()
	await(p.t, text, func() string {
		object, err := p.api.Resource(resource).Namespace("team").Get(p.t.Context(), name, metav1.GetOptions{})
		if err != nil {
			return err.Error()
		}
		status, _, _ := unstructured.NestedString(object.Object, "status", "phase")
		conditions, _, _ := unstructured.NestedSlice(object.Object, "status", "conditions")
		for _, entry := range conditions {
			c := entry.(map[string]any)
			status += fmt.Sprintf(" %s=%s/%s: %s", c["type"], c["status"], c["reason"], c["message"])
		}
		return status
	})
}

// configured waits until the exporter's configuration has just these clusters.
func (p *pod) configured(want string) {
	p.t.Helper()
	await(p.t, "["+want+"]", func() string {
		file, _, err := config.Load(ConfigFile(p.Volume), config.Overrides{})
		if err != nil {
			return err.Error() // It was replaced meanwhile.
		}
		return "[" + names(file.Clusters()) + "]"
	})
}

// await waits until get returns something that contains the text.
func await(t *testing.T, text string, get func() string) {
	t.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		got := get()
		if strings.Contains(got, text) {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("no %q within a minute: %s", text, got)
		}
	}
}

// Objects become a configuration, and answers of the exporter their status, which is written only
// when it changes.
func TestOperatorReconcilesClusterUntilDeleted(t *testing.T) {
	billing := etcdCluster("billing", "login")
	billing.SetAnnotations(map[string]string{v1alpha1.FeatureAnnotation: "healthy=true,alarm=true"})
	p := newPod(t, billing, login("secret"))
	clusters := p.api.Resource(clusterResource).Namespace("team")
	p.configured("own team/billing")
	p.says(clusterResource, "billing", "Running SecretCurrent=True")
	p.says(inspectionResource, "billing-healthy", "Passed")
	p.says(inspectionResource, "billing-alarm", "Passed")

	// The Secret is read in every interval, so that measures the time.
	await(t, "no update", func() string {
		p.api.ClearActions()
		await(t, "5 reads", func() string {
			return strconv.Itoa(min(5, count[clienttesting.GetActionImpl](p.api.Actions()))) + " reads"
		})
		return map[bool]string{true: "no update", false: "updates"}[count[clienttesting.UpdateActionImpl](p.api.Actions()) == 0]
	})

	p.state.Store("degraded")
	p.says(clusterResource, "billing", "Degraded")
	p.says(inspectionResource, "billing-healthy", "Failed")

	// The fake has no conflicts, so a status that is written just now could undo an update.
	_, err := clusters.Patch(t.Context(), "billing", types.MergePatchType, fmt.Appendf(nil, `{"metadata": {"annotations": {%q: "healthy=true"}}}`, v1alpha1.FeatureAnnotation), metav1.PatchOptions{})
	ok(t, err)
	p.says(inspectionResource, "billing-alarm", "not found")

	ok(t, clusters.Delete(t.Context(), "billing", metav1.DeleteOptions{}))
	p.configured("own")
	p.says(inspectionResource, "billing-healthy", "There is no EtcdCluster billing")
}

// A report that was requested before the cluster was deleted may be written after the deletion, and must then
// be corrected.
func TestStaleStatusIsCorrectedAfterDeletion(t *testing.T) {
	billing := etcdCluster("billing", "login")
	billing.SetAnnotations(map[string]string{v1alpha1.FeatureAnnotation: "healthy=true"})
	p := newPod(t, billing, login("secret"))
	p.says(inspectionResource, "billing-healthy", "Passed")
	inspections := p.api.Resource(inspectionResource).Namespace("team")
	late, err := inspections.Get(t.Context(), "billing-healthy", metav1.GetOptions{})
	ok(t, err)

	ok(t, p.api.Resource(clusterResource).Namespace("team").Delete(t.Context(), "billing", metav1.DeleteOptions{}))
	p.says(inspectionResource, "billing-healthy", "There is no EtcdCluster billing")

	// Turns that were planned before the deletion would correct the first ones by chance.
	for range 5 {
		_, err = inspections.UpdateStatus(t.Context(), late, metav1.UpdateOptions{})
		ok(t, err)
		p.says(inspectionResource, "billing-healthy", "There is no EtcdCluster billing")
	}
}

func count[T clienttesting.Action](actions []clienttesting.Action) (n int) {
	for _, a := range actions {
		if _, is := a.(T); is {
			n++
		}
	}
	return n
}

func TestBadSecretAffectsOnlyItsOwnCluster(t *testing.T) {
	faults := map[string]string{
		"team/login":    `invalid Secret name "team/login": omit the namespace`,
		"Login":         `"Login" is not a valid Secret name`,
		"..":            `".." is not a valid Secret name`,
		"none":          "the Secret none does not exist in the namespace team",
		"undecryptable": "the Secret undecryptable cannot be read: internal error",
	}
	secrets := slices.Sorted(maps.Keys(faults))
	objects := []runtime.Object{etcdCluster("good", "login"), login("secret")}
	for i, secret := range secrets {
		objects = append(objects, etcdCluster("bad"+strconv.Itoa(i), secret))
	}

	p := newPod(t, objects...)
	p.configured("own team/good")
	p.says(clusterResource, "good", "Running")
	for i, secret := range secrets {
		p.says(clusterResource, "bad"+strconv.Itoa(i), "Monitored=False/Invalid: "+faults[secret])
	}
	for _, want := range []string{`clusters{state="configured"} 1`, `clusters{state="invalid"} 5`, "configuration_current 1", "operator_leader 1"} {
		await(t, want, func() string { _, page := p.get("/metrics"); return page })
	}
}

// The cluster stays monitored without its Secret, also by the next process, and its status says so.
func TestCachedSecretKeepsClusterMonitored(t *testing.T) {
	p := newPod(t, etcdCluster("billing", "login"), login("secret"))
	p.says(clusterResource, "billing", "Running SecretCurrent=True")
	before := hashIn(p.Volume)

	p.stop()
	p.noSecrets.Store(true)
	p.run(p.Options)
	p.says(clusterResource, "billing", "Running SecretCurrent=Unknown/Unreadable")

	p.noSecrets.Store(false)
	ok(t, p.api.Resource(secretResource).Namespace("team").Delete(t.Context(), "login", metav1.DeleteOptions{}))
	p.says(clusterResource, "billing", "Running SecretCurrent=False/NotFound: the Secret login does not exist in the namespace team. A cached copy")
	if hashIn(p.Volume) != before {
		t.Error("the configuration has changed")
	}
}

// A status never reports results that were obtained with the object's previous credentials.
func TestStatusNeverReflectsOldCredentials(t *testing.T) {
	p := newPod(t, etcdCluster("billing", "login"), login("secret"))
	p.says(clusterResource, "billing", "Running")

	p.stuck.Store(hashIn(p.Volume))
	_, err := p.api.Resource(secretResource).Namespace("team").Update(t.Context(), login("another"), metav1.UpdateOptions{})
	ok(t, err)
	p.says(clusterResource, "billing", "Monitored=False/NotLoaded")
	p.stuck.Store("")
	p.says(clusterResource, "billing", "Running")

	ok(t, os.WriteFile(p.Config, []byte("loging: {}"), 0o600))
	await(t, "configuration_current 0", func() string { _, page := p.get("/metrics"); return page })
	_, err = p.api.Resource(clusterResource).Namespace("team").Create(t.Context(), etcdCluster("new", "login"), metav1.CreateOptions{})
	ok(t, err)
	p.says(clusterResource, "new", "the operator cannot write the configuration")
	ok(t, p.api.Resource(secretResource).Namespace("team").Delete(t.Context(), "login", metav1.DeleteOptions{}))
	p.says(clusterResource, "billing", "the operator cannot write the configuration")
}

// Many objects that name a large Secret do not exhaust the memory.
func TestLargeSecretsCannotExceedMemoryLimit(t *testing.T) {
	o := &operator{Logger: slog.New(slog.DiscardHandler), loaded: map[string]*target{}}
	large := map[string][]byte{"ca.crt": make([]byte, 1<<20)}
	for i := range 50 {
		c := named(strconv.Itoa(i), large, "a:1")
		o.storeTarget(c.clusterName(), c)
	}
	o.storeTarget("team/small", named("small", map[string][]byte{"ca.crt": {1}}, "a:1"))

	if kept := validTargets(slices.Collect(maps.Values(o.loaded))); len(kept) != 29 || o.loaded["team/49"].secret != nil {
		t.Errorf("%d are kept", len(kept))
	}
}

func TestClientVerifiesExporterCertificate(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "{}") }))
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	server.StartTLS()
	defer server.Close()
	right, wrong := filepath.Join(t.TempDir(), "right"), filepath.Join(t.TempDir(), "wrong")
	other, _ := pair(t)
	ok(t, os.WriteFile(right, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	ok(t, os.WriteFile(wrong, other, 0o600))

	for want, e := range map[string]Exporter{
		"<nil>":             {URL: server.URL, CAFile: right, ServerName: "example.com"},
		"unknown authority": {URL: server.URL, CAFile: wrong},
		"not other":         {URL: server.URL, CAFile: right, ServerName: "other"},
		"begins with https": {URL: "http://127.0.0.1:1", CAFile: right},
		"is not a URL":      {URL: "localhost:9379"},
	} {
		c, err := newClient(e, slog.New(slog.DiscardHandler))
		if err == nil {
			_, err = c.configurationHash(t.Context())
		}
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%+v: %v, want %s", e, err, want)
		}
	}

	// Nothing is sent to these.
	for url, warns := range map[string]bool{"https://localhost:1": false, "http://[::1]:1": false, "https://exporter.invalid": true, "http://192.0.2.1": true} {
		var log strings.Builder
		_, err := newClient(Exporter{URL: url}, slog.New(slog.NewTextHandler(&log, nil)))
		if err != nil || strings.Contains(log.String(), "not verified") != warns {
			t.Errorf("%s: %v, %q", url, err, log.String())
		}
	}
}
