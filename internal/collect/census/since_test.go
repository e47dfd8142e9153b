package census

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// reread returns a census as --since reads it.
func reread(t *testing.T, c *Census) *Census {
	t.Helper()
	text, err := json.Marshal(c)
	etcdtest.OK(t, err)
	parsed, err := Parse(text)
	etcdtest.OK(t, err)
	return parsed
}

// world is a random database that knows what each key belongs to.
type world struct {
	values
	// groups has the control plane, resource and namespace of each key of Kubernetes.
	groups map[string][3]string
}

func (w world) change(r *rand.Rand) {
	pick := func(list ...string) string { return list[r.IntN(len(list))] }
	for range r.IntN(40) {
		key := pick("/", "/", "")
		for range r.IntN(4) {
			key += pick("a", "ab", "b", "c", "\xff", "") + "/"
		}
		w.values[key+pick("1", "2", "3")] = strings.Repeat("v", 1<<r.IntN(4+r.IntN(14)))
	}

	for range r.IntN(4) {
		plane := pick("/registry/", "/registry/in/", "/t/1/", "/t/2/", "u/")
		namespace, name := pick("x", "y"), pick("1", "2", "3")
		put := func(key, value, resource, namespace string) {
			w.values[plane+key], w.groups[plane+key] = pick(value, encrypted), [3]string{plane, resource, namespace}
		}
		put("namespaces/n", object("v1", "Namespace", "", "n"), "namespaces", "")
		put("leases/"+namespace+"/"+name, object("coordination.k8s.io/v1", "Lease", namespace, name), "leases.coordination.k8s.io", namespace)
		put("x.io/leases/"+namespace+"/"+name, custom("x.io", "Lease", namespace, name), "leases.x.io", namespace)
	}

	gone := pick("/a/", "/b/a/", "a/", "/t/1/", "/registry/in/", "/registry/x.io/", "none", "none")
	maps.DeleteFunc(w.values, func(key, _ string) bool { return strings.HasPrefix(key, gone) })
}

// exact returns the change of the keys that match.
func exact(t *testing.T, was, is values, match func(key string) bool) (s Size) {
	t.Helper()
	for sign, v := range map[int64]values{-1: was, 1: is} {
		for key, value := range v {
			if match(key) {
				s.add(Size{Keys: sign, Bytes: sign * int64(revisionSize+len(entryOf(t, key, value)))})
			}
		}
	}
	return s
}

// TestCompareMatchesExactCounts: every change that is reported is the true one, and no large prefix
// that changed is left out.
func TestCompareMatchesExactCounts(t *testing.T) {
	seen := map[string]int{}
	first := suite.Seed(t)
	for seed := first; seed < first+500; seed++ {
		r := rand.New(rand.NewPCG(seed, 0))
		w := world{values{}, map[string][3]string{}}
		w.change(r)
		was := maps.Clone(w.values)
		w.change(r)

		earlier, c := reread(t, was.count(t)), w.count(t)
		if seed%4 == 0 {
			c = reread(t, c) // as a truncated one, it knows only the listed prefixes
		}
		etcdtest.OK(t, c.Compare(earlier))
		g := c.Growth

		reported := map[string]bool{}
		below := func(prefix string) Size {
			return exact(t, was, w.values, func(key string) bool { return strings.HasPrefix(key, prefix) })
		}
		for _, p := range g.Prefixes {
			reported[p.Name] = true
			if want := below(p.Name); counted(p.Size) != want {
				t.Errorf("seed %d: %+v, want %+v", seed, p, want)
			}
		}
		for _, b := range g.Bounded {
			reported[b.Name] = true
			if want := below(b.Name).Stored(); want < b.AtLeast || want > b.AtMost {
				t.Errorf("seed %d: %+v, want %d", seed, b, want)
			}
		}
		for _, p := range slices.Concat(earlier.Prefixes, c.Prefixes) {
			if !reported[p.Name] && survivesJSON(p.Name) && !slices.Contains(g.comparedPlanes, p.Name) && below(p.Name) != (Size{}) {
				t.Errorf("seed %d: the change of %q is missing", seed, p.Name)
			}
		}

		for _, p := range g.ControlPlanes {
			for part, groups := range [][]Group{{{Name: p.Name, Size: p.Size}}, p.Resources, p.Namespaces} {
				for _, got := range groups {
					want := exact(t, was, w.values, func(key string) bool { return w.groups[key][0] == p.Name && w.groups[key][part] == got.Name })
					if counted(got.Size) != want {
						t.Errorf("seed %d: %+v in %s, want %+v", seed, got, p.Name, want)
					}
				}
			}
		}
		seen["exact"] += len(g.Prefixes)
		seen["bounded"] += len(g.Bounded)
		seen["control planes"] += len(g.ControlPlanes)
	}

	for kind, n := range seen {
		if n < 100 {
			t.Errorf("only %d comparisons of the kind %s", n, kind)
		}
	}
}

