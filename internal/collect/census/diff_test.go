package census

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func differOf(t *testing.T, backups ...DiffBackup) *Differ {
	t.Helper()
	d := NewDiffer()
	for _, b := range backups {
		etcdtest.OK(t, d.Read(t.Context(), b.File, b))
	}
	return d
}

// printedDiff returns the text of a diff, and what its JSON contains. Neither may have a value, or
// anything that controls a terminal.
func printedDiff(t *testing.T, d *Diff) (string, *Diff) {
	t.Helper()
	var text, encoded bytes.Buffer
	etcdtest.OK(t, d.WriteText(&text))
	etcdtest.OK(t, d.WriteJSON(&encoded))
	both := text.String() + encoded.String()
	if strings.Contains(both, "hidden") || strings.ContainsFunc(both, func(r rune) bool { return r != '\n' && !unicode.IsPrint(r) || r == unicode.ReplacementChar }) {
		t.Fatalf("it has a value or a control character: %q", both)
	}

	var decoded Diff
	etcdtest.OK(t, json.Unmarshal(encoded.Bytes(), &decoded))
	if !reflect.DeepEqual(&decoded, d) {
		t.Fatalf("JSON has %+v, want %+v", decoded, *d)
	}
	return text.String(), &decoded
}

// modelKey is a key as the test has written it. It knows no revisions: the test counts its steps.
type modelKey struct {
	value            string
	created, written int
	lease            clientv3.LeaseID
}

type modelBackup struct {
	file     string
	revision int64
	keys     map[string]modelKey
}

// randomHistory writes to a cluster, and returns backups from before and after compactions.
func randomHistory(t *testing.T, c *clientv3.Client, random *rand.Rand) (backups []modelBackup) {
	t.Helper()
	ok := func(_ any, err error) { t.Helper(); etcdtest.OK(t, err) }
	directories := []string{"/a/", "/a/b/", "/c/", "", "/\xff\xfe/", "/\x1b[2J\n\t\u009b\u202e\x7f/"}
	name := func() string { return fmt.Sprint(directories[random.IntN(len(directories))], random.IntN(12)) }
	values := []string{"", "hidden1", "hidden2", strings.Repeat("hidden", 1500)}
	keys, lease := map[string]modelKey{}, clientv3.NoLease
	put := func(step int, key string, lease clientv3.LeaseID) clientv3.Op {
		k, exists := keys[key]
		if !exists {
			k.created = step
		}
		k.value, k.written, k.lease = values[random.IntN(len(values))], step, lease
		keys[key] = k
		return clientv3.OpPut(key, k.value, clientv3.WithLease(lease))
	}
	remove := func(prefix string) clientv3.Op {
		maps.DeleteFunc(keys, func(key string, _ modelKey) bool { return strings.HasPrefix(key, prefix) })
		return clientv3.OpDelete(prefix, clientv3.WithPrefix())
	}

	for step := 1; step <= 480; step++ {
		switch n := random.IntN(20); {
		case n < 4 || step%80 == 0: // a backup can end with a deletion, which a compaction may remove
			ok(c.Do(t.Context(), remove(name())))
		case n < 6:
			ok(c.Txn(t.Context()).Then(put(step, "/t/"+name(), 0), put(step, name(), 0), remove("/u/")).Commit())
		case n == 6 && lease == 0:
			granted, err := c.Grant(t.Context(), 3600)
			etcdtest.OK(t, err)
			lease = granted.ID
		case n == 6:
			ok(c.Revoke(t.Context(), lease))
			maps.DeleteFunc(keys, func(_ string, k modelKey) bool { return k.lease == lease })
			lease = 0
		case n < 10:
			ok(c.Do(t.Context(), put(step, "/u/"+name(), lease)))
		default:
			ok(c.Do(t.Context(), put(step, name(), lease*clientv3.LeaseID(n%2))))
		}
		if step%80 != 0 {
			continue
		}

		now, err := c.Get(t.Context(), "any")
		etcdtest.OK(t, err)
		backups = append(backups, modelBackup{save(t, c), now.Header.Revision, maps.Clone(keys)})
		if step%160 == 0 {
			ok(c.Compact(t.Context(), now.Header.Revision, clientv3.WithCompactPhysical()))
			backups = append(backups, modelBackup{save(t, c), now.Header.Revision, maps.Clone(keys)})
		}
	}
	return backups
}

