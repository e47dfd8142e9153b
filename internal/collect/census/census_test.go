package census

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestMain(m *testing.M) {
	etcdtest.Main()
	os.Exit(m.Run())
}

// stored returns an object as the API server stores it, with managed fields of that size.
func stored(apiVersion, kind, namespace, name string, created int64, managed int) string {
	text := func(b []byte, number protowire.Number, value string) []byte {
		return protowire.AppendString(protowire.AppendTag(b, number, protowire.BytesType), value)
	}
	seconds := func(n int64) string {
		return string(protowire.AppendVarint(protowire.AppendTag(nil, 1, protowire.VarintType), uint64(n)))
	}
	metadata := text(text(nil, 1, name), 3, namespace)
	metadata = text(metadata, 8, seconds(created))
	metadata = text(metadata, 17, strings.Repeat("m", managed))
	message := text(text(nil, 1, string(metadata)), 2, "the secret spec")
	message = text(message, 7, seconds(created))
	return "k8s\x00" + string(text(text(nil, 1, string(text(text(nil, 1, apiVersion), 2, kind))), 2, string(message)))
}

const now = 1_800_000_000

// fill writes what a small Kubernetes cluster and another program store.
func fill(t *testing.T, c *clientv3.Client) {
	put := func(key, value string, o ...clientv3.OpOption) {
		t.Helper()
		_, err := c.Put(t.Context(), key, value, o...)
		etcdtest.OK(t, err)
	}
	hour, err := c.Grant(t.Context(), 3600)
	etcdtest.OK(t, err)
	_, err = c.Grant(t.Context(), 3600)
	etcdtest.OK(t, err)
	put("/registry/namespaces/prod", stored("v1", "Namespace", "", "prod", now-1e6, 10))
	for i := range 300 {
		name := fmt.Sprintf("web-%d", i)
		put("/registry/pods/prod/"+name, stored("v1", "Pod", "prod", name, now, 2000))
		put("/registry/events/prod/"+name, stored("v1", "Event", "prod", name, now-int64(i)*60, 100), clientv3.WithLease(hour.ID))
	}
	put("/registry/events/prod/old", stored("v1", "Event", "prod", "old", now-1e6, 100))
	put("/registry/events/tools/old", "k8s:enc:aescbc:v1:key:e")
	for i := range 40 {
		put("/registry/leases/kube-system/scheduler", stored("coordination.k8s.io/v1", "Lease", "kube-system", "scheduler", now, i))
	}
	for i := range 12 {
		name := fmt.Sprintf("sh.helm.release.v1.shop.v%d", i+1)
		put("/registry/secrets/shop/"+name, "k8s:enc:aescbc:v1:key:"+strings.Repeat("e", 5000+i))
	}
	report := `{"apiVersion":"kyverno.io/v1","kind":"Report","metadata":{"labels":{"a":"]}\""},"managedFields":[{"a":"}"}],"name":"r","namespace":"prod"},"spec":"` + strings.Repeat("r", 50_000) + `"}`
	put("/registry/kyverno.io/reports/prod/r", report)
	put("/registry/services/specs/prod/web", stored("v1", "Service", "prod", "web", now, 10))
	for i := range 50 {
		put(fmt.Sprintf("/apisix/routes/%d", i), strings.Repeat("a", 3000))
		put(fmt.Sprintf("/apisix/upstreams/%d", i%5), strings.Repeat("u", 1000))
	}
	_, err = c.Delete(t.Context(), "/registry/pods/prod/web-1", clientv3.WithPrefix()) // and web-10 to web-199
	etcdtest.OK(t, err)
	put("/registry/pods/prod/web-1", stored("v1", "Pod", "prod", "web-1", now, 1))
}

