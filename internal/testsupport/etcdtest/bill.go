package etcdtest

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// Usage is the CPU time and memory of a process.
type Usage struct {
	CPU time.Duration // total since the process started
	RSS int64         // current resident set size in bytes
	// AnonRSS is the anonymous part of RSS (RssAnon). The remainder is file-backed pages, such as the executable,
	// which the kernel can evict.
	AnonRSS int64
}

// CostMeter accumulates the wall-clock and CPU time of one kind of work during a benchmark.
type CostMeter struct {
	c         *Cluster
	pid       int
	wallTimes []time.Duration
	// processCPU is the CPU time used by the measured process, and etcdCPU is the CPU time used by all members.
	processCPU, etcdCPU time.Duration
}

// NewCostMeter returns a meter for the work that process pid does against the cluster.
func (c *Cluster) NewCostMeter(pid int) *CostMeter { return &CostMeter{c: c, pid: pid} }

// Measure runs work n times and adds its cost to the totals. It pauses before each run, because real scrapes are
// spaced out and find cold caches. Callers should alternate between kinds of work, so that other load on the
// machine affects them equally.
func (l *CostMeter) Measure(b *testing.B, n int, pause time.Duration, work func()) {
	b.Helper()
	etcd, own := l.c.CPU(b), l.cpuTime(b)
	for range n {
		time.Sleep(pause)
		start := time.Now()
		work()
		l.wallTimes = append(l.wallTimes, time.Since(start))
	}
	l.processCPU += l.cpuTime(b) - own
	l.etcdCPU += l.c.CPU(b) - etcd
}

func (l *CostMeter) cpuTime(b *testing.B) time.Duration {
	b.Helper()
	u, err := UsageOf(l.pid)
	OK(b, err)
	return u.CPU
}

// Subtract subtracts the CPU time of an idle baseline measured over the same length of time.
func (l *CostMeter) Subtract(idle *CostMeter) {
	l.processCPU = max(l.processCPU-idle.processCPU, 0)
	l.etcdCPU = max(l.etcdCPU-idle.etcdCPU, 0)
}

// Report reports the cost of one run as benchmark metrics: the median wall-clock time, the CPU time of the
// measured process and the CPU time of etcd. Each is also reported as a ratio to floor, the minimum possible
// cost.
func (l *CostMeter) Report(b *testing.B, name string, floor *CostMeter) {
	b.Helper()
	add := func(what string, of func(*CostMeter) float64) {
		b.ReportMetric(of(l), name+what+"-us")
		if l != floor {
			b.ReportMetric(of(l)/of(floor), name+what+"/floor")
		}
	}
	add("", func(l *CostMeter) float64 { return float64(l.medianTime().Microseconds()) })
	add("-cpu", func(l *CostMeter) float64 { return float64(l.processCPU.Microseconds()) / float64(len(l.wallTimes)) })
	add("-etcd-cpu", func(l *CostMeter) float64 { return float64(l.etcdCPU.Microseconds()) / float64(len(l.wallTimes)) })
}

func (l *CostMeter) medianTime() time.Duration {
	slices.Sort(l.wallTimes)
	return l.wallTimes[len(l.wallTimes)/2]
}

// StatusRound returns a function that sends one Status request to every member, concurrently and over
// established connections. That is the minimum cost of monitoring a cluster.
func (c *Cluster) StatusRound(b *testing.B) func() {
	b.Helper()
	creds := insecure.NewCredentials()
	if config := c.TLSConfig(); config != nil {
		creds = credentials.NewTLS(config)
	}
	var members []pb.MaintenanceClient
	for _, m := range c.Members() {
		conn, err := grpc.NewClient(m.Endpoint(), grpc.WithTransportCredentials(creds))
		OK(b, err)
		b.Cleanup(func() { _ = conn.Close() })
		members = append(members, pb.NewMaintenanceClient(conn))
	}
	round := func() {
		answered := make(chan error, len(members))
		for _, m := range members {
			go func() {
				_, err := m.Status(b.Context(), &pb.StatusRequest{})
				answered <- err
			}()
		}
		for range members {
			OK(b, <-answered)
		}
	}
	round()
	return round
}