// modelDiff returns the keys that differ, without their revisions.
func modelDiff(before, after map[string]modelKey, prefix string) (list []KeyDiff, sums Changes, unchanged int64) {
	all := maps.Clone(before)
	maps.Copy(all, after)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if !strings.HasPrefix(name, prefix) {
			continue
		}
		a, was := before[name]
		b, is := after[name]
		k := KeyDiff{Key: name, OldBytes: uint32(len(name + a.value)), NewBytes: uint32(len(name + b.value))}
		k.SameValue, k.OtherLease = was && is && a.value == b.value, was && is && a.lease != b.lease

		var sum *Amount
		switch {
		case a == b:
			unchanged++
			continue
		case !was:
			k.Change, k.OldBytes, sum = "added", 0, &sums.Added
		case !is:
			k.Change, k.NewBytes, sum = "deleted", 0, &sums.Deleted
		case a.created != b.created:
			k.Change, sum = "recreated", &sums.Recreated
		case k.SameValue:
			k.Change, sum = "rewritten", &sums.Rewritten
		default:
			k.Change, sum = "changed", &sums.Changed
		}
		sum.add(Amount{1, int64(k.OldBytes), int64(k.NewBytes)})
		list = append(list, k)
	}
	return list, sums, unchanged
}

// TestDiffMatchesModelOfRandomHistory compares every pair of backups of a random history, in both orders.
func TestDiffMatchesModelOfRandomHistory(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1}).Client(t)
	backups := randomHistory(t, c, suite.Random(t))

	seen := map[string]bool{}
	for i, before := range backups {
		for j, after := range backups {
			prefix := []string{"", "", "/a/", "/\xff"}[(i+j)%4]
			_, got := printedDiff(t, differOf(t, DiffBackup{File: before.file, ClusterID: "1"}, DiffBackup{File: after.file, ClusterID: "1"}).Diff(prefix, true))
			for n := range got.Keys {
				k := &got.Keys[n]
				if k.Base64 != "" {
					name, err := base64.StdEncoding.DecodeString(k.Base64)
					etcdtest.OK(t, err)
					k.Key = string(name)
				}
				seen[fmt.Sprint(k.Change, k.SameValue)] = true
				k.Base64, k.OldRevision, k.NewRevision = "", 0, 0
			}

			keys, sums, unchanged := modelDiff(before.keys, after.keys, prefix)
			if !slices.Equal(got.Keys, keys) || got.Changes != sums || got.Unchanged != unchanged {
				t.Fatalf("backups %d and %d: %+v, want %+v, %d unchanged, %+v", i, j, got, sums, unchanged, keys)
			}
			var grouped Changes
			for _, g := range got.Prefixes {
				grouped.add(g.Changes)
			}
			if grouped != sums || got.New.Bytes-got.Old.Bytes != sums.total().NewBytes-sums.total().OldBytes {
				t.Errorf("backups %d and %d: the groups or sizes do not add up: %+v", i, j, got)
			}

			swapped := strings.HasPrefix(strings.Join(got.Warnings, ""), "OLD is newer")
			if got.Clusters != "same" || got.Old.Revision != before.revision || swapped != (before.revision > after.revision) {
				t.Errorf("backups at revisions %d and %d: %+v", before.revision, after.revision, got)
			}
		}
	}
	if len(seen) != 6 { // recreated keys come with the same value and with another
		t.Errorf("the history has only %v", seen)
	}
}

