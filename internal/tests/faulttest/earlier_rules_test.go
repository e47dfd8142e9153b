package faulttest

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

var (
	earlierRules   = flag.String("earlier-rules", "", "compare the rules with those of this directory")
	comparedNights = flag.Int("nights", 36, "compare the rules on this many nights")
	firingCache    = flag.String("firing-cache", "", "keep what fired in this directory, so that a comparison replays only what has changed")
)

// TestCompareAlertsWithEarlierRuleVersion lists the alerts that fire with only one version of the rules, or at other times.
func TestCompareAlertsWithEarlierRuleVersion(t *testing.T) {
	suite.Rules(t)
	if *earlierRules == "" {
		t.Skip("nothing to compare: -earlier-rules names no directory")
	}

	earlier, present := withoutAnnotations(t, *earlierRules), withoutAnnotations(t, *rulesDir)
	found := &divergences{cases: map[string]map[string]string{}}
	t.Cleanup(func() { found.report(t) })

	for _, s := range recorded() {
		for _, v := range s.variants() {
			t.Run("recording/"+s.file(v.name), func(t *testing.T) {
				t.Parallel()
				in, _ := s.input(t, v)
				found.add(t, in.firing(t, earlier), in.firing(t, present))
			})
		}
	}

	seed := suite.Seed(t)
	for i := range *comparedNights {
		t.Run("night/"+strconv.Itoa(i), func(t *testing.T) {
			t.Parallel()
			n := drawNight(seed, i)
			n.describe(t, pager{})
			in := n.input(n.end())
			found.add(t, in.firing(t, n.loaded(earlier)), in.firing(t, n.loaded(present)))
		})
	}
}

// withoutAnnotations returns copies of the rule files. Annotations take time, and do not decide what fires.
func withoutAnnotations(t *testing.T, dir string) []string {
	var copies []string
	for _, file := range ruleFiles() {
		text, err := os.ReadFile(filepath.Join(dir, filepath.Base(file)))
		etcdtest.OK(t, err)
		var content struct{ Groups []map[string]any }
		etcdtest.OK(t, yaml.Unmarshal(text, &content))

		for _, group := range content.Groups {
			for _, rule := range group["rules"].([]any) {
				delete(rule.(map[string]any), "annotations")
			}
		}

		text, err = json.Marshal(map[string]any{"groups": content.Groups})
		etcdtest.OK(t, err)
		path := filepath.Join(t.TempDir(), filepath.Base(file))
		etcdtest.OK(t, os.WriteFile(path, text, 0o600))
		copies = append(copies, path)
	}
	return copies
}

// span is a time since the epoch in which an alert fires.
type span struct{ From, To time.Duration }

const stillFiring = time.Duration(math.MaxInt64 / 2)

func (s span) String() string {
	if s.To == stillFiring {
		return fmt.Sprintf("%v..", s.From)
	}
	return fmt.Sprintf("%v..%v", s.From, s.To)
}

// firings has the spans of each alert, in order. A key is NAME/SEVERITY, a space, and the other labels.
type firings map[string][]span

// of returns the spans of the alerts with this NAME/SEVERITY.
func (f firings) of(name string) []span {
	var spans []span
	for _, key := range slices.Sorted(maps.Keys(f)) {
		if strings.HasPrefix(key, name+" ") {
			spans = append(spans, f[key]...)
		}
	}
	return spans
}

func (in evaluation) firing(t *testing.T, files []string) firings {
	if *firingCache == "" {
		return readFirings(t, in.posts(t, files...))
	}

	var fired firings
	path := filepath.Join(*firingCache, in.digest(t, files))
	text, err := os.ReadFile(path)
	if !errors.Is(err, fs.ErrNotExist) {
		etcdtest.OK(t, err)
		etcdtest.OK(t, json.Unmarshal(text, &fired))
		return fired
	}

	fired = readFirings(t, in.posts(t, files...))
	text, err = json.Marshal(fired)
	etcdtest.OK(t, err)

	// The rename keeps an interrupted run from leaving half a file.
	unfinished := path + "." + filepath.Base(t.Name())
	etcdtest.OK(t, os.MkdirAll(*firingCache, 0o700))
	etcdtest.OK(t, os.WriteFile(unfinished, text, 0o600))
	etcdtest.OK(t, os.Rename(unfinished, path))
	return fired
}