// TestCompareIgnoresRegroupedKeys: keys that only changed their group are not reported as changed.
func TestCompareIgnoresRegroupedKeys(t *testing.T) {
	pod := object("v1", "Pod", "a", "p")
	crowd := values{}
	for i := range maxDirectories {
		crowd[fmt.Sprintf("/a/%d/k", i)] = ""
	}

	for name, e := range map[string]struct {
		untouched, added values
		want             string
	}{
		"small beside a flood": {values{"/quiet/a/1": "v", "/q/1": "v"}, values{"/q/2": strings.Repeat("v", 1e5)}, "\n/q/  "},
		"the group is learned": {
			values{"/r/pods/a/p": pod, "/r/quiet/a/1": encrypted},
			values{"/r/quiet/a/2": object("x.io/v1", "Quiet", "a", "2")},
			"\nquiet.x.io  +",
		},
		"the prefix is learned": {values{"/t.1/x/quiet/a/1": encrypted}, values{"/t.1/x/pods/a/p": pod}, "different API server prefixes"},
		"a new tenant":          {values{"/quiet/pods/a/p": pod, "compact_rev_key": "1"}, values{"/new/pods/a/p": pod}, "Changes in control plane /new/"},
		"too many directories":  {values{"/quiet/pods/a/p": pod}, crowd, "too many directories"},
	} {
		all := maps.Clone(e.untouched)
		maps.Copy(all, e.added)
		c := all.count(t)
		etcdtest.OK(t, c.Compare(reread(t, e.untouched.count(t))))

		var got textReport
		got.writeGrowth(c.Growth)
		if s := display.Aligned(got.String()); !strings.Contains(s, e.want) || strings.Contains(s, " -") {
			t.Errorf("%s: %s", name, s)
		}
	}
}

// TestCompareAcceptsFormat1Census reads a census in the first format, which calls controllers.x.io
// replicationcontrollers.x.io.
func TestCompareAcceptsFormat1Census(t *testing.T) {
	text, err := os.ReadFile("testdata/format1.json")
	etcdtest.OK(t, err)
	earlier, err := Parse(text)
	etcdtest.OK(t, err)

	c := values{"/registry/x.io/controllers/a/c": custom("x.io", "Controller", "a", "c"), "/jobs/1": "v"}.count(t)
	c.Revision, c.TakenAt = earlier.Revision+1, earlier.TakenAt.Add(time.Hour)
	etcdtest.OK(t, c.Compare(earlier))
	if s := textOf(t, c); !strings.Contains(s, "has format 1") || !strings.Contains(s, "no cluster ID") || strings.Contains(s, "replicationcontrollers") {
		t.Error(s)
	}
	if g := c.Growth; named(t, g.Prefixes, "/jobs/").Keys != 1 || len(g.Resources) > 0 {
		t.Errorf("%+v", g)
	}
}

func TestCompareAndParseRejectInvalidCensus(t *testing.T) {
	day := time.Unix(now, 0)
	for want, earlier := range map[string]*Census{
		"from cluster b":      {Cluster: "b"},
		"cluster ID 2":        {Cluster: "a", ClusterID: "2"},
		"it is at revision 6": {Revision: 6},
		"its data is from":    {Revision: 5, TakenAt: day.Add(time.Hour)},
	} {
		c := &Census{Cluster: "a", ClusterID: "1", Revision: 5, TakenAt: day}
		if err := c.Compare(earlier); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}

	for text, want := range map[string]string{
		`{"census_format":3}`:                               "newer version",
		`{"census_format":2}`:                               "prefixes field is missing",
		`{"census_format":2,"prefixes":[]} {}`:              "one census only",
		`{"census_format":2,"prefixes":[],"kubernetes":{}}`: "control_planes field is missing",
	} {
		if _, err := Parse([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}
