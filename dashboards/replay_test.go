package dashboards

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const (
	recordingFile = "testdata/scenes.json.gz"
	span, step    = 10 * time.Minute, 15 * time.Second
	gap           = "_"
)

// recording is what a Prometheus had stored about the scenes, alerts included.
type recording struct {
	End    time.Time
	Series []recordedSeries
	Causes map[string]string // what diagnose named first for each broken cluster
}

type recordedSeries struct {
	Labels map[string]string
	Values string // a number or a gap for each step of the span
}

func readRecording(t *testing.T) recording {
	t.Helper()
	suite.Starts(t, "prometheus")
	zip, err := gzip.NewReader(strings.NewReader(text(t, recordingFile)))
	must(t, err)

	var r recording
	must(t, json.NewDecoder(zip).Decode(&r))

	// Loading the series that no dashboard names would only take time.
	named := map[string]bool{}
	for name := range bundled(t) {
		for word := range strings.FieldsFuncSeq(strings.ReplaceAll(text(t, name+".json"), `\n`, " "), endsName) {
			named[word] = true
		}
	}
	return r.with(func(s *recordedSeries) bool { return named[s.Labels["__name__"]] })
}

func endsName(c rune) bool {
	return !unicode.IsLetter(c) && !unicode.IsDigit(c) && c != '_' && c != ':'
}

// with returns the series that keep accepts. It may change them.
func (r recording) with(keep func(*recordedSeries) bool) recording {
	kept := recording{End: r.End, Causes: r.Causes}
	for _, s := range r.Series {
		s.Labels = maps.Clone(s.Labels)
		if keep(&s) {
			kept.Series = append(kept.Series, s)
		}
	}
	return kept
}

// replay is a real Prometheus that has a recording.
type replay struct {
	grafanatest.Prometheus
	end time.Time
}

func (r recording) replay(t *testing.T) replay {
	t.Helper()
	var samples bytes.Buffer
	for _, s := range r.Series {
		labels := maps.Clone(s.Labels)
		delete(labels, "__name__")
		name := s.Labels["__name__"] + grafanatest.Series{Labels: labels}.String()
		for i, value := range strings.Fields(s.Values) {
			if value != gap {
				fmt.Fprintln(&samples, name, value, r.End.Add(time.Duration(i)*step-span).Unix())
			}
		}
	}
	samples.WriteString("# EOF\n")

	file, data := filepath.Join(t.TempDir(), "samples"), t.TempDir()
	must(t, os.WriteFile(file, samples.Bytes(), 0o600))
	load := suite.Command(t, buildtest.Tool(t, "promtool"), "tsdb", "create-blocks-from", "openmetrics", file, data)
	if out, err := load.CombinedOutput(); err != nil {
		t.Fatalf("promtool: %v\n%s", err, out)
	}

	// Such blocks cannot mark a series as stale. It ends all the same if queries look back less than a step.
	return replay{Prometheus: servePrometheus(t, data, object{}, "--query.lookback-delta=10s"), end: r.End}
}

func servePrometheus(t *testing.T, data string, config object, flags ...string) grafanatest.Prometheus {
	t.Helper()
	address := freeport.For(t)
	daemon(t, buildtest.Tool(t, "prometheus"), append(flags, "--config.file="+jsonFile(t, config), "--log.level=error",
		"--storage.tsdb.path="+data, "--storage.tsdb.retention.time=100y", "--web.listen-address="+address)...)

	prom := grafanatest.Prometheus{URL: "http://" + address, ScrapeInterval: step}
	etcdtest.Eventually(t, 2*time.Minute, "Prometheus to start", func() bool {
		_, err := prom.Instant(t.Context(), "up", time.Now())
		return err == nil
	})
	return prom
}

// daemon runs a program until it is killed or the test ends.
func daemon(t *testing.T, program string, args ...string) (kill func()) {
	t.Helper()
	cmd := suite.Command(t, program, args...)
	cmd.Stderr = t.Output()
	must(t, etcdtest.StartCommand(cmd))

	kill = sync.OnceFunc(func() {
		_ = cmd.Process.Kill() // It may have ended already.
		_ = cmd.Wait()
	})
	t.Cleanup(kill)
	return kill
}

func jsonFile(t *testing.T, content any) string {
	t.Helper()
	text, err := json.Marshal(content)
	must(t, err)

	file := filepath.Join(t.TempDir(), "file.json")
	must(t, os.WriteFile(file, text, 0o600))
	return file
}
