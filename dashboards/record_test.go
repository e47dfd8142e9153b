package dashboards

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

var record = flag.Bool("record", false, "record the scenes anew, which takes twelve minutes")

func TestMain(m *testing.M) {
	etcdtest.Main()
	os.Exit(m.Run())
}

// Each scene has a cluster of its own. The names have characters that are special in regular expressions and URLs.
const (
	healthy      = "prod.eu+us 1"
	memberDown   = "prod-eu+us 1" // The name above would match it, if its dot were not escaped.
	quorumLost   = "edge"
	noSpace      = "events"
	repaired     = "staging" // Its members are scraped without the label cluster, in a job of this name.
	exporterDead = "lab"
	singleMember = "dev" // It is healthy, and its exporter has the default settings.
)

// inUse lists the clusters that have a client and etcd's default quota. The others are idle, and quick to fill.
var inUse = []string{memberDown, singleMember}

// unusedServices have a counter for each method and status code, which would slow the recording down.
const unusedServices = "etcdserverpb.Auth|v3lockpb.+|v3electionpb.+"

type object = map[string]any

// studio has real clusters, exporters and a Prometheus with the bundled rules.
type studio struct {
	t                *testing.T
	program, gateway string
	clusters         map[string]*etcdtest.Cluster
	jobs             []object
}

// TestRecordScenes writes the series that the other tests replay. A panel with a new metric needs that.
func TestRecordScenes(t *testing.T) {
	if !*record {
		t.Skip("make scenes runs it")
	}
	s := &studio{
		t: t, program: buildtest.Program(t, buildtest.Exporter), gateway: freeport.For(t), clusters: map[string]*etcdtest.Cluster{},
	}
	daemon(t, buildtest.Tool(t, "pushgateway"), "--web.listen-address="+s.gateway)
	s.scrape("pushgateway", s.gateway)

	config, _ := s.exporter("etcd-monitor",
		s.cluster(healthy, 3), s.cluster(memberDown, 3), s.cluster(quorumLost, 3), s.cluster(noSpace, 1), s.cluster(repaired, 3))
	_, killExporter := s.exporter("etcd-monitor-lab", s.cluster(exporterDead, 1))
	s.defaultExporter("etcd-monitor-dev", s.cluster(singleMember, 1))
	s.backUpAndBenchmark(config)

	rules, err := filepath.Abs("../rules/etcd-[mn]*.rules.yml")
	must(t, err)
	files, err := filepath.Glob(rules)
	must(t, err)
	prom := servePrometheus(t, t.TempDir(), object{
		"global":     object{"scrape_interval": step.String(), "evaluation_interval": step.String()},
		"rule_files": files, "scrape_configs": s.jobs,
	})

	s.work(150 * time.Second)
	killExporter()
	s.breakClusters()
	s.work(time.Minute)
	s.repair(s.clusters[repaired])
	s.work(7 * time.Minute) // The alerts of the faults begin to fire, and that of the repaired one ends.

	end := time.Now().Truncate(step).UTC()
	save(t, prom, recording{End: end, Causes: s.diagnose(config, memberDown, quorumLost, noSpace)})
}

// diagnose returns the ID of the first finding in each cluster.
func (s *studio) diagnose(config string, clusters ...string) map[string]string {
	causes := map[string]string{}
	for _, name := range clusters {
		out, failed := suite.Command(s.t, s.program, "diagnose", "--format=json", "--config.file="+config, "--cluster="+name).Output()

		var report struct {
			Clusters [1]struct{ Findings []struct{ ID string } }
		}
		if err := json.Unmarshal(out, &report); err != nil || len(report.Clusters[0].Findings) == 0 {
			s.t.Errorf("diagnose finds nothing in %s: %v, %v\n%s", name, failed, err, out)
			continue
		}
		causes[name] = report.Clusters[0].Findings[0].ID
	}
	return causes
}

// cluster starts a cluster, and returns its part of an exporter's configuration.
func (s *studio) cluster(name string, members int) object {
	o := etcdtest.Options{
		Members: members, Names: []string{"etcd.a", "etcd+b", "etcd c"}[:members], QuotaBytes: 16 << 20, Fsync: true, LogLevel: "error",
		HeartbeatInterval: 500 * time.Millisecond, ElectionTimeout: 5 * time.Second, // A busy machine must not cause elections.
		TLS: etcdtest.TLS{Client: name == noSpace, ServerNotAfter: time.Now().AddDate(0, 0, 20)},
	}
	if slices.Contains(inUse, name) {
		o.QuotaBytes = 2 << 30
	}
	c := etcdtest.New(s.t, o)
	s.clusters[name] = c

	var targets []object
	for i, m := range c.Members() {
		labels := object{"instance": fmt.Sprintf("node-%d.%d:2379", len(s.clusters), i+1)}
		if name != repaired {
			labels["job"], labels["cluster"] = "etcd", name
		}
		targets = append(targets, object{"targets": []string{m.Endpoint()}, "labels": labels})
	}

	job, config := object{"job_name": name, "static_configs": targets}, object{"name": name, "endpoints": c.Endpoints()}
	job["metric_relabel_configs"] = []object{{"action": "drop", "source_labels": []string{"grpc_service"}, "regex": unusedServices}}
	if o.TLS.Client {
		config["tls"] = object{"ca_file": c.CA().File}
		job["scheme"], job["tls_config"] = "https", config["tls"]
	}
	if name != repaired && name != singleMember {
		config["backups"] = s.t.TempDir()
	}
	s.jobs = append(s.jobs, job)
	return config
}

