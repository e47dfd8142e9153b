// Command benchcompare compares the CPU usage and throughput of four load generators: etcd's own benchmark
// tool, etcd-monitor's benchmark with the h2 engine and with grpc-go, and a minimal client that sends the
// same bytes. They run in turn against the same members, for several rounds. The command prints ratios,
// because the absolute figures depend on the machine and on what else it is running.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

type options struct {
	monitorPath, etcdBenchmarkPath string // paths of etcd-monitor and etcd's benchmark tool
	members                        int
	tls                            bool // use TLS with client certificates
	rounds, ops                    int
	dir                            string
}

func main() {
	etcdtest.Main()
	if len(os.Args) == 3 && os.Args[1] == floorCommand {
		if err := runFloor(os.Args[2]); err != nil {
			fmt.Fprintln(os.Stderr, "benchcompare: floor:", err)
			os.Exit(1)
		}
		return
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	var o options
	flag.StringVar(&o.monitorPath, "etcd-monitor", "bin/etcd-monitor", "path of etcd-monitor")
	flag.StringVar(&o.etcdBenchmarkPath, "etcd-benchmark", "", "path of etcd's benchmark")
	flag.IntVar(&o.members, "members", 1, "members of the cluster")
	flag.BoolVar(&o.tls, "tls", false, "use TLS with client certificates")
	flag.IntVar(&o.rounds, "rounds", 5, "rounds")
	flag.IntVar(&o.ops, "ops", 50_000, "operations of each run")
	flag.StringVar(&o.dir, "dir", "", "directory for the members' data, preferably in memory")
	flag.Parse()
	if err := run(ctx, o, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "benchcompare:", err)
		stop()
		os.Exit(1)
	}
}

// measurement is the result of one run of one load generator.
type measurement struct {
	clientCPU, serverCPU float64 // CPU time of the client and of all members, in microseconds per operation
	rate                 float64 // operations per second
}

// loadGenerator is one of the load generators being compared.
type loadGenerator struct {
	name string
	run  func(ctx context.Context, o options, load string, c *etcdtest.Cluster) (measurement, error)
}

// workloads lists the workloads that every load generator supports.
var workloads = []string{"put", "linearizable read", "serializable read"}

func run(ctx context.Context, o options, out io.Writer) error {
	if o.etcdBenchmarkPath == "" {
		return errors.New("--etcd-benchmark is required: tools/build.sh etcd-benchmark prints the path")
	}
	c, err := etcdtest.Start(ctx, etcdtest.Options{Members: o.members, Dir: o.dir, LogLevel: "error", TLS: etcdtest.TLS{Client: o.tls, ClientAuth: o.tls, Peer: o.tls}})
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	if err := writeReadKey(ctx, c); err != nil {
		return err
	}
	contenders := []loadGenerator{
		{"etcd benchmark", runEtcdBenchmark},
		{"etcd-monitor h2", func(ctx context.Context, o options, load string, c *etcdtest.Cluster) (measurement, error) {
			return runEtcdMonitor(ctx, o, "h2", load, c)
		}},
		{"etcd-monitor grpc", func(ctx context.Context, o options, load string, c *etcdtest.Cluster) (measurement, error) {
			return runEtcdMonitor(ctx, o, "grpc", load, c)
		}},
		{"floor", measureFloor},
	}
	fmt.Fprintf(out, "%d members, TLS: %t, %d connections, %d calls at a time, keys of 32 and values of 256 bytes, %d operations, %d rounds\n",
		o.members, o.tls, connections, clients, o.ops, o.rounds)
	fmt.Fprintf(out, "load average before: %s\n", loadAverage())
	results, err := compare(ctx, o, c, contenders)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "load average after: %s\n\n", loadAverage())
	return printResults(out, contenders, results)
}

// compare runs every load generator with every workload, and returns one result per round under the key
// "workload/name".
func compare(ctx context.Context, o options, c *etcdtest.Cluster, contenders []loadGenerator) (map[string][]measurement, error) {
	results := map[string][]measurement{}
	for round := range o.rounds {
		for _, load := range workloads {
			for i := range contenders { // each round starts with a different load generator
				program := contenders[(i+round)%len(contenders)]
				before, err := serverCPU(c)
				if err != nil {
					return nil, err
				}
				m, err := program.run(ctx, o, load, c)
				if err != nil {
					return nil, fmt.Errorf("%s, %s: %w", program.name, load, err)
				}
				after, err := serverCPU(c)
				if err != nil {
					return nil, err
				}
				m.serverCPU = microsPerOp(after-before, o.ops)
				key := load + "/" + program.name
				results[key] = append(results[key], m)
			}
		}
	}
	return results, nil
}

func printResults(out io.Writer, contenders []loadGenerator, results map[string][]measurement) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "load\tclient\tCPU us/op\tratio\tserver us/op\tcapacity\tops/s\tratio\t(medians; ratios are medians of those of each round)")
	for _, load := range workloads {
		base := results[load+"/"+contenders[0].name]
		for _, program := range contenders {
			median := func(of func(m, base measurement) float64) float64 {
				var values []float64
				for round, m := range results[load+"/"+program.name] {
					values = append(values, of(m, base[round]))
				}
				slices.Sort(values)
				return values[len(values)/2]
			}
			fmt.Fprintf(w, "%s\t%s\t%.1f\t%.2f\t%.1f\t%.2f\t%.0f\t%.2f\n", load, program.name,
				median(func(m, _ measurement) float64 { return m.clientCPU }),
				median(func(m, base measurement) float64 { return m.clientCPU / base.clientCPU }),
				median(func(m, _ measurement) float64 { return m.serverCPU }),
				median(func(m, base measurement) float64 {
					return (base.clientCPU + base.serverCPU) / (m.clientCPU + m.serverCPU)
				}),
				median(func(m, _ measurement) float64 { return m.rate }),
				median(func(m, base measurement) float64 { return m.rate / base.rate }))
		}
	}
	return w.Flush()
}

func loadAverage() string {
	text, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return "unknown"
	}
	return strings.TrimSpace(string(text))
}
