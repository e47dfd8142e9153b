package census

import (
	"fmt"
	"maps"
	"math"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func (c *LiveCounter) put(key, value string) {
	c.Count([]byte(key), []byte(value), len(key)+len(value), false)
}

// resultOf returns the result of ten seconds, and checks that its groups add up to its total.
func resultOf(t *testing.T, c *LiveCounter, members ...Space) (*Live, string) {
	t.Helper()
	l := c.Result(Window{Member: "m0", Seconds: 10}, members)
	var sum Traffic
	for _, g := range l.Groups {
		sum.add(g.Traffic)
	}
	if sum.withRates(10) != l.Traffic {
		t.Errorf("the groups have %+v of %+v", sum, l.Traffic)
	}

	var b strings.Builder
	etcdtest.OK(t, l.WriteText(&b))
	return l, b.String()
}

func TestLiveCensusGroupsByResourceAndPrefix(t *testing.T) {
	c := NewLiveCounter()
	for i := range 100 {
		c.put("/registry/x.io/apps/a/n", `{"apiVersion":"x.io/v1","kind":"App","metadata":{"name":"n","namespace":"a",`+
			`"managedFields":[{"manager":"sync","time":"2026-01-01T00:00:00Z"}]},"spec":"secret"}`)
		c.put("/registry/minions/n", object("v1", "Node", "", "n"))
		c.put("/registry/secrets/b/n", encrypted)
		c.Count([]byte("/registry/events/c/n"), nil, 20, true)
		c.put(fmt.Sprintf("/jobs/%d/state", i), "secret")
	}
	c.put("/large/\x1b[2J\tkey", strings.Repeat("secret", 10_000))
	c.put("rare", "secret")

	l, text := resultOf(t, c)
	got := map[string]string{}
	for _, g := range l.Groups {
		got[g.Name] = fmt.Sprintf("%d %d %s %d", g.Writes, g.Deletions, g.Namespace, len(g.Writers))
	}
	want := map[string]string{
		"apps.x.io": "100 0 a 1", "nodes": "100 0  0", "secrets": "100 0 b 0", "events": "0 100 c 0",
		"/jobs/": "100 0  0", "/large/": "1 0  0", "*": "1 0  0",
	}
	if !maps.Equal(got, want) || l.KeysEstimated || l.Truncated || l.WritesPerSecond != 40.2 {
		t.Errorf("%q\n%s", got, text)
	}

	for _, part := range []string{"sync (100 %)", `"/large/\x1b[2J\tkey"`, "The writer of 100 values is unknown"} {
		if !strings.Contains(text, part) {
			t.Errorf("without %q:\n%s", part, text)
		}
	}
	if strings.Contains(strings.ReplaceAll(text, "secrets", ""), "secret") || strings.Contains(text, "\x1b") {
		t.Errorf("%q", text)
	}
}

// TestLiveCensusFindsHotKeysInBoundedMemory compares the estimates with exact counts. The hot keys begin late, when the
// tables are full.
func TestLiveCensusFindsHotKeysInBoundedMemory(t *testing.T) {
	c, exact := NewLiveCounter(), map[string]int64{}
	r := suite.Random(t)
	const n = 5 * maxHotKeys
	for i := range n {
		key, value := fmt.Sprintf("/jobs/%d/state", r.IntN(n)), ""
		switch {
		case i > n/2 && i%100 == 0:
			key = "/late/hot"
		case i == n/2:
			key, value = "/late/large", strings.Repeat("v", 1<<20)
		}
		c.put(key, value)
		exact[key]++
	}

	l, text := resultOf(t, c)
	if len(c.hotKeys.byName) > maxHotKeys || len(c.directories) > 2*maxLiveDirectories || l.Writes != n {
		t.Errorf("%d keys, %d directories, %d writes", len(c.hotKeys.byName), len(c.directories), l.Writes)
	}
	for name, k := range c.hotKeys.byName {
		if exact[name] < k.Writes || exact[name] > k.maxChanges() {
			t.Fatalf("%+v had %d writes", k, exact[name])
		}
	}
	if l.MostChanged[0].Key != "/late/hot" || l.MostBytes[0].Key != "/late/large" || l.Groups[0].Name != "/jobs/" ||
		!strings.Contains(text, "/late/hot (at least)") || !strings.Contains(text, "are estimates") || !strings.Contains(text, "too many directories") {
		t.Error(text)
	}
}

func TestLiveCensusTruncatesLongKeys(t *testing.T) {
	c := NewLiveCounter()
	c.put(strings.Repeat("/", 1<<20)+"a", "")
	c.put(strings.Repeat("/", 1<<20)+"b", "")
	if l, text := resultOf(t, c); len(l.MostBytes) != 2 || len(text) > 20*maxNameLength {
		t.Errorf("%d keys, %d bytes of text", len(l.MostBytes), len(text))
	}
}

func TestLiveCensusForecastsTimeToQuota(t *testing.T) {
	const gib = 1 << 30
	used := cluster.Known[int64](gib)
	for want, members := range map[string][]Space{
		"b reaches its quota of 2.0 GiB in about 16 minutes": {{Member: "a", InUse: used, Quota: 8 * gib}, {Member: "b", InUse: used, Quota: 2 * gib}},
		"time to quota is unknown for a,":                    {{Member: "a", InUse: used}},
		"time to quota is unknown for b,":                    {{Member: "a", InUse: used, Quota: 2 * gib}, {Member: "b", Quota: 2 * gib}},
		"have no quota":                                      {{Member: "a", InUse: used, Quota: math.Inf(1)}},
		"already reached":                                    {{Member: "a", InUse: used, Quota: gib, Alarm: true}},
	} {
		c := NewLiveCounter()
		for range 10 {
			c.put("k", strings.Repeat("v", 1<<20))
		}
		l, text := resultOf(t, c, members...)
		if !strings.Contains(text, want) || (l.Quota.Seconds != nil) != strings.Contains(text, "assumes that nothing is compacted") {
			t.Errorf("without %q:\n%s", want, text)
		}
	}
}