// digest covers all that decides what fires. The path of the tool has the hash of its sources.
func (in evaluation) digest(t *testing.T, files []string) string {
	sum := sha256.New()
	fmt.Fprint(sum, buildtest.Tool(t, "prometheus-replay"), in)
	for _, file := range files {
		text, err := os.ReadFile(file)
		etcdtest.OK(t, err)
		sum.Write(text)
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}

func readFirings(t *testing.T, encoded []byte) firings {
	var posts []struct {
		At     time.Time
		Alerts []struct {
			Labels           map[string]string
			StartsAt, EndsAt time.Time
		}
	}
	etcdtest.OK(t, json.Unmarshal(encoded, &posts))

	fired := firings{}
	for _, p := range posts {
		for _, a := range p.Alerts {
			key := a.Labels["alertname"] + "/" + a.Labels["severity"] + " "
			delete(a.Labels, "alertname")
			delete(a.Labels, "severity")
			key += strings.TrimPrefix(fmt.Sprint(a.Labels), "map")

			now := span{From: a.StartsAt.Sub(epoch), To: stillFiring}
			if !a.EndsAt.After(p.At) {
				now.To = a.EndsAt.Sub(epoch)
			}
			others := slices.DeleteFunc(fired[key], func(s span) bool { return s.From == now.From })
			fired[key] = append(others, now)
		}
	}
	return fired
}

// diverge returns the ways in which the present spans of an alert differ from the earlier ones.
func diverge(earlier, present []span) []string {
	switch {
	case len(present) == 0:
		return []string{"no longer fires"}
	case len(earlier) == 0:
		return []string{"fires only now"}
	case len(present) > len(earlier):
		return []string{"fires more often"}
	case len(present) < len(earlier):
		return []string{"fires less often"}
	}

	var ways []string
	note := func(verb string, shift time.Duration) {
		if shift > time.Minute {
			ways = append(ways, verb+" later")
		} else if shift < -time.Minute {
			ways = append(ways, verb+" sooner")
		}
	}
	for i := range earlier {
		note("begins", present[i].From-earlier[i].From)
		note("ends", present[i].To-earlier[i].To)
	}
	return ways
}

// divergences collects what differs in all replays.
type divergences struct {
	mu    sync.Mutex                   // guards cases
	cases map[string]map[string]string // an example, by alert name with the way it differs, and by replay
}

func (d *divergences) add(t *testing.T, earlier, present firings) {
	d.mu.Lock()
	defer d.mu.Unlock()

	_, replay, _ := strings.Cut(t.Name(), "/")
	either := maps.Clone(earlier)
	maps.Copy(either, present)
	for _, key := range slices.Sorted(maps.Keys(either)) {
		name, labels, _ := strings.Cut(key, " ")
		for _, way := range diverge(earlier[key], present[key]) {
			heading := name + " " + way
			if d.cases[heading] == nil {
				d.cases[heading] = map[string]string{}
			}
			d.cases[heading][replay] = fmt.Sprintf("was %v, is %v %s", earlier[key], present[key], labels)
			t.Logf("%s: %s", heading, d.cases[heading][replay])
		}
	}
}

func (d *divergences) report(t *testing.T) {
	for _, heading := range slices.Sorted(maps.Keys(d.cases)) {
		replays := slices.Sorted(maps.Keys(d.cases[heading]))
		lines := []string{fmt.Sprintf("%s (replays: %d)", heading, len(replays))}

		// Nights sort first and recordings last, so the examples have both.
		if len(replays) > 4 {
			replays = slices.Delete(replays, 2, len(replays)-2)
		}
		for _, replay := range replays {
			lines = append(lines, replay+": "+d.cases[heading][replay])
		}
		t.Error(strings.Join(lines, "\n"))
	}
}

func TestRuleComparisonDescribesFiringTimeChanges(t *testing.T) {
	once := []span{{From: 5 * time.Minute, To: 10 * time.Minute}}
	for want, present := range map[string][]span{
		"":                          {{From: 4 * time.Minute, To: 11 * time.Minute}},
		"begins later, ends sooner": {{From: 7 * time.Minute, To: 8 * time.Minute}},
		"begins sooner, ends later": {{From: 3 * time.Minute, To: stillFiring}},
		"fires more often":          {once[0], {From: time.Hour, To: stillFiring}},
		"no longer fires":           nil,
	} {
		if got := strings.Join(diverge(once, present), ", "); got != want {
			t.Errorf("%v: %q, want %q", present, got, want)
		}
	}
}
