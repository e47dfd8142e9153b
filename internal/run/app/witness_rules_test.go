package app

import (
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/witness"
)

const (
	currentRules = "../../../rules/etcd-monitor.rules.yml"

	recordingStep = 30 * time.Second
)

// record scrapes the exporter until the story has ended.
func (s *scraped) record(story func()) (scrapes []exposition) {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		story()
	}()

	ticker := time.NewTicker(recordingStep)
	defer ticker.Stop()
	for range ticker.C {
		scrapes = append(scrapes, s.exposition())
		select {
		case <-ended:
			return scrapes
		default:
		}
	}
	return scrapes
}

// wantNoResult evaluates a rule file on the scrapes with promtool. At the end, no query may return anything.
func wantNoResult(t *testing.T, ruleFile string, scrapes []exposition, queries ...string) {
	t.Helper()
	values := map[string][]string{}
	for i, scrape := range scrapes {
		for name, value := range scrape {
			if values[name] == nil {
				values[name] = slices.Repeat([]string{"stale"}, len(scrapes))
			}
			values[name][i] = strings.TrimPrefix(strconv.FormatFloat(value, 'f', -1, 64), "+")
		}
	}

	type object = map[string]any
	var inputs, tests []object
	for name, v := range values {
		inputs = append(inputs, object{"series": name, "values": strings.Join(v, " ")})
	}
	for _, query := range queries {
		tests = append(tests, object{"expr": query, "eval_time": (time.Duration(len(scrapes)-1) * recordingStep).String()})
	}
	text, err := json.Marshal(object{
		"rule_files": []string{"rules.yml"}, "evaluation_interval": recordingStep.String(),
		"tests": []object{{"interval": recordingStep.String(), "input_series": inputs, "promql_expr_test": tests}},
	})
	etcdtest.OK(t, err)

	dir := t.TempDir()
	write(t, filepath.Join(dir, "rules.yml"), readRules(t, ruleFile))
	write(t, filepath.Join(dir, "test.yml"), string(text))
	out, err := suite.Command(t, buildtest.Tool(t, "promtool"), "test", "rules", filepath.Join(dir, "test.yml")).CombinedOutput()
	if err != nil {
		t.Errorf("%s: %v\n%s", ruleFile, err, out)
	}
}

func readRules(t *testing.T, path string) string {
	t.Helper()
	file, err := os.Open(path)
	etcdtest.OK(t, err)
	defer file.Close()

	var plain io.Reader = file
	if strings.HasSuffix(path, ".gz") {
		plain, err = gzip.NewReader(file)
		etcdtest.OK(t, err)
	}
	text, err := io.ReadAll(plain)
	etcdtest.OK(t, err)
	return string(text)
}

// outside returns a query that has a result unless the series is within the interval.
func (i interval) outside(series string) string {
	return fmt.Sprintf("absent(%[1]s >= %[2]v <= %[3]v) * scalar(%[1]s)", series, i.least, i.most)
}

func TestRecordedLatencyMatchesIndependentClient(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	for name, c := range map[string]struct {
		fault slowness
		warns bool
	}{
		"short stalls":               {fault: stallsOf(2, 4.5), warns: true},
		"long stalls":                {fault: stallsOf(10, 30), warns: true},
		"a delay just above a bound": {fault: delayOf(0.101, 0.102), warns: true},
		"restarts":                   {fault: restarts},
	} {
		t.Run(name, func(t *testing.T) {
			random := suite.Random(t)
			var scrapes []exposition
			var queries []string
			simulated.Run(t, func(t *testing.T) {
				members := fake.New(t, 3)
				s := startWithDefaults(t, members.Endpoints(), withWriteProbe)
				w := startWitness(t, random, members.Server(1).URL, time.Second, allKinds...)
				time.Sleep(3 * time.Second)
				scrapes = s.record(func() {
					for began := time.Now(); time.Since(began) < 8*time.Minute; {
						c.fault(random, members.Server(1))
					}
				})

				for _, op := range []string{witness.Linearizable, witness.Serializable, witness.Write} {
					right := percentileOf(w.Latencies(op, 5*time.Minute), 0.99, 100, timeouts[op])
					queries = append(queries, right.outside(`etcd_monitor:probe_latency_seconds:p99{member="fake-1",op="`+op+`"}`))
				}
			})

			alert := `ALERTS{alertname="EtcdProbeLatencyHigh",alertstate="firing",member="fake-1"}`
			if c.warns {
				alert = "absent(" + alert + ")"
			}
			wantNoResult(t, currentRules, scrapes, append(queries, alert)...)
		})
	}
}

// The rules of 1.2.0 may still be installed, and were written for fewer slow probes in each stall.
func TestPlannedMaintenanceFiresNoCriticalAlert(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	for name, work := range map[string]func(*rand.Rand, *fake.Server){
		"defragmentation": func(random *rand.Rand, m *fake.Server) {
			m.Freeze()
			time.Sleep(drawSeconds(random, 5, 20))
			m.Thaw()
		},
		"reboots that drop packets": func(random *rand.Rand, m *fake.Server) {
			m.SetScript(fake.Script{Delay: 200 * time.Millisecond}) // The shutdown slows down one probe.
			time.Sleep(time.Second)
			m.SetScript(fake.Script{})
			time.Sleep(time.Second)

			m.Freeze()
			time.Sleep(drawSeconds(random, 45, 100))
			m.Thaw() // This is the worst case: the requests that wait are answered, and not refused.
		},
	} {
		t.Run(name, func(t *testing.T) {
			random := suite.Random(t)
			var scrapes []exposition
			simulated.Run(t, func(t *testing.T) {
				members := fake.New(t, 3)
				s := startWithDefaults(t, members.Endpoints(), withWriteProbe)
				scrapes = s.record(func() {
					time.Sleep(32 * time.Minute) // The burn rate pages only after half an hour, and is highest then.
					for _, m := range members.Servers() {
						work(random, m) // The first two are the leader when it is their turn.
						time.Sleep(time.Minute)
					}
					time.Sleep(7 * time.Minute)
				})
			})

			pages := `max_over_time(ALERTS{alertstate="firing",severity="critical"}[1h])`
			// A member gets a hundred writes in five minutes, so one election is enough for their warning.
			slow := `max_over_time(ALERTS{alertstate="firing",type="high_latency",op=~"read.*"}[1h])`
			wantNoResult(t, currentRules, scrapes, pages, slow)
		})
	}
}

// The alert is held through a change of pace, and must then report the new one.
func TestFillingUpAlertTracksGrowthRateChange(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	random := suite.Random(t)
	var scrapes []exposition
	var right interval
	simulated.Run(t, func(t *testing.T) {
		members, database := fake.New(t, 1), &backend{file: 50e6, live: 50e6}
		members.Server(0).SetScript(fake.Script{Status: database.status})
		s := startWithDefaults(t, members.Endpoints())
		w := startWitness(t, random, members.Server(0).URL, 5*time.Second, witness.Status)
		scrapes = s.record(func() {
			database.write(15*time.Minute, 1e6, 0)
			database.write(3*time.Minute-time.Second, 50e3, 0)
		})

		growth, _ := w.Growth(time.Minute)
		right = around(float64(w.Latest().GetDbSizeQuota()-w.Latest().GetDbSize()) / growth)
	})

	_, rule, _ := strings.Cut(readRules(t, currentRules), "alert: EtcdDatabaseFillingUp\n")
	_, rule, _ = strings.Cut(rule, "expr: |-")
	expression, _, _ := strings.Cut(rule, "labels:")
	wantNoResult(t, currentRules, scrapes, right.outside(expression))
}
