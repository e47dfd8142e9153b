package census

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// small returns a database with n revisions of a few keys, written by bbolt.
func small(t testing.TB, n int) []byte {
	t.Helper()
	file := filepath.Join(t.TempDir(), "db")
	db, err := bbolt.Open(file, 0o600, &bbolt.Options{PageSize: 4096, NoFreelistSync: true, NoSync: true})
	etcdtest.OK(t, err)
	etcdtest.OK(t, db.Update(func(tx *bbolt.Tx) error {
		for _, name := range []string{"key", "lease", "meta"} {
			if _, err := tx.CreateBucket([]byte(name)); err != nil {
				return err
			}
		}
		for i := range n {
			revision := binary.BigEndian.AppendUint64([]byte{0, 0, 0, 0, 0, 0, 0, byte(i + 1), '_'}, 0)
			name := fmt.Sprint("k", i%7)
			entry, err := proto.Marshal(&mvccpb.KeyValue{Key: []byte("/registry/pods/a/" + name), Version: 1, Value: []byte(stored("v1", "Pod", "a", name, now, 30))})
			if err != nil {
				return err
			}
			if err := tx.Bucket([]byte("key")).Put(revision, entry); err != nil {
				return err
			}
		}
		return nil
	}))
	etcdtest.OK(t, db.Close())
	text, err := os.ReadFile(file)
	etcdtest.OK(t, err)
	return text
}

func sorted(list []string) []string {
	slices.Sort(list)
	return list
}

func countText(t testing.TB, text []byte) (*Census, error) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "db")
	etcdtest.OK(t, os.WriteFile(file, text, 0o600))
	return Count(file)
}

// sealed corrects the checksums at the beginning of a database, so that damage behind them is
// found.
func sealed(text []byte) []byte {
	for _, at := range []int{0, 4096} {
		if len(text) >= at+80 {
			sum := fnv.New64a()
			_, _ = sum.Write(text[at+16 : at+72])
			binary.NativeEndian.PutUint64(text[at+72:], sum.Sum64())
		}
	}
	return text
}

func TestCountRejectsDamagedDatabase(t *testing.T) {
	good := small(t, 100)
	if c, err := countText(t, good); err != nil || c.Keys != 7 || c.OldRevisions != 93 {
		t.Fatalf("%+v, %v", c, err)
	}
	for name, damage := range map[string]func([]byte) []byte{
		"empty":           func([]byte) []byte { return nil },
		"another file":    func([]byte) []byte { return bytes.Repeat([]byte("text"), 4096) },
		"truncated":       func(b []byte) []byte { return b[:3*4096] },
		"no valid header": func(b []byte) []byte { b[20]++; b[4096+20]++; return b },
		"a wrong page":    func(b []byte) []byte { b[2*4096]++; b[3*4096]++; b[4*4096]++; b[5*4096]++; return b },
	} {
		if c, err := countText(t, damage(bytes.Clone(good))); !errors.Is(err, errDamaged) {
			t.Errorf("%s: %+v, %v", name, c, err)
		}
	}
	for _, at := range []int{0, 4096} { // the other header is from before the last commit
		half := bytes.Clone(good)
		half[at+70]++
		if _, err := countText(t, half); errors.Is(err, errDamaged) {
			t.Errorf("without the header at %d: %v", at, err)
		}
	}
}

// FuzzCount: a damaged database gives an error or a census, and takes no more memory than its
// file.
func FuzzCount(f *testing.F) {
	f.Add(small(f, 100))
	f.Add(small(f, 3))
	f.Fuzz(func(t *testing.T, text []byte) {
		c, err := countText(t, sealed(text))
		if err == nil && (c.Bytes < 0 || c.OldRevisions < 0 || c.Stored() > int64(len(text))) {
			t.Errorf("%+v from %d bytes", c.Size, len(text))
		}
	})
}

// FuzzObject: nothing that is read of a value is longer than the value.
func FuzzObject(f *testing.F) {
	f.Add([]byte(stored("v1", "Event", "a", "b", now, 30)))
	f.Add([]byte(`{"apiVersion":"a/v1","kind":"K","metadata":{"name":"n","managedFields":[ {"a" : 1e5 } ]}}`))
	f.Fuzz(func(t *testing.T, value []byte) {
		if o := kubernetes.Parse(value); o.ManagedFieldsSize < 0 || o.ManagedFieldsSize > int64(len(value)) || len(o.Kind)+len(o.Name) > len(value) {
			t.Errorf("%+v of %d bytes", o, len(value))
		}
	})
}

