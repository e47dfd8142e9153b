package app

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// judged returns the binary that ETCD_MONITOR_JUDGED names, or else builds one.
func judged(t *testing.T) string {
	t.Helper()
	if binary := os.Getenv("ETCD_MONITOR_JUDGED"); binary != "" {
		return binary
	}
	return build(t)
}

// memory has samples of the memory of a process, in bytes.
type memory struct{ own, resident []int64 }

func (m *memory) add(u etcdtest.Usage) {
	m.own, m.resident = append(m.own, u.AnonRSS), append(m.resident, u.RSS)
}

// String returns the medians and the highest samples.
func (m *memory) String() string {
	mib := func(bytes int64) float64 { return float64(bytes) / (1 << 20) }
	return fmt.Sprintf("%.1f MiB own (at most %.1f), %.1f MiB resident (at most %.1f)",
		mib(median(m.own)), mib(slices.Max(m.own)), mib(median(m.resident)), mib(slices.Max(m.resident)))
}

// features are enabled one after the other.
var features = []struct {
	name           string
	flags          []string
	tls            bool
	manyProcessors bool
}{
	{name: "scrapes only", flags: []string{"--no-collector.digest", "--no-collector.probes"}},
	{name: "and probes", flags: []string{"--no-collector.digest"}},
	{name: "and the digest (the defaults)"},
	{name: "and TLS", tls: true},
	{name: "the defaults, 32 processors", manyProcessors: true},
	{name: "and TLS, 32 processors", tls: true, manyProcessors: true},
}

// onManyProcessors returns a program that runs binary as if the machine had 32 processors. GOMAXPROCS would not do,
// because the exporter respects it. With -D, the exporter keeps the process ID. Tracing adds to its CPU time.
func onManyProcessors(t *testing.T, binary string) string {
	t.Helper()
	script := "#!/bin/sh\nexec strace -D -f --seccomp-bpf -o /dev/null -e trace=sched_getaffinity " +
		"-e inject=sched_getaffinity:poke_exit=@arg3=ffffffff " + display.ShellQuote(binary) + ` "$@"`
	wrapper := filepath.Join(t.TempDir(), "etcd-monitor")
	etcdtest.OK(t, os.WriteFile(wrapper, []byte(script), 0o700))
	return wrapper
}

// ran has the measurements of an exporter under scrapes.
type ran struct {
	memory   memory        // after each scrape in the second half of the time
	cpu      time.Duration // used during the whole time
	etcd     time.Duration // used by its members' processes, if they have any
	response int           // bytes of an exposition, compressed
}

// soak scrapes an exporter every ten seconds for the given time.
func soak(t *testing.T, p product, length time.Duration, etcd func() time.Duration) ran {
	t.Helper()
	p.scrape(t)
	before, err := etcdtest.UsageOf(p.pid)
	etcdtest.OK(t, err)
	members := etcd()
	var r ran
	var samples []etcdtest.Usage
	tick := time.NewTicker(10 * time.Second)
	defer tick.Stop()
	for end := time.Now().Add(length); time.Now().Before(end); {
		<-tick.C
		r.response = len(p.scrape(t))
		samples = append(samples, usage(t, p.pid))
	}
	after, err := etcdtest.UsageOf(p.pid)
	etcdtest.OK(t, err)
	for _, u := range samples[len(samples)/2:] {
		r.memory.add(u)
	}
	r.cpu, r.etcd = after.CPU-before.CPU, etcd()-members
	return r
}

// certificates returns the flags for a cluster with TLS.
func certificates(e *etcdtest.Cluster) []string {
	if e.TLSConfig() == nil {
		return nil
	}
	return []string{"--cacert=" + e.CA().File, "--cert=" + e.ClientCert().CertFile, "--key=" + e.ClientCert().KeyFile}
}

func none() time.Duration { return 0 }

// TestSoakMemoryAndCPUStayWithinBudget runs the real binary for ten minutes with three real members, and with 34
// clusters of three fakes, with default settings and with fewer features. Every exporter of real
// members has its own cluster. ETCD_MONITOR_JUDGED names another binary to measure.
func TestSoakMemoryAndCPUStayWithinBudget(t *testing.T) {
	length := suite.SoakFor(t, 10*time.Minute)
	if _, err := exec.LookPath("strace"); err != nil {
		t.Skip("strace is not installed, so no larger machine can be simulated")
	}
	binary := judged(t)
	programs := map[bool]string{false: binary, true: onManyProcessors(t, binary)}
	plain, secured := fakeFleet(t, fleetClusters), fakeFleet(t, fleetClusters)
	fleets := map[bool]string{false: fleetFile(t, plain), true: securedFile(t, secured)}
	three, many := make([]ran, len(features)), make([]ran, len(features))
	idle := etcdtest.New(t, etcdtest.Options{})
	unwatched := idle.CPU(t)
	var wg sync.WaitGroup
	for i, f := range features {
		e := etcdtest.New(t, etcdtest.Options{TLS: etcdtest.TLS{Client: f.tls, ClientAuth: f.tls}})
		program := programs[f.manyProcessors]
		small := run(t, program, slices.Concat(f.flags, certificates(e), []string{"--endpoints=" + strings.Join(e.Endpoints(), ",")})...)
		large := run(t, program, append(slices.Clip(f.flags), "--config.file="+fleets[f.tls])...)
		wg.Go(func() { three[i] = soak(t, small, length, func() time.Duration { return e.CPU(t) }) })
		wg.Go(func() { many[i] = soak(t, large, length, none) })
	}
	started := time.Now()
	wg.Wait()
	unwatched = idle.CPU(t) - unwatched
	watched := time.Since(started)
	percent := func(d time.Duration) float64 { return 100 * d.Seconds() / watched.Seconds() }

	var table strings.Builder
	row := func(members int, r []ran) {
		for i, f := range features {
			fmt.Fprintf(&table, "%3d members, %-30s %s, %.2f %% of a core, exposition of %d KiB", members, f.name,
				&r[i].memory, percent(r[i].cpu), r[i].response>>10)
			if r[i].etcd > 0 {
				fmt.Fprintf(&table, ", %.3f %% of a core in each member beyond %.3f", percent(r[i].etcd-unwatched)/3, percent(unwatched)/3)
			}
			table.WriteByte('\n')
		}
	}
	row(3, three)
	row(fleetMembers, many)
	t.Logf("%v\n%s", length, table.String())

	for i, f := range features {
		own, resident := median(three[i].memory.own), median(three[i].memory.resident)
		isWithinBudget := own <= 11.5*(1<<20) && resident < 50e6
		if f.tls {
			isWithinBudget = own <= 13.5*(1<<20)
		}
		if !isWithinBudget {
			t.Errorf("three members, %s: %s, want at most 11.5 MiB own and 50 MB resident, or 13.5 MiB own with TLS", f.name, &three[i].memory)
		}
	}

	const all = 2 // the defaults
	if own := median(many[all].memory.own) >> 20; own > 48 {
		t.Errorf("%d MiB of own memory with %d members, want at most 48", own, fleetMembers)
	}
	if p := percent(three[all].cpu); p > 1 {
		t.Errorf("%.2f %% of a core with three members, want less than 1", p)
	}
}