// read returns the size of everything below a prefix, as the API returns it: the history from
// a watch, and the latest revisions.
func read(t *testing.T, c *clientv3.Client, prefix string) Size {
	t.Helper()
	all := clientv3.WithPrefix()
	if prefix == "" {
		all = clientv3.WithFromKey()
		prefix = "\x00"
	}
	now, err := c.Get(t.Context(), prefix, all)
	etcdtest.OK(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var s Size
	last := int64(0)
	for r := range c.Watch(ctx, prefix, all, clientv3.WithRev(1)) {
		etcdtest.OK(t, r.Err())
		for _, e := range r.Events {
			last = e.Kv.ModRevision
			s.OldRevisions++
			if e.Type == mvccpb.Event_DELETE {
				s.OldBytes += int64(revisionSize + 1 + proto.Size(&mvccpb.KeyValue{Key: e.Kv.Key}))
			} else {
				s.OldBytes += int64(revisionSize + proto.Size(e.Kv))
			}
		}
		if end := slices.MaxFunc(now.Kvs, func(a, b *mvccpb.KeyValue) int { return cmp.Compare(a.ModRevision, b.ModRevision) }); last >= end.ModRevision {
			break
		}
	}
	for _, kv := range now.Kvs {
		n := int64(revisionSize + proto.Size(kv))
		s.add(Size{Keys: 1, Bytes: n, OldRevisions: -1, OldBytes: -n})
	}
	return s
}

func save(t *testing.T, c *clientv3.Client) string {
	t.Helper()
	r, err := c.Snapshot(t.Context())
	etcdtest.OK(t, err)
	file := filepath.Join(t.TempDir(), "a.db")
	f, err := os.Create(file)
	etcdtest.OK(t, err)
	_, err = io.Copy(f, r)
	etcdtest.OK(t, err)
	etcdtest.OK(t, f.Close())
	return file
}

func named(t *testing.T, groups []Group, name string) Group {
	t.Helper()
	i := slices.IndexFunc(groups, func(g Group) bool { return g.Name == name })
	if i < 0 {
		t.Fatalf("%s is missing: %+v", name, groups)
	}
	return groups[i]
}

// counted returns a size without what the API does not show.
func counted(s Size) Size {
	s.Managed, s.Encrypted = 0, 0
	return s
}

// TestCountMatchesFullReadOfCluster compares a census with a full read of a real cluster, before and after
// compaction and defragmentation, with the oldest and the newest format.
func TestCountMatchesFullReadOfCluster(t *testing.T) {
	suite.Integration(t)
	t.Run("3.7", func(t *testing.T) { count(t, etcdtest.Options{Members: 1}) })
	t.Run("3.4", func(t *testing.T) { count(t, etcdtest.Options{Members: 1, Binary: etcdtest.Binary(t, "3.4")}) })
}

func count(t *testing.T, o etcdtest.Options) {
	cluster := etcdtest.New(t, o)
	c := cluster.Client(t)
	fill(t, c)
	first, err := Count(save(t, c))
	etcdtest.OK(t, err)
	k := first.Kubernetes
	for prefix, got := range map[string]Size{
		"":                       first.Size,
		"/registry/":             k.Size,
		"/registry/pods/":        named(t, k.Resources, "pods").Size,
		"/registry/events/":      named(t, k.Resources, "events").Size,
		"/registry/secrets/":     named(t, k.Resources, "secrets").Size,
		"/registry/kyverno.io/":  named(t, k.Resources, "reports.kyverno.io").Size,
		"/registry/leases/":      named(t, k.Groups, "coordination.k8s.io").Size,
		"/registry/services/":    named(t, k.Resources, "services").Size,
		"/registry/secrets/shop": named(t, k.Namespaces, "shop").Size,
		"/apisix/routes/":        named(t, first.Prefixes, "/apisix/routes/").Size,
		"/apisix/":               named(t, first.Prefixes, "/apisix/").Size,
	} {
		if want := read(t, c, prefix); counted(got) != want {
			t.Errorf("%q: counted %+v, the API returns %+v", prefix, got, want)
		}
	}
	checkKubernetes(t, k)
	if first.Leases != (Leases{Count: 2, Unused: 1}) {
		t.Errorf("leases: %+v", first.Leases)
	}
	if l := first.Largest[0]; l.Key != "/registry/kyverno.io/reports/prod/r" || l.Revisions != 1 || l.Bytes < 50_000 {
		t.Errorf("largest: %+v", l)
	}
	if r := first.Rewritten[0]; r.Key != "/registry/leases/kube-system/scheduler" || r.Revisions != 40 || r.Writes != 40 {
		t.Errorf("most rewritten: %+v", r)
	}
	var heavy []string
	for _, g := range first.LargePrefixes() {
		heavy = append(heavy, g.Name)
	}
	if !reflect.DeepEqual(heavy, []string{"/apisix/routes/", "/apisix/upstreams/"}) {
		t.Errorf("prefixes for people: %q", heavy)
	}
	maintain(t, cluster, c, first)
}

func checkKubernetes(t *testing.T, k *Kubernetes) {
	t.Helper()
	if !reflect.DeepEqual(k.Prefixes, []string{"/registry/"}) {
		t.Errorf("prefixes: %q", k.Prefixes)
	}
	if k.Events != (Events{Endless: 2, Overdue: 179}) { // those older than two hours
		t.Errorf("events: %+v", k.Events)
	}
	if r := k.OldReleases; r.Secrets != 11 || r.Bytes < 11*5000 || r.Bytes > 11*5200 {
		t.Errorf("old Helm releases: %+v", r)
	}
	pods := named(t, k.Resources, "pods")
	if least := (pods.Keys - 1) * 2000; pods.Managed < least || pods.Managed > least+pods.Keys*10 || pods.Namespace != "prod" || pods.NamespaceBytes != pods.Stored() {
		t.Errorf("pods: %+v", pods)
	}
	if reports := named(t, k.Resources, "reports.kyverno.io"); reports.Managed != int64(len(`"managedFields":[{"a":"}"}],`)) {
		t.Errorf("managed fields in JSON: %+v", reports)
	}
	if k.Encrypted != 13 {
		t.Errorf("encrypted: %d", k.Encrypted)
	}
}

// TestTextAdvisesCompactionForOldRevisions checks that the text explains how to remove old revisions if they fill most of the file.
func TestTextAdvisesCompactionForOldRevisions(t *testing.T) {
	for want, k := range map[string]*Kubernetes{"--auto-compaction-retention=1h": nil, "runbook EtcdCompactionStalled": {}} {
		c := Census{OldBytes: 600, Database: Database{Total: 1000}, Kubernetes: k}
		var b strings.Builder
		if err := c.WriteText(&b); err != nil || !strings.Contains(b.String(), want) {
			t.Errorf("%v: %s, want %s", err, b.String(), want)
		}
		b.Reset()
		c.OldBytes = 400
		if err := c.WriteText(&b); err != nil || strings.Contains(b.String(), want) {
			t.Errorf("%v: %s", err, b.String())
		}
	}
}

// maintain checks what a census promised of a defragmentation and a compaction.
func maintain(t *testing.T, cluster *etcdtest.Cluster, c *clientv3.Client, first *Census) {
	t.Helper()
	endpoint := cluster.Member(0).ClientURL()
	defragmented := func() int64 {
		_, err := c.Defragment(t.Context(), endpoint)
		etcdtest.OK(t, err)
		s, err := c.Status(t.Context(), endpoint)
		etcdtest.OK(t, err)
		return s.DbSize
	}
	near := func(promised, is int64) {
		t.Helper()
		t.Logf("promised %d bytes, is %d", promised, is)
		if off := promised - is; off > is/20 || off < -is/20 {
			t.Errorf("promised %d bytes, is %d", promised, is)
		}
	}
	near(first.Database.Defragmented, defragmented())
	_, err := c.Compact(t.Context(), first.Revision, clientv3.WithCompactPhysical())
	etcdtest.OK(t, err)
	second, err := Count(save(t, c))
	etcdtest.OK(t, err)
	if second.OldRevisions != 0 || second.Bytes != first.Bytes || second.Database.Free == 0 {
		t.Errorf("after compaction: %+v %+v", second.Size, second.Database)
	}
	wantCompactionAdvice(t, *first, true)
	wantCompactionAdvice(t, *second, false)
	near(second.Database.Compacted, first.Database.Compacted)
	near(first.Database.Compacted, defragmented())
	etcdtest.OK(t, second.Compare(first))
	if g := second.Growth; g.OldBytes != -first.OldBytes || g.Bytes != 0 || g.Keys != 0 || g.Writes != 0 || len(g.Resources) == 0 {
		t.Errorf("growth: %+v", g)
	}
}

// wantCompactionAdvice checks what a census would advise if old revisions filled its file.
func wantCompactionAdvice(t *testing.T, c Census, want bool) {
	t.Helper()
	c.Kubernetes, c.OldBytes = nil, c.Database.Total
	text := textOf(t, &c)
	for _, setting := range []string{"compaction-mode=periodic", "compaction-retention=1h", "COMPACTION_MODE=periodic"} {
		if strings.Contains(text, setting) != want {
			t.Errorf("the advice must name %s: %t\n%s", setting, want, text)
		}
	}
}
