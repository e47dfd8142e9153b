package ops

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/census"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// keyShapes are the ways in which applications name the i-th of their n keys.
var keyShapes = []struct {
	name string
	key  func(i, n int) string
}{
	{name: "numbered", key: func(i, _ int) string { return fmt.Sprintf("run-%d", i) }},
	{name: "hashed", key: func(i, _ int) string { return hashOf(i) }},
	{name: "three directories", key: func(i, _ int) string { return fmt.Sprintf("%c/%d", 'a'+i%3, i) }},
	{name: "a month of days", key: func(i, _ int) string { return fmt.Sprintf("2026-03-%02d/%d", i%30, i) }},
	{name: "a year of days", key: func(i, _ int) string { return fmt.Sprintf("2026/%02d/%02d/%d", i%12, i/12%30, i) }},
	{name: "a directory for each", key: func(i, _ int) string { return hashOf(i) + "/state" }},
	{name: "one large directory first", key: func(i, n int) string { return fmt.Sprintf("t%05d/%d", max(i, n*6/10), i) }},
	{name: "one large directory last", key: func(i, n int) string { return fmt.Sprintf("t%05d/%d", min(i, n*4/10), i) }},
}

func hashOf(i int) string { return fmt.Sprintf("%08x", uint32(i)*2654435761) }

// keyLayout maps keys to their values.
type keyLayout map[string]string

// fill adds n keys of about this size in all. Later values are larger, so that the first are a poor sample.
func (l keyLayout) fill(prefix string, key func(i, n int) string, n, bytes int) {
	value := strings.Repeat("x", 2*bytes/n+1)
	for i := range n {
		l[prefix+key(i, n)] = value[:bytes/n/2+bytes/n*i/n]
	}
}

// exact counts the keys that match, without any sampling.
func (l keyLayout) exact(matches func(key string) bool) (sum KeyAmount) {
	for key, value := range l {
		if matches(key) {
			sum.Keys++
			sum.Bytes += int64(len(key) + len(value))
		}
	}
	return sum
}

func (l keyLayout) under(prefix string) KeyAmount {
	return l.exact(func(key string) bool { return strings.HasPrefix(key, prefix) })
}

// addInnocents adds applications that each have at most 3 MB, before and after /ci/ in key order.
func (l keyLayout) addInnocents(random *rand.Rand) {
	for _, prefix := range []string{"/billing/invoices/", "/ci/agents/", "/shop/orders/", "users/eu/"} {
		l.fill(prefix, keyShapes[random.IntN(len(keyShapes))].key, 10+random.IntN(1000), 100_000+random.IntN(2_900_000))
	}
	for i := range random.IntN(300) {
		l[fmt.Sprintf("/agents/%d/state", i)] = "idle"
	}
}

func TestKeyUsageMatchesExactCountsOfGeneratedLayouts(t *testing.T) {
	random := suite.Random(t)
	for _, shape := range keyShapes {
		for _, culprit := range []string{"/ci/logs/", "/ci/logs/eu/", "/logs/"} {
			layout := keyLayout{}
			layout.fill(culprit, shape.key, 300+random.IntN(4000), 24<<20)
			layout.addInnocents(random)

			t.Run(shape.name+" in "+culprit, func(t *testing.T) {
				read, _ := readerOf(layout)
				usage, err := measureKeyUsage(t.Context(), read)
				etcdtest.OK(t, err)

				checkGroups(t, layout, usage.KeyGroups, culprit)
				checkPrefixes(t, layout, usage)
				checkNoPrefixIsWider(t, read, usage.Prefixes)

				if culprit == "/logs/" {
					return // The JSON must not list this prefix, and it may have too many parts.
				}
				if first := usage.Prefixes[0].Prefix; !strings.HasPrefix(first, "/ci/logs/") {
					t.Errorf("the JSON begins with %s", first)
				}
				if usage.Omitted.Bytes > layout.under("").Bytes/100 {
					t.Errorf("the JSON omits %+v", usage.Omitted)
				}
			})
		}
	}
}

func checkGroups(t *testing.T, layout keyLayout, groups []UsageGroup, culprit string) {
	t.Helper()
	if !strings.HasPrefix(groups[0].Name, culprit) {
		t.Errorf("the table begins with %+v", groups[0])
	}

	checkAmount(t, "all groups", AmountOf(groups), layout.under(""))
	for _, g := range groups {
		if !g.Rest {
			checkAmount(t, g.Name, g.KeyAmount, layout.under(g.Name))
		}
	}
}