func (s *studio) scrape(job, address string) {
	s.jobs = append(s.jobs, object{"job_name": job, "honor_labels": true, "static_configs": []object{{"targets": []string{address}}}})
}

func (s *studio) exporter(job string, clusters ...object) (config string, kill func()) {
	address := freeport.For(s.t)
	s.scrape(job, address)

	config = jsonFile(s.t, object{
		"clusters":   clusters,
		"benchmark":  object{"pushgateway": object{"url": "http://" + s.gateway}},
		"monitoring": object{"thresholds": object{"max_latency_ms": 1000, "memory_bytes": 1 << 30}},
	})
	return config, daemon(s.t, s.program, "--config.file="+config, "--web.listen-address="+address)
}

func (s *studio) defaultExporter(job string, cluster object) {
	address := freeport.For(s.t)
	s.scrape(job, address)

	config := jsonFile(s.t, object{"clusters": []object{cluster}})
	daemon(s.t, s.program, "--config.file="+config, "--web.listen-address="+address)
}

func (s *studio) backUpAndBenchmark(config string) {
	run := func(cluster, command string) {
		args := append(strings.Fields(command), "--config.file="+config, "--cluster="+cluster)
		if out, err := suite.Command(s.t, s.program, args...).CombinedOutput(); err != nil {
			s.t.Fatalf("%s: %v\n%s", command, err, out)
		}
	}

	must(s.t, s.clusters[healthy].Put(s.t.Context(), 100, 1024))
	run(healthy, "ctl snapshot save --census")
	run(memberDown, "ctl snapshot save")
	run(quorumLost, "ctl snapshot save --no-proof")
	for _, load := range []string{"write", "mixed"} {
		run(healthy, "benchmark "+load+" --ops=300 --key-space=100 --connections=1 --clients=2 "+
			"--slo-profile=none --slo-p99-ms=5000 --pushgateway.expected-interval=1h")
	}
}

// work lets time pass while clients send requests to the clusters that are in use.
func (s *studio) work(d time.Duration) {
	var clients sync.WaitGroup
	for _, name := range inUse {
		client := s.clusters[name].Client(s.t)
		clients.Go(func() { s.sendRequests(client, d) })
	}
	clients.Wait()
}

// sendRequests ignores errors, because requests fail during an election.
func (s *studio) sendRequests(client *clientv3.Client, d time.Duration) {
	tick := time.NewTicker(250 * time.Millisecond)
	defer tick.Stop()

	for end := time.Now().Add(d); time.Now().Before(end); <-tick.C {
		ctx, cancel := context.WithTimeout(s.t.Context(), time.Second)
		_, _ = client.Put(ctx, "app", strings.Repeat("v", 256))
		_, _ = client.Get(ctx, "app")
		cancel()
	}
}

func (s *studio) breakClusters() {
	leader, err := s.clusters[memberDown].WaitLeader(s.t.Context())
	must(s.t, err)
	must(s.t, s.clusters[memberDown].Member(leader).Kill())

	must(s.t, s.clusters[quorumLost].Member(1).Kill())
	must(s.t, s.clusters[quorumLost].Member(2).Kill())

	must(s.t, s.clusters[noSpace].RaiseNoSpace(s.t.Context()))
	must(s.t, s.clusters[repaired].RaiseNoSpace(s.t.Context()))
}

func (s *studio) repair(c *etcdtest.Cluster) {
	ctx, client := s.t.Context(), c.Client(s.t)
	deleted, err := client.Delete(ctx, "", clientv3.WithPrefix())
	must(s.t, err)
	_, err = client.Compact(ctx, deleted.Header.Revision, clientv3.WithCompactPhysical())
	must(s.t, err)

	s.work(5 * time.Second) // Only one member is known to have finished the compaction.
	for _, endpoint := range c.Endpoints() {
		_, err = client.Defragment(ctx, endpoint)
		must(s.t, err)
	}
	must(s.t, c.DisarmNoSpace(ctx))
	must(s.t, c.Put(ctx, 1, 1))
}

// save writes the recording. It leaves out the many series of etcd that a dashboard will hardly need.
func save(t *testing.T, prom grafanatest.Prometheus, r recording) {
	t.Helper()
	const wanted = `{__name__=~"up|ALERTS|(etcd|process|grpc_server)_.+",` +
		`__name__!~"grpc_server_msg.+|etcd_(debugging|snap|mvcc|server_apply|server_range|disk_backend_(defrag|snap)).+_bucket"}`
	metrics, err := prom.LabelValues(t.Context(), "__name__", wanted, r.End.Add(-span), r.End)
	must(t, err)

	// One query for all metrics would time out on a busy machine.
	var all []grafanatest.Series
	for _, metric := range metrics {
		series, err := prom.Range(t.Context(), metric, r.End.Add(-span), r.End, step)
		must(t, err)
		all = append(all, series...)
	}

	for _, s := range all {
		if s.Labels["grpc_code"] != "" && s.Last() == 0 {
			continue
		}
		if file := s.Labels["file"]; file != "" {
			s.Labels["file"] = filepath.Base(file)
		}

		values := slices.Repeat([]string{gap}, int(span/step)+1)
		for _, p := range s.Points {
			values[p.At.Sub(r.End.Add(-span))/step] = fmt.Sprint(p.Value)
		}
		r.Series = append(r.Series, recordedSeries{Labels: s.Labels, Values: strings.Join(values, " ")})
	}

	var packed bytes.Buffer
	zip := gzip.NewWriter(&packed)
	must(t, json.NewEncoder(zip).Encode(r))
	must(t, zip.Close())
	must(t, os.WriteFile(recordingFile, packed.Bytes(), 0o600))
}
