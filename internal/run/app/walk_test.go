package app

import (
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/oracle"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/staging"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestAllOutputsAgreeUnderRandomFaults breaks and repairs members at random. After each step, metrics, JSON, page and
// diagnose must agree with what was done, and no scrape on the way may report a split brain.
// The oracle writes all the while, and must succeed if one of them says healthy.
func TestAllOutputsAgreeUnderRandomFaults(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	walk(t, 3, 8, time.Minute) // others use the machine, too
}

// TestSoakOutputsAgreeDuringRandomFaultWalk takes 200 steps with three members, and with five.
func TestSoakOutputsAgreeDuringRandomFaultWalk(t *testing.T) {
	suite.Soak(t, "takes an hour")

	for _, members := range []int{3, 5} {
		t.Run(fmt.Sprint(members), func(t *testing.T) { walk(t, members, 200, 20*time.Second) })
	}
}

func walk(t *testing.T, members, steps int, limit time.Duration) {
	t.Helper()
	w := &walker{
		t: t, e: etcdtest.New(t, etcdtest.Options{Members: members, Proxied: true, ClientProxied: true, LogLevel: "error"}),
		random: suite.Random(t), is: make([]condition, members), binary: build(t),
	}
	w.monitor = start(t, w.e.Endpoints())
	w.judge = judge{
		t: t, oracle: oracle.Start(t, w.e.Endpoints()), monitor: w.monitor, binary: w.binary,
		diagnose: []string{"--endpoints=" + strings.Join(w.e.Endpoints(), ",")},
	}
	stop, done := make(chan struct{}), sync.WaitGroup{}
	done.Go(func() { w.findSplitBrain(stop) })
	defer done.Wait()
	defer close(stop)
	var did []string
	w.agree(limit, "at the beginning")
	for range steps {
		did = append(did, w.step())
		w.agree(limit, strings.Join(did, ", "))
		etcdtest.OK(t, w.judge.oracle.WrongData())
	}
}

// condition is what was done to a member.
type condition struct {
	dead, frozen, isolated, cut bool // cut: clients cannot reach it
	// waiting: it was started again, and answers nobody before it has a quorum.
	waiting bool
}

type walker struct {
	t       *testing.T
	e       *etcdtest.Cluster
	monitor *scraped
	random  *rand.Rand
	is      []condition
	binary  string
	judge   judge
}

// step changes one member, and returns what was done.
func (w *walker) step() string {
	w.t.Helper()
	i := w.random.IntN(len(w.is))
	m, is := w.e.Member(i), &w.is[i]
	var err error
	var did string
	switch choice := w.random.IntN(4); {
	case is.dead:
		did, is.dead, is.waiting, err = "start", false, true, m.Launch()
	case is.frozen:
		did, is.frozen, err = "thaw", false, m.Thaw()
	case choice == 0:
		did, is.dead, err = "kill", true, m.Kill()
	case choice == 1:
		did, is.frozen, err = "freeze", true, m.Freeze()
	case choice == 2 && is.cut:
		did, is.cut, err = "let clients reach", false, w.e.HealClient(i)
	case choice == 2:
		did, is.cut, err = "cut clients off from", true, w.e.CutClient(i)
	default:
		did, is.isolated = map[bool]string{true: "connect", false: "isolate"}[is.isolated], !is.isolated
		w.e.Heal()
		for k := range w.is {
			if w.is[k].isolated && err == nil {
				err = w.e.Isolate(k, etcdtest.Cut)
			}
		}
	}
	etcdtest.OK(w.t, err)
	return did + " " + m.Name()
}

// truth is what follows from what was done, as seen by clients.
type truth struct {
	up     []int // by member
	quorum string
	says   string // a part of the summary; "" for any other
}

const (
	allWell   = "There is a quorum, and every member is responding."
	lost      = "The quorum is lost: no voting member can serve a linearizable read"
	noAnswers = "No endpoint is responding."
)

func (w *walker) truth() truth {
	together := 0 // members that can agree
	for _, is := range w.is {
		if !is.dead && !is.frozen && !is.isolated {
			together++
		}
	}
	for i := range w.is {
		if is := &w.is[i]; together > len(w.is)/2 && !is.dead && !is.frozen && !is.isolated {
			is.waiting = false
		}
	}
	expected := truth{quorum: "absent", says: noAnswers}
	served := false
	for _, is := range w.is {
		up := !is.dead && !is.frozen && !is.cut && !is.waiting
		served = served || up && !is.isolated && together > len(w.is)/2
		expected.up = append(expected.up, map[bool]int{true: 1}[up])
	}
	switch {
	case served:
		expected.quorum, expected.says = "1", ""
		if !slices.ContainsFunc(w.is, func(is condition) bool { return is != condition{} }) {
			expected.says = allWell
		}
	case slices.Contains(expected.up, 1):
		expected.quorum, expected.says = "0", lost
	}
	return expected
}

// agree waits until everything that people and programs see matches the truth.
func (w *walker) agree(limit time.Duration, after string) {
	w.t.Helper()
	want, began := w.truth(), time.Now()
	for {
		wrong := w.differences(want)
		if len(wrong) == 0 {
			return
		}
		if time.Since(began) > limit {
			w.t.Fatalf("%v after: %s\nexpected %+v\n%s", limit, after, want, strings.Join(wrong, "\n"))
		}
	}
}

func (w *walker) differences(want truth) []string {
	w.t.Helper()
	var wrong []string
	s := w.monitor.scrape("9")
	check := func(name, expected string) {
		got := "absent"
		if v, ok := s["etcd_monitor_"+name]; ok {
			got = fmt.Sprint(v)
		}
		if got != expected {
			wrong = append(wrong, fmt.Sprintf("%s is %s, not %s", name, got, expected))
		}
	}
	check("cluster_has_quorum", want.quorum)
	for i, up := range want.up {
		check(fmt.Sprintf("member_up{member=m%d}", i), fmt.Sprint(up))
	}
	var status struct {
		HasQuorum *bool  `json:"has_quorum"`
		Healthy   bool   `json:"healthy"`
		Summary   string `json:"summary"`
	}
	_, body, _ := w.monitor.get("/api/v1/cluster/status")
	if err := json.Unmarshal([]byte(body), &status); err != nil {
		w.t.Fatal(err)
	}
	quorum := "absent"
	if status.HasQuorum != nil {
		quorum = map[bool]string{true: "1", false: "0"}[*status.HasQuorum]
	}
	if quorum != want.quorum {
		wrong = append(wrong, "in JSON, the quorum is "+quorum)
	}
	_, page, _ := w.monitor.get("/")
	diagnosed := w.judge.diagnoseFace()
	wrong = append(wrong, staging.Contradictions(w.e, w.judge.report)...)
	var report strings.Builder
	etcdtest.OK(w.t, diagnose.Write(&report, "text", false, w.judge.report))
	if metricsFace(s).healthy || status.Healthy || strings.Contains(page, `class="verdict" data-state="healthy"`) || diagnosed.healthy {
		w.judge.observe()
	}

	texts := map[string]string{"JSON": status.Summary, "the page": page, "diagnose": strings.Join(strings.Fields(report.String()), " ")}
	for face, text := range texts {
		for _, says := range []string{allWell, lost, noAnswers} {
			said, wanted := strings.Contains(text, says), says == want.says
			if said == wanted || wanted && says == allWell && w.onlySlow(face) {
				continue
			}
			wrong = append(wrong, fmt.Sprintf("%s says %q: %t", face, says, said))
		}
	}
	if len(wrong) > 0 {
		wrong = append(wrong, "the summary in JSON is: "+status.Summary, fmt.Sprintf("diagnose begins: %.400s", texts["diagnose"]))
	}
	return wrong
}

// onlySlow reports whether a face has nothing against the cluster but its speed, which then takes the place of
// allWell. On a busy machine that is true without any step, and the monitor remembers it for minutes.
func (w *walker) onlySlow(face string) bool {
	w.t.Helper()
	if face == "diagnose" {
		return w.judge.diagnoseFace().onlySlow
	}
	return w.judge.apiFace().onlySlow
}

var splitBrain = regexp.MustCompile(`(?m)^etcd_monitor_cluster_split_brain\{.*\} 1$`)

// findSplitBrain scrapes until stop is closed.
func (w *walker) findSplitBrain(stop <-chan struct{}) {
	tick := time.NewTicker(300 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-stop:
			return
		case <-tick.C:
		}
		resp, err := http.Get(w.monitor.url + "/metrics")
		if err != nil {
			w.t.Error(err)
			return
		}
		body, _ := io.ReadAll(resp.Body)
		_ = resp.Body.Close()
		if line := splitBrain.Find(body); line != nil {
			w.t.Errorf("a scrape claims %s", line)
		}
	}
}
