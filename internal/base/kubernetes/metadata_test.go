package kubernetes

import (
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// stored returns a value that kube-apiserver 1.34 has written.
func stored(t testing.TB, name string) []byte {
	t.Helper()
	value, err := os.ReadFile("testdata/" + name + ".pb")
	if err != nil {
		t.Fatal(err)
	}
	return value
}

const (
	jsonWidget = `{"apiVersion":"a/v1","kind":"K","metadata":{"annotations":{"uid":"no"},"deletionTimestamp":"2026-01-01T00:00:00Z",` +
		`"ownerReferences":[{"controller":true,"kind":"A","name":"a","uid":"1"}, {"kind":"B","name":"b","uid":"2"}],"uid":"3"}}`
	jsonService = `{"kind":"Service","spec":{"ports":[{"nodePort":30001},{"port":80},{"nodePort":30001}],` +
		`"clusterIP":"10.0.0.1","clusterIPs":["10.0.0.1","fd00::1"],"healthCheckNodePort":30002}}`
)

func TestParseMetadata(t *testing.T) {
	for value, want := range map[string]Metadata{
		string(stored(t, "terminating-namespace")): {UID: "a5845d1d-20e9-4921-bb07-1cbc91b8b1ac", Terminating: true},
		string(stored(t, "replicaset")): {
			UID:    "9e46cb4d-9f00-4473-9104-b0e147eb165f",
			Owners: []Owner{{Kind: "Deployment", Name: "web", UID: "3ac2dbc0-340e-45e0-a5b2-2890c86b2ca2", Controller: true}},
		},
		jsonWidget: {UID: "3", Terminating: true, Owners: []Owner{{Kind: "A", Name: "a", UID: "1", Controller: true}, {Kind: "B", Name: "b", UID: "2"}}},

		`{"metadata":{"deletionTimestamp":null},"spec":{"deletionTimestamp":"x"}}`: {},
		"k8s:enc:aesgcm:v1:key1:x": {},
	} {
		if got := ParseMetadata([]byte(value)); !reflect.DeepEqual(got, want) {
			t.Errorf("%.40q: %+v, want %+v", value, got, want)
		}
	}
}

func TestAllocationsListsServiceIPsAndNodePorts(t *testing.T) {
	for value, want := range map[string]string{
		string(stored(t, "service")): "node port 32218, address 10.0.0.115",
		jsonService:                  "node port 30001, address 10.0.0.1, address fd00::1, node port 30002",
		`{"kind":"Service","spec":{"clusterIP":"None","clusterIPs":["None"]}}`: "",
	} {
		if got := strings.Join(Allocations([]byte(value)), ", "); got != want {
			t.Errorf("%.40q: %s, want %s", value, got, want)
		}
	}
}

func TestEncryptionKey(t *testing.T) {
	for value, want := range map[string]string{
		"k8s:enc:aescbc:v1:key1:a:b":                "aescbc:v1:key1",
		"k8s:enc:kms:v1:vault:data":                 "kms:v1:vault",
		"k8s:enc:kms:v2:vault:\x0a\x01:\x12\x03id7": "kms:v2:vault:id7",
		"k8s:enc:secret":                            "unknown",
		"k8s\x00":                                   "",
	} {
		if got := EncryptionKey([]byte(value)); got != want {
			t.Errorf("%q: %q, want %q", value, got, want)
		}
	}
}

func FuzzMetadata(f *testing.F) {
	for _, name := range []string{"service", "replicaset", "terminating-namespace"} {
		f.Add(stored(f, name))
	}
	for _, value := range []string{jsonWidget, jsonService, "k8s:enc:kms:v2:vault:\x0a\x01:\x12\x03id7"} {
		f.Add([]byte(value))
	}

	f.Fuzz(func(t *testing.T, value []byte) {
		text := string(value)
		m, allocations, key := ParseMetadata(value), Allocations(value), EncryptionKey(value)
		if (key != "") != Parse(value).Encrypted || key != "" && (m.UID != "" || len(allocations) > 0) {
			t.Errorf("key %q with %+v and %v", key, m, allocations)
		}

		clear(value) // The result must not share its memory.
		if !strings.Contains(text, m.UID) || slices.ContainsFunc(m.Owners, func(o Owner) bool { return !strings.Contains(text, o.UID) }) {
			t.Errorf("%+v is not in the value", m)
		}
	})
}

func TestControlPlaneParsesObjectNamesFromKeys(t *testing.T) {
	plane := ControlPlane{"/kubernetes.io/", "/openshift.io/"}
	for key, want := range map[string]string{
		"/kubernetes.io/namespaces/shop":               "namespaces shop",
		"/kubernetes.io/services/specs/shop/web":       "services shop/web",
		"/kubernetes.io/minions/a.example.com":         "nodes a.example.com",
		"/kubernetes.io/deployments/shop/web":          "deployments.apps shop/web",
		"/kubernetes.io/example.com/secrets/shop/a":    "secrets.example.com shop/a",
		"/kubernetes.io/a.example/a.example/flunder/b": "flunder.a.example b",
		"/openshift.io/routes/shop/web":                "routes.route.openshift.io shop/web",
		"/openshift.io/builds/shop/web":                "builds shop/web",
		"/kubernetes.io/services/specs":                "",
		"/kubernetes.io/health":                        "",
		"/registry/namespaces/shop":                    "",
	} {
		if n, ok := plane.Name(key); ok != (want != "") || ok && n.String() != want {
			t.Errorf("%s: %s, %v, want %q", key, n, ok, want)
		}
	}
}

func TestControlPlanesAreDetectedFromKeys(t *testing.T) {
	var keys []string
	for prefix := range strings.FieldsSeq("/registry/tenant /registry /registry /registry/example.com /registry/configmaps /kubernetes.io") {
		keys = append(keys, prefix+"/namespaces/kube-system")
	}
	if got := fmt.Sprint(ControlPlanes(keys)); got != "[[/kubernetes.io/ /openshift.io/] [/registry/] [/registry/tenant/]]" {
		t.Error(got)
	}
}