func checkPrefixes(t *testing.T, layout keyLayout, usage KeyUsage) {
	t.Helper()
	var names []string
	for _, p := range usage.Prefixes {
		names = append(names, p.Prefix)
		checkAmount(t, p.Prefix, KeyAmount{Keys: p.Keys, Bytes: p.Bytes}, layout.under(p.Prefix))
	}
	checkAmount(t, "omitted", *usage.Omitted, layout.exact(func(key string) bool { return !hasAnyPrefix(key, names) }))
}

// checkAmount requires the exact number of keys, and a size within a fifth or 100 kB.
func checkAmount(t *testing.T, name string, got, want KeyAmount) {
	t.Helper()
	difference := max(got.Bytes-want.Bytes, want.Bytes-got.Bytes)
	if got.Keys != want.Keys || difference > max(want.Bytes/5, 100_000) {
		t.Errorf("%s: %+v, want %+v", name, got, want)
	}
}

// checkNoPrefixIsWider compares with version 1.5.0, which listed the sample's prefixes of two or more elements.
func checkNoPrefixIsWider(t *testing.T, read rangeReader, prefixes []Prefix) {
	t.Helper()
	sample := census.NewSample()
	etcdtest.OK(t, (&keySurvey{read: read}).walk(t.Context(), sample))
	var released []string
	for _, e := range sample.Result() {
		if hasBaseDepth(e.Prefix) {
			released = append(released, e.Prefix)
		}
	}

	for _, p := range prefixes {
		isTopLevel := strings.HasSuffix(p.Prefix, "/") && !hasBaseDepth(p.Prefix)
		if isTopLevel || containsAny(p.Prefix, released) && !hasAnyPrefix(p.Prefix, released) {
			t.Errorf("%s is wider than before", p.Prefix)
		}
	}
}

func TestKeyUsageReadsSmallPartOfLargeDatabase(t *testing.T) {
	for _, shape := range keyShapes {
		layout := keyLayout{}
		layout.fill("/ci/logs/", shape.key, 60_000, 1<<30)

		read, valuesRead := readerOf(layout)
		usage, err := measureKeyUsage(t.Context(), read)
		checkGroups(t, layout, usage.KeyGroups, "/ci/logs/")

		// The first pass samples every directory that has few siblings, until it reaches its limit and says so.
		reachesLimit := shape.name == "a year of days"
		if (err != nil) != reachesLimit || !reachesLimit && *valuesRead > len(layout)/4 {
			t.Errorf("%s: %d values were read, error %v", shape.name, *valuesRead, err)
		}
	}
}

// Whichever request fails, a prefix is never blamed for keys that it does not have, and none go uncounted.
func TestKeyUsageAfterFailedRequestOverstatesNoPrefix(t *testing.T) {
	layout := keyLayout{}
	layout.fill("/ci/logs/", keyShapes[0].key, 9000, 24<<20)
	layout.addInnocents(suite.Random(t))
	read, _ := readerOf(layout)

	for _, allowed := range []int{1, 2, 3, 10, 30, 60} {
		usage, err := measureKeyUsage(t.Context(), func(ctx context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
			allowed--
			if allowed < 0 {
				return nil, context.DeadlineExceeded
			}
			return read(ctx, r)
		})
		if !errors.Is(err, context.DeadlineExceeded) || AmountOf(usage.KeyGroups).Keys != int64(len(layout)) {
			t.Errorf("error %v, groups %+v", err, usage.KeyGroups)
		}
		for _, p := range usage.Prefixes {
			if p.Keys > layout.under(p.Prefix).Keys {
				t.Errorf("%+v has fewer keys", p)
			}
		}
	}
}

// A short key has a short base prefix, which must not pass to the directories around it.
func TestShortKeyWidensNoPrefixOfOtherKeys(t *testing.T) {
	for _, short := range []string{"/", "/1", "/t9"} {
		layout := keyLayout{short: "x", "/billing/invoices/1": "x", "/billing/users/1": "x"}
		layout.fill("/ci/logs/", keyShapes[0].key, 300, 1<<20)
		for i := range 300 {
			layout[fmt.Sprintf("/t%03d/state/a", i)] = "x"
		}

		read, _ := readerOf(layout)
		usage, err := measureKeyUsage(t.Context(), read)
		etcdtest.OK(t, err)

		checkPrefixes(t, layout, usage)
		for _, p := range usage.Prefixes {
			if p.Prefix != short && !hasBaseDepth(p.Prefix) {
				t.Errorf("with the key %s, the JSON lists %s", short, p.Prefix)
			}
		}
		if usage.Omitted.Keys > 1 {
			t.Errorf("with the key %s, the JSON omits %+v", short, usage.Omitted)
		}
	}
}