// TestKubernetesPrefixesAreInferredFromObjects checks that API server prefixes and resources are inferred from the stored objects.
func TestKubernetesPrefixesAreInferredFromObjects(t *testing.T) {
	for name, c := range map[string]struct {
		keys      map[string]string // values
		prefixes  string
		resources string
	}{
		"OpenShift": {map[string]string{
			"/kubernetes.io/pods/a/p":                        stored("v1", "Pod", "a", "p", now, 0),
			"/kubernetes.io/deployments/a/d":                 stored("apps/v1", "Deployment", "a", "d", now, 0),
			"/kubernetes.io/services/specs/a/s":              stored("v1", "Service", "a", "s", now, 0),
			"/kubernetes.io/minions/n":                       stored("v1", "Node", "", "n", now, 0),
			"/kubernetes.io/secrets/a/s":                     "k8s:enc:aescbc:v1:x",
			"/openshift.io/routes/a/r":                       stored("route.openshift.io/v1", "Route", "a", "r", now, 0),
			"/openshift.io/oauth/accesstokens/sha256~x":      "k8s:enc:aescbc:v1:x",
			"/kubernetes.io/operator.openshift.io/etcds/one": `{"apiVersion":"operator.openshift.io/v1","kind":"Etcd","metadata":{"name":"one"}}`,
		}, "/kubernetes.io/ /openshift.io/", "deployments.apps etcds.operator.openshift.io nodes oauthaccesstokens.oauth.openshift.io pods routes.route.openshift.io secrets services"},
		"a longer prefix": {map[string]string{
			"/tenants/a/registry/pods/a/p":    stored("v1", "Pod", "a", "p", now, 0),
			"/tenants/a/registry/secrets/a/s": "k8s:enc:aescbc:v1:x",
		}, "/tenants/a/registry/", "pods secrets"},
		"all encrypted": {map[string]string{"/registry/pods/a/p": "k8s:enc:kms:v2:x", "/registry/a.io/b/c/d": "k8s:enc:kms:v2:x"}, "/registry/", "b.a.io pods"},
		"not Kubernetes": {map[string]string{
			"/calico/x": `{"kind":"K","apiVersion":"v1","metadata":{"name":"other"}}`, "plain": "k8s\x00", "/a/b": "{}",
		}, "", ""},
	} {
		k := newKeyIndex()
		counter := &counter{keyIndex: k, leases: map[int64]lease{}, pageEstimate: pageEstimator{pageSize: 4096}}
		for key, value := range c.keys {
			entry, err := proto.Marshal(&mvccpb.KeyValue{Key: []byte(key), Value: []byte(value)})
			etcdtest.OK(t, err)
			etcdtest.OK(t, counter.countRevision(0, []byte("12345678_12345678"), entry))
		}
		got := counter.census(&database{pageSize: 4096}).Kubernetes
		if got == nil {
			got = &Kubernetes{}
		}
		var resources []string
		for _, g := range got.Resources {
			resources = append(resources, g.Name)
		}
		if prefixes := strings.Join(got.Prefixes, " "); prefixes != c.prefixes || strings.Join(sorted(resources), " ") != c.resources {
			t.Errorf("%s: %q with %q", name, prefixes, resources)
		}
	}
}

// TestExcessDirectoriesAreMergedIntoParent: beyond the limit, keys are counted in the directory above, and nothing
// is lost.
func TestExcessDirectoriesAreMergedIntoParent(t *testing.T) {
	const keys = maxDirectories + 10000
	k := newKeyIndex()
	for range 2 { // the second time, all are found
		for i := range keys {
			k.getOrAdd(fmt.Appendf(nil, "/a/%d/x", i))
		}
	}
	if n := len(k.keys); n != keys || len(k.directories) > maxDirectories+maxDirectories/50 {
		t.Errorf("%d keys in %d directories", n, len(k.directories))
	}

	// Nothing below a merged directory is listed, so merging into the root would hide every prefix.
	for name, want := range map[string]string{"/a/late/x": "/a/", "/a/x": "/a/", "/b/late/c/x": "/b/"} {
		at := k.directory([]byte(name))
		if d := k.directories[at]; !d.merged || d.path != want {
			t.Errorf("%s is counted in %+v, want %s", name, d, want)
		}
	}
}
