package census

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

const encrypted = "k8s:enc:kms:v2:x"

// values are the keys of a database.
type values map[string]string

func entryOf(t *testing.T, key, value string) []byte {
	t.Helper()
	entry, err := proto.Marshal(&mvccpb.KeyValue{Key: []byte(key), Value: []byte(value)})
	etcdtest.OK(t, err)
	return entry
}

// count counts the keys as a database with one revision of each.
func (v values) count(t *testing.T) *Census {
	t.Helper()
	c := &counter{keyIndex: newKeyIndex(), leases: map[int64]lease{}, pageEstimate: pageEstimator{pageSize: 4096}}
	revision := append(binary.BigEndian.AppendUint64(nil, 1), "_00000000"...)
	for _, key := range slices.Sorted(maps.Keys(v)) {
		etcdtest.OK(t, c.countRevision(0, revision, entryOf(t, key, v[key])))
	}
	counted := c.census(&database{pageSize: 4096, pageCount: 1 << 20})
	counted.ClusterID = "c1"
	return counted
}

func custom(group, kind, namespace, name string) string {
	return fmt.Sprintf(`{"apiVersion":"%s/v1","kind":%q,"metadata":{"name":%q,"namespace":%q}}`, group, kind, name, namespace)
}

func object(apiVersion, kind, namespace, name string) string {
	return stored(apiVersion, kind, namespace, name, now, 0)
}

func textOf(t *testing.T, c *Census) string {
	t.Helper()
	var b strings.Builder
	etcdtest.OK(t, c.WriteText(&b))
	return b.String()
}

// TestKeysMapToKubectlResourceAndNamespace: a key is counted for the resource and namespace that kubectl shows it in,
// below any prefix, and whether or not its value can be read.
func TestKeysMapToKubectlResourceAndNamespace(t *testing.T) {
	for _, e := range []struct {
		key, value, resource, namespace string
		needsValue                      bool
	}{
		{key: "minions/n", value: object("v1", "Node", "", "n"), resource: "nodes"},
		{key: "controllers/a/n", value: object("v1", "ReplicationController", "a", "n"), resource: "replicationcontrollers", namespace: "a"},
		{key: "services/specs/a/n", value: object("v1", "Service", "a", "n"), resource: "services", namespace: "a"},
		{key: "services/endpoints/specs/n", value: object("v1", "Endpoints", "specs", "n"), resource: "endpoints", namespace: "specs"},
		{key: "ingress/a/n", value: object("networking.k8s.io/v1", "Ingress", "a", "n"), resource: "ingresses.networking.k8s.io", namespace: "a"},
		{key: "leases/a/n", value: object("coordination.k8s.io/v1", "Lease", "a", "n"), resource: "leases.coordination.k8s.io", namespace: "a"},
		{key: "secrets/namespaces/n", value: object("v1", "Secret", "namespaces", "n"), resource: "secrets", namespace: "namespaces"},
		{key: "masterleases/10.0.0.1", value: object("v1", "Endpoints", "", ""), resource: "masterleases"},
		{key: "ranges/serviceips", value: object("v1", "RangeAllocation", "", ""), resource: "ranges"},
		{key: "apiregistration.k8s.io/apiservices/v1.", value: custom("apiregistration.k8s.io", "APIService", "", "v1."), resource: "apiservices.apiregistration.k8s.io"},
		{key: "x.io/events/a/n", value: custom("x.io", "Event", "a", "n"), resource: "events.x.io", namespace: "a"},
		{key: "x.io/minions/n", value: custom("x.io", "Minion", "", "n"), resource: "minions.x.io"},
		{key: "x.io/namespaces/n", value: custom("x.io", "Namespace", "", "n"), resource: "namespaces.x.io"},
		{key: "x.io/ingress/a/n", value: custom("x.io", "Ingress", "a", "n"), resource: "ingress.x.io", namespace: "a"},
		{key: "x.io/services/specs/n", value: custom("x.io", "Service", "specs", "n"), resource: "services.x.io", namespace: "specs"},
		{key: "x.io/x.io/flunders/a/n", value: custom("x.io", "Flunder", "a", "n"), resource: "flunders.x.io", namespace: "a", needsValue: true},
		{key: "audit/events/a/n", value: object("x.io/v1", "Event", "a", "n"), resource: "events.x.io", namespace: "a", needsValue: true},
	} {
		for _, prefix := range []string{"/registry/", "tenant/", "/a/b.c/d/", "/apps/", "/services/", "/x.example/"} {
			for _, value := range []string{e.value, encrypted} {
				if value == encrypted && e.needsValue {
					continue
				}
				c := values{prefix + "pods/z/p": object("v1", "Pod", "z", "p"), prefix + e.key: value}.count(t)
				planes := c.Kubernetes.ControlPlanes
				if len(planes) != 1 || planes[0].Name != prefix || named(t, planes[0].Resources, e.resource).Namespace != e.namespace {
					t.Errorf("%s%s with %q: %+v", prefix, e.key, value, planes)
				}
				if text := textOf(t, c); strings.Contains(text, "kubectl") {
					t.Errorf("%s%s: %s", prefix, e.key, text)
				}
			}
		}
	}
}

