package benchmark

// This file records the real runs on which compare_corpus_test.go tests the verdicts.

import (
	"context"
	"encoding/json"
	"flag"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

var recordCorpus = flag.Bool("record", false, "record the runs in "+corpusDir)

const (
	corpusDuration = 20 * time.Second
	corpusRate     = 300
)

func TestRecordCorpus(t *testing.T) {
	suite.Alone(t)
	if !*recordCorpus {
		t.Skip("-record runs it, for 17 minutes on an idle machine")
	}

	for _, host := range []string{"idle", "busy"} {
		t.Run(host, func(t *testing.T) {
			if host == "busy" {
				occupyProcessors(t)
			}
			for _, half := range []string{tuningHalf, reportingHalf} {
				recordGroup(t, filepath.Join(corpusDir, half, host+"-paced"), corpusRate)
				recordGroup(t, filepath.Join(corpusDir, half, host+"-unpaced"), 0)
			}
		})
	}
}

func occupyProcessors(t *testing.T) {
	for range runtime.NumCPU() {
		spinner := exec.CommandContext(t.Context(), "sh", "-c", "while :; do :; done")
		etcdtest.OK(t, etcdtest.StartCommand(spinner))
		t.Cleanup(func() { _ = spinner.Wait() }) // It always reports that it was killed.
	}
}

// recordGroup records runs with equal settings. The first one determines the size of the staged faults.
func recordGroup(t *testing.T, dir string, rate float64) {
	etcdtest.OK(t, os.MkdirAll(dir, 0o750))

	var first Report
	for i, staged := range []string{"unchanged-1", "slow-tail", "pause", "less-throughput", "unchanged-2", "errors"} {
		t.Run(staged, func(t *testing.T) {
			r := recordRun(t, rate, func(s stage) { s.play(staged, first) })
			if i == 0 {
				first = r
			}

			// These parts are large, and a comparison of such runs does not need them.
			r.Tenths, r.Kinds, r.Endpoints, r.Server.Members = nil, nil, nil, nil
			text, err := json.Marshal(r)
			etcdtest.OK(t, err)
			etcdtest.OK(t, os.WriteFile(filepath.Join(dir, staged+".json"), append(text, '\n'), 0o600))
		})
	}
}

// recordRun writes to a new member that syncs to disk, and calls play when the measurement begins.
func recordRun(t *testing.T, rate float64, play func(stage)) Report {
	member := etcdtest.New(t, etcdtest.Options{Members: 1, Fsync: true}).Member(0)
	relay := startReplyRelay(t, member.Endpoint())

	// With one client per connection, a delayed reply holds up no other.
	cfg := configFor(t, relay)
	cfg.Engine, cfg.Type, cfg.Connections, cfg.Clients = EngineAuto, Write, 16, 1
	cfg.Ops, cfg.Duration, cfg.Warmup, cfg.Rate = 0, corpusDuration, time.Second/2, rate
	cfg.Keep = true

	var playing sync.WaitGroup
	defer playing.Wait()
	cfg.Ready = func() { playing.Go(func() { play(stage{t: t, member: member, relay: relay}) }) }

	r, err := Run(context.WithoutCancel(t.Context()), cfg)
	etcdtest.OK(t, err)
	return r
}

type stage struct {
	t      *testing.T
	member *etcdtest.Member
	relay  *replyRelay
}

// play stages a fault. Its size is relative to an unchanged run.
func (s stage) play(staged string, unchanged Report) {
	const affectedShare = 0.03

	switch staged {
	case "pause":
		s.pause(2*time.Second+rand.N(corpusDuration-4*time.Second), 150*time.Millisecond+rand.N(250*time.Millisecond))
	case "slow-tail":
		delay := time.Duration(2 * *unchanged.Latency.P99 * float64(time.Second))
		s.relay.treatReplies(func() (time.Duration, bool) {
			if rand.Float64() < affectedShare {
				return delay, false
			}
			return 0, false
		})
	case "less-throughput":
		s.relay.treatReplies(limitReplies(0.8 * unchanged.Throughput))
	case "errors":
		s.relay.treatReplies(func() (time.Duration, bool) { return 0, rand.Float64() < affectedShare })
	}
}

func (s stage) pause(after, length time.Duration) {
	time.Sleep(after)
	if err := s.member.Freeze(); err != nil {
		s.t.Error(err)
	}

	time.Sleep(length)
	if err := s.member.Thaw(); err != nil {
		s.t.Error(err)
	}
}

// limitReplies delays the replies that exceed a rate.
func limitReplies(perSecond float64) replyTreatment {
	const burst = 20 * time.Millisecond // A late timer must not lower the rate.
	gap := time.Duration(float64(time.Second) / perSecond)

	var mu sync.Mutex // guards due
	var due time.Time
	return func() (time.Duration, bool) {
		mu.Lock()
		defer mu.Unlock()
		if time.Since(due) > burst {
			due = time.Now().Add(-burst)
		}
		due = due.Add(gap)
		return time.Until(due), false
	}
}
