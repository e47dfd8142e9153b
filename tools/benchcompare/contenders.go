package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// readKey is the only key that etcd's benchmark reads.
const readKey = "benchcompare/key"

func writeReadKey(ctx context.Context, c *etcdtest.Cluster) error {
	cl, err := c.Dial(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = cl.Close() }()
	_, err = cl.Put(ctx, readKey, strings.Repeat("v", 256))
	return err
}

// Every load generator uses the same number of connections and concurrent requests.
const (
	connections = 10
	clients     = 100
)

// tlsFlags returns the TLS flags for the cluster, or nil if it does not use TLS. etcd's tools and
// etcd-monitor accept the same flags.
func tlsFlags(c *etcdtest.Cluster) []string {
	if c.CA() == nil {
		return nil
	}
	return []string{"--cacert=" + c.CA().File, "--cert=" + c.ClientCert().CertFile, "--key=" + c.ClientCert().KeyFile}
}

// runEtcdBenchmark runs etcd's benchmark tool. The measured CPU time includes the tool's brief startup.
func runEtcdBenchmark(ctx context.Context, o options, load string, c *etcdtest.Cluster) (measurement, error) {
	args := append(tlsFlags(c), "--endpoints="+joinHosts(c.Endpoints()), fmt.Sprint("--conns=", connections), fmt.Sprint("--clients=", clients))
	total := "--total=" + strconv.Itoa(o.ops)
	switch load {
	case "put":
		args = append(args, "put", total, "--key-size=32", "--val-size=256", "--sequential-keys", "--key-space-size="+strconv.Itoa(o.ops))
	case "linearizable read":
		args = append(args, "range", readKey, total, "--consistency=l")
	default:
		args = append(args, "range", readKey, total, "--consistency=s")
	}
	cmd := exec.CommandContext(ctx, o.etcdBenchmarkPath, args...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		return measurement{}, fmt.Errorf("%w: %s", err, out)
	}
	text := string(out)
	if strings.Contains(text, "Error distribution") {
		return measurement{}, errors.New(text)
	}
	_, rest, found := strings.Cut(text, "Requests/sec:")
	if !found {
		return measurement{}, fmt.Errorf("no rate in %s", text)
	}
	rate, err := strconv.ParseFloat(strings.TrimSpace(strings.SplitN(rest, "\n", 2)[0]), 64)
	if err != nil {
		return measurement{}, fmt.Errorf("rate: %w", err)
	}
	cpu := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	return measurement{clientCPU: microsPerOp(cpu, o.ops), rate: rate}, nil
}

// runEtcdMonitor runs etcd-monitor benchmark. The CPU time covers only the measurement phase.
func runEtcdMonitor(ctx context.Context, o options, engine, load string, c *etcdtest.Cluster) (measurement, error) {
	args := []string{"benchmark", "write"}
	switch load {
	case "linearizable read":
		args = []string{"benchmark", "read", "--key-space=1"}
	case "serializable read":
		args = []string{"benchmark", "read", "--key-space=1", "--serializable"}
	}
	args = append(append(args, tlsFlags(c)...), "--endpoints="+strings.Join(c.Endpoints(), ","), "--engine="+engine, "--ops="+strconv.Itoa(o.ops), "--format=json",
		"--fuse-quota-share=0")
	cmd := exec.CommandContext(ctx, o.monitorPath, args...)
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	if err := cmd.Run(); err != nil {
		return measurement{}, fmt.Errorf("%w: %s", err, errs.String())
	}
	r, err := benchmark.ReadReport(&out)
	if err != nil {
		return measurement{}, err
	}
	if r.Operations.Succeeded != int64(o.ops) || r.Server.Client.CPUSeconds == nil {
		return measurement{}, fmt.Errorf("%+v, CPU %v", r.Operations, r.Server.Client.CPUSeconds)
	}
	cpu := time.Duration(*r.Server.Client.CPUSeconds * float64(time.Second))
	return measurement{clientCPU: microsPerOp(cpu, o.ops), rate: r.Throughput}, nil
}

// serverCPU returns the total CPU time that the members have used since they started.
func serverCPU(c *etcdtest.Cluster) (sum time.Duration, err error) {
	for _, m := range c.Members() {
		u, err := etcdtest.UsageOf(m.PID())
		if err != nil {
			return 0, err
		}
		sum += u.CPU
	}
	return sum, nil
}

func microsPerOp(cpu time.Duration, ops int) float64 {
	return float64(cpu.Nanoseconds()) / 1e3 / float64(ops)
}

// joinHosts joins the endpoints with commas and strips their URL schemes, as etcd's benchmark tool expects.
func joinHosts(endpoints []string) string {
	return strings.NewReplacer("http://", "", "https://", "").Replace(strings.Join(endpoints, ","))
}