func TestControlPlanesAreCountedSeparately(t *testing.T) {
	prefixes := []string{"/registry/", "/registry/nested/", "/t/1/", "/t/10/", "bare/", "/$(reboot); '/", "/kubernetes.io/"}
	for _, readable := range []bool{true, false} {
		v := values{"/openshift.io/routes/a/r": encrypted, "/bootstrap/0a": strings.Repeat("k3s", 100)}
		for i, prefix := range prefixes {
			v[prefix+"namespaces/a"] = encrypted
			if readable {
				v[prefix+"namespaces/a"] = object("v1", "Namespace", "", "a")
			}
			for n := range 2 * i {
				v[fmt.Sprintf("%ssecrets/a/%d", prefix, n)] = encrypted
			}
		}
		c := v.count(t)

		text := textOf(t, c)
		want := map[string]float64{"/kubernetes.io/": 1} // the route
		for i, prefix := range prefixes {
			want[prefix] += float64(1 + 2*i)
			if !strings.Contains(text, "\n"+prefix+"  ") {
				t.Errorf("%s has no total: %s", prefix, text)
			}
		}
		if got := pushed(t, c, "etcd_monitor_census_control_plane_keys"); !maps.Equal(got, want) {
			t.Errorf("keys by control plane: %v, want %v", got, want)
		}
		if got := pushed(t, c, "etcd_monitor_census_largest_value_bytes"); got[""] != 300 {
			t.Errorf("largest value: %v", got)
		}
	}
}

// pushed returns the values of a metric by its label.
func pushed(t *testing.T, c *Census, name string) map[string]float64 {
	t.Helper()
	families, err := c.Metrics().Gather()
	etcdtest.OK(t, err)
	found := map[string]float64{}
	for _, f := range families {
		if f.GetName() != name {
			continue
		}
		for _, m := range f.GetMetric() {
			label := ""
			for _, l := range m.GetLabel() {
				label = l.GetValue()
			}
			found[label] = m.GetGauge().GetValue()
		}
	}
	return found
}

// TestCleanupCommandsTargetCountedControlPlane: a command deletes what was counted, in the control plane where it was counted.
func TestCleanupCommandsTargetCountedControlPlane(t *testing.T) {
	const pod, helm = "/registry/pods/a/p", "/a/sh.helm.release.v1.shop.v"
	for name, e := range map[string]struct {
		keys values
		want []string
	}{
		"events": {values{"/registry/events/a/e": encrypted}, []string{"kubectl delete events -A --all"}},
		"Helm": {
			values{"/registry/secrets" + helm + "1": encrypted, "/registry/secrets" + helm + "2": encrypted},
			[]string{"kubectl delete secrets -A -l owner=helm,status=superseded"},
		},
		"Helm in ConfigMaps": {values{"/registry/configmaps" + helm + "1": encrypted, "/registry/configmaps" + helm + "2": encrypted}, nil},
		"custom secrets":     {values{"/registry/x.io/secrets" + helm + "1": encrypted, "/registry/x.io/secrets" + helm + "2": encrypted}, nil},
		"a tenant":           {values{"/`id`/events/a/e": object("v1", "Event", "a", "e")}, []string{"kubectl --context=CONTEXT delete events -A --all"}},
		"beside a tenant": {
			values{"/registry/events/a/e": encrypted, "/t/pods/a/p": object("v1", "Pod", "a", "p")},
			[]string{"kubectl --context=CONTEXT delete events -A --all"},
		},
	} {
		e.keys[pod] = object("v1", "Pod", "a", "p")
		var got []string
		for line := range strings.Lines(textOf(t, e.keys.count(t))) {
			if _, command, ok := strings.Cut(line, ": kubectl "); ok {
				got = append(got, "kubectl "+strings.TrimSpace(command))
			}
		}
		if !slices.Equal(got, e.want) {
			t.Errorf("%s: %q, want %q", name, got, e.want)
		}
	}
}
