package operator

import (
	"context"
	"encoding/base64"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic/fake"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcd-monitor/etcd-monitor/api/etcd/v1alpha1"
)

// object returns an object in the namespace team.
func object(version schema.GroupVersion, kind, name string, content map[string]any) *unstructured.Unstructured {
	o := &unstructured.Unstructured{Object: content}
	o.SetGroupVersionKind(version.WithKind(kind))
	o.SetNamespace("team")
	o.SetName(name)
	return o
}

// TestRound: objects become a configuration, and answers of the exporter their status, which
// is written only when it changes.
func TestRound(t *testing.T) {
	billing := object(v1alpha1.GroupVersion, "EtcdCluster", "billing", map[string]any{"spec": map[string]any{
		"endpoints": []any{"a:2379"}, "secureConfig": map[string]any{"tlsSecret": map[string]any{"name": "login"}},
	}})
	billing.SetAnnotations(map[string]string{v1alpha1.FeatureAnnotation: "healthy=true,alarm=true"})
	billing.SetUID("1")
	password := base64.StdEncoding.EncodeToString([]byte("secret"))
	api := fake.NewSimpleDynamicClientWithCustomListKinds(runtime.NewScheme(), map[schema.GroupVersionResource]string{
		clusterResource: "EtcdClusterList", inspectionResource: "EtcdInspectionList",
	},
		billing, object(v1alpha1.GroupVersion, "EtcdCluster", "lost", map[string]any{"spec": map[string]any{"secureConfig": map[string]any{"tlsSecret": map[string]any{"name": "none"}}}}),
		object(schema.GroupVersion{Version: "v1"}, "Secret", "login", map[string]any{"data": map[string]any{"username": password, "password": password}}))
	var state atomic.Value
	state.Store("healthy")
	exporter := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer token" || r.URL.Query().Get("cluster") != "team/billing" {
			w.WriteHeader(http.StatusNotFound)
			_, _ = io.WriteString(w, `{"code": "unknown_cluster"}`)
			return
		}
		_, _ = io.WriteString(w, `{"state": "`+state.Load().(string)+`", "summary": "So it is.", "version": "3.6.5"}`)
	}))
	defer exporter.Close()

	dir := t.TempDir()
	base, token := filepath.Join(dir, "base"), filepath.Join(dir, "token")
	ok(t, os.WriteFile(base, []byte(ownCluster), 0o600))
	ok(t, os.WriteFile(token, []byte("token\n"), 0o600))
	ok(t, Prepare(dir, []byte(ownCluster)))
	o := &operator{
		Options: Options{Logger: slog.New(slog.DiscardHandler), Namespaces: []string{"team"}, Config: base},
		api:     api, exporter: newClient(Exporter{URL: exporter.URL, TokenFile: token}), volume: volume{dir: dir},
		secrets: secrets{api: api, kept: map[string]map[string][]byte{}}, changed: make(chan struct{}, 1), written: make(chan struct{}, 1),
	}
	ctx, end := context.WithCancel(t.Context())
	defer o.running.Wait()
	defer end()
	ok(t, o.watchAll(ctx))
	await(t, func() bool { return o.write(ctx) == nil })
	if got := names(o.volume.clusters(t)); got != "own team/billing" {
		t.Errorf("the exporter has %s", got)
	}

	r := &reporter{operator: o}
	phase := func(resource schema.GroupVersionResource, name string) string {
		object, err := api.Resource(resource).Namespace("team").Get(ctx, name, metav1.GetOptions{})
		if err != nil {
			return err.Error()
		}
		phase, _, _ := unstructured.NestedString(object.Object, "status", "phase")
		return phase
	}
	reported := func(want string) {
		t.Helper()
		var got string
		await(t, func() bool {
			r.round(ctx, nil)
			got = phase(clusterResource, "billing") + " " + phase(clusterResource, "lost") + " " + phase(inspectionResource, "billing-healthy") + " " + phase(inspectionResource, "billing-alarm")
			return got == want
		})
	}
	reported("Running Unknown Passed Passed")
	for resource, copies := range map[schema.GroupVersionResource]*objects{clusterResource: o.clusters, inspectionResource: o.inspections} {
		list, err := api.Resource(resource).Namespace("team").List(ctx, metav1.ListOptions{})
		ok(t, err)
		for _, written := range list.Items { // a round compares with the copies, which follow later
			await(t, func() bool { return reflect.DeepEqual(copies.get("team/"+written.GetName()), &written) })
		}
	}
	api.ClearActions()
	r.round(ctx, nil)
	for _, a := range api.Actions() {
		if _, writes := a.(clienttesting.UpdateAction); writes {
			t.Errorf("written without a change: %v", a)
		}
	}
	state.Store("degraded")
	reported("Degraded Unknown Failed Passed")

	changed, err := api.Resource(clusterResource).Namespace("team").Get(ctx, "billing", metav1.GetOptions{})
	ok(t, err)
	changed.SetAnnotations(map[string]string{v1alpha1.FeatureAnnotation: "healthy=true"})
	_, err = api.Resource(clusterResource).Namespace("team").Update(ctx, changed, metav1.UpdateOptions{})
	ok(t, err)
	await(t, func() bool {
		ok(t, o.write(ctx))
		r.round(ctx, nil)
		return strings.Contains(phase(inspectionResource, "billing-alarm"), "not found")
	})

	// A deleted Secret stays in use, and a deleted object does not.
	ok(t, api.Resource(secretResource).Namespace("team").Delete(ctx, "login", metav1.DeleteOptions{}))
	ok(t, o.write(ctx))
	if got := names(o.volume.clusters(t)); got != "own team/billing" {
		t.Errorf("without the Secret: %s", got)
	}
	ok(t, api.Resource(clusterResource).Namespace("team").Delete(ctx, "billing", metav1.DeleteOptions{}))
	await(t, func() bool { ok(t, o.write(ctx)); return names(o.volume.clusters(t)) == "own" })
}

func await(t *testing.T, done func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !done(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("not within a minute")
		}
	}
}