func TestDiffGroupsByResourceNamespaceAndPrefix(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1}).Client(t)
	fill(t, c)
	before := save(t, c)
	_, err := c.Txn(t.Context()).Then(
		clientv3.OpDelete("/registry/pods/", clientv3.WithPrefix()),
		clientv3.OpDelete("/registry/kyverno.io/", clientv3.WithPrefix()),
		clientv3.OpDelete("/apisix/routes/", clientv3.WithPrefix()),
		clientv3.OpPut("/registry/secrets/shop/sh.helm.release.v1.shop.v1", "k8s:enc:aescbc:v1:key:hidden"),
		clientv3.OpPut("/tenant/pods/prod/a", stored("v1", "Pod", "prod", "a", now, 1)),
		clientv3.OpPut("/large/a", strings.Repeat("hidden", 10_000)),
	).Commit()
	etcdtest.OK(t, err)

	text, got := printedDiff(t, differOf(t, DiffBackup{File: before}, DiffBackup{File: save(t, c)}).Diff("", false))
	t.Log(text)
	words := strings.Join(strings.Fields(text), " ")
	for _, want := range []string{
		"/registry/ 0 191 1 0 0 -", "/tenant/ 1 0 0 0 0 +", "pods 0 190 0 0 0 -", "reports.kyverno.io 0 1 0 0 0 -", "secrets 0 0 1 0 0 -",
		"prod 0 191 0 0 0 -", "shop 0 0 1 0 0 -", "/apisix/routes/ 0 50 0 0 0 -", "/large/ 1 0 0 0 0 +", "has encrypted 1 key ",
	} {
		if !strings.Contains(words, want) {
			t.Errorf("%q is missing", want)
		}
	}
	if got.Keys != nil || strings.Contains(text, "events") {
		t.Errorf("it has keys, or a resource without a difference: %+v", got)
	}
}

func TestDiffWarnsAboutClusterOrOrderMismatch(t *testing.T) {
	suite.Integration(t)
	history := func(keys ...string) (files []string) {
		c := etcdtest.New(t, etcdtest.Options{Members: 1}).Client(t)
		for _, key := range keys {
			_, err := c.Put(t.Context(), key, "hidden")
			etcdtest.OK(t, err)
			files = append(files, save(t, c))
		}
		return files
	}
	east, west := history("a", "b", "a"), history("b", "a")
	of := func(file, name, id string, hour int64) DiffBackup {
		return DiffBackup{File: file, Cluster: name, ClusterID: id, TakenAt: time.Unix(hour*3600, 0).UTC()}
	}

	for _, c := range []struct {
		before, after DiffBackup
		clusters      string
		rewritten     int64
		warnings      []string
	}{
		{of(east[1], "e", "1", 1), of(east[2], "e", "1", 2), "same", 1, nil},
		{of(east[2], "e", "1", 2), of(east[2], "e", "1", 1), "same", 0, []string{"newer than NEW by its date"}},
		{of(east[1], "", "", 2), of(east[2], "e", "1", 1), "unknown", 1, []string{"it is unknown whether"}},
		{of(east[1], "e", "1", 1), of(east[2], "w", "1", 2), "unknown", 1, []string{"the cluster IDs match, but"}},
		{of(east[2], "e", "1", 1), of(west[1], "w\x1b", "2", 2), "different", 0, []string{`OLD is from e (ID 1) and NEW is from "w\x1b" (ID 2)`}},
		{of(east[1], "e", "1", 1), of(west[1], "e", "1", 2), "unknown", 0, []string{"different histories"}},
		{of(east[2], "", "", 1), of(west[1], "", "", 2), "unknown", 0, []string{"different histories", "OLD may be newer"}},
	} {
		_, got := printedDiff(t, differOf(t, c.before, c.after).Diff("", true))
		if got.Clusters != c.clusters || got.Rewritten.Keys != c.rewritten || got.Unchanged != 2-c.rewritten || !slices.EqualFunc(got.Warnings, c.warnings, strings.Contains) {
			t.Errorf("%+v, want %+v", got, c)
		}
	}
}

func TestDifferReadFailsIfCancelledOrDamaged(t *testing.T) {
	file := filepath.Join(t.TempDir(), "db")
	good := small(t, 100)
	etcdtest.OK(t, os.WriteFile(file, good, 0o600))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := NewDiffer().Read(ctx, file, DiffBackup{}); !errors.Is(err, context.Canceled) {
		t.Errorf("interrupted: %v", err)
	}

	etcdtest.OK(t, os.WriteFile(file, good[:3*4096], 0o600))
	if err := NewDiffer().Read(t.Context(), file, DiffBackup{}); !errors.Is(err, errDamaged) {
		t.Errorf("truncated: %v", err)
	}
}
