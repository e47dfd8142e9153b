package main

// benchmark returns the Benchmark dashboard, which shows the latest results pushed to a Pushgateway, and
// their history.
func benchmark() *dashboard {
	d := newDashboard("benchmark", "etcd / Benchmark", "The latest result of each benchmark: whether it met its objectives, how it compares with earlier results, and whether the benchmark still runs.")
	d.Time = timeRange{"now-7d", "now"}
	d.Refresh = "1m"
	d.addVariable("cluster", "Cluster", clusterVariableQuery("etcd_monitor_benchmark_last_run_timestamp_seconds"))
	d.addVariable("type", "Type", `label_values(etcd_monitor_benchmark_last_run_timestamp_seconds{cluster=~"$cluster"}, type)`)
	d.addAnnotations(annotation{
		Name: "Runs", IconColor: "green", TagKeys: "cluster,type,benchmark_scenario,job", TitleFormat: "Benchmark ended", TextFormat: "{{cluster}} {{type}} {{benchmark_scenario}} ({{job}})",
		Expr: pushedValue(perRun, "etcd_monitor_benchmark_last_run_timestamp_seconds") + " * 1000", UseValueForTime: true,
	}, leaderChangeAnnotation)
	d.row("Latest results", benchmarkCountPanels()...)
	d.row("Trends", runTrends()...)
	return d
}

const (
	benchmarkScope scope  = `cluster=~"$cluster",type=~"$type"`
	perRun         string = "cluster, type, benchmark_scenario, job"
)

// withPushedJob returns a query for metric with the job label under which it was pushed. Without
// honor_labels, Prometheus renames that label to exported_job.
func withPushedJob(metric string, matchers ...string) string {
	return "label_replace(" + benchmarkScope.selector(metric, matchers...) + `, "job", "$1", "exported_job", "(.+)")`
}

// pushedValue returns a query for the value of a pushed metric, deduplicated in case several jobs scrape the Pushgateway.
func pushedValue(by, metric string, matchers ...string) string {
	return aggregate("max", by, withPushedJob(metric, matchers...))
}

// lastRunAge returns a query for the seconds since each benchmark last ran.
func lastRunAge() string {
	return "time()\n-\n" + pushedValue(perRun, "etcd_monitor_benchmark_last_run_timestamp_seconds")
}

// intervalsSinceLastRun returns a query for the time since the last run as a multiple of the expected interval. It omits
// benchmarks without an expected interval.
func intervalsSinceLastRun() string {
	return "(" + lastRunAge() + ")\n/\n(" + pushedValue(perRun, "etcd_monitor_benchmark_expected_interval_seconds") + " > 0)"
}

// unlessOutcome returns an unless clause that drops benchmarks whose last outcome matches the regular
// expression outcomes.
func unlessOutcome(outcomes string) string {
	return "\nunless on (" + perRun + ")\n" + pushedValue(perRun, "etcd_monitor_benchmark_last_run_outcome", `result=~"`+outcomes+`"`)
}

// lastRunValue returns a query for a metric of the last run. It omits failed and interrupted runs, because the
// Pushgateway then still holds the values of an earlier run.
func lastRunValue(by, metric string, matchers ...string) string {
	return pushedValue(by, metric, matchers...) + unlessOutcome("failed|interrupted")
}

// objectivesMet returns a query that is 0 while any objective is missed, and 1 only if the last run met all objectives.
func objectivesMet() string {
	met := aggregate("min", perRun, withPushedJob("etcd_monitor_benchmark_slo_met"))
	successful := pushedValue(perRun, "etcd_monitor_benchmark_last_run_success") + " == 1"
	return "(" + met + " == 0\nor\n(" + met + "\nand\n" + successful + unlessOutcome("inconclusive") + "))"
}

func benchmarkCountPanels() []*panel {
	met := objectivesMet()
	total := "count(" + pushedValue(perRun, "etcd_monitor_benchmark_last_run_timestamp_seconds") + ")"
	orUnreported := "\nor\n-group(" + total + ")" // A benchmark may have no objectives or interval, so fall back to -1.

	return []*panel{
		stat("Benchmarks", "Combinations of cluster, workload type, scenario and job with a result.", instantQuery("benchmarks", total)).
			colors("blue").size(6, 4),
		stat("Objectives missed", "Benchmarks that missed an objective when it was last measured.",
			instantQuery("missed", countMatching(met, "== 0")+orUnreported)).valueMappings(mapValues(-1, "not measured", grey)).
			colors("green", 1, "red").linkRunbooks("EtcdBenchmarkSLOViolated").size(6, 4),
		stat("Failed", "Benchmarks whose last run did not start, ended early or had too many errors.",
			instantQuery("failed", countMatching(pushedValue(perRun, "etcd_monitor_benchmark_last_run_success"), "== 0"))).
			colors("green", 1, "red").linkRunbooks("EtcdBenchmarkFailing").size(6, 4),
		stat("Overdue", "Benchmarks that have not run for more than twice their --pushgateway.expected-interval. Their results are out of date.",
			instantQuery("overdue", countMatching(intervalsSinceLastRun(), "> 2")+orUnreported)).valueMappings(mapValues(-1, "no interval reported", grey)).
			colors("green", 1, "orange").linkRunbooks("EtcdBenchmarkStale").size(6, 4),
		runTable(),
		barGauge("Latency distribution (last run)", "Number of operations in the last run, by latency.", latencyBucketQueries()...).
			unit("short").colors("blue").size(24, 9).noDataHint(noBenchmarkHint),
		barGauge("Errors by code (last run)", "Number of errors by gRPC status code.",
			instantQuery("{{code}}: {{cluster}} {{type}} {{benchmark_scenario}} ({{job}})", lastRunValue(perRun+", code", "etcd_monitor_benchmark_errors"))).
			unit("short").colors("green", 1, "red").size(24, 6).noDataHint("only a run with errors has this metric").inDetailsRow(),
	}
}

// latencyBucketQueries returns one query per latency bucket. With a single query, the buckets would be sorted by name
// instead of by latency.
func latencyBucketQueries() []target {
	var all []target
	for _, b := range []string{"<1ms", "1-5ms", "5-10ms", "10-50ms", "50-100ms", "100-500ms", ">500ms"} {
		all = append(all, instantQuery(b+": {{cluster}} {{type}} {{benchmark_scenario}} ({{job}})", lastRunValue(perRun, "etcd_monitor_benchmark_latency_operations", `bucket="`+b+`"`)))
	}
	return all
}

// noBenchmarkHint is the "No data" hint for panels that need the result of a benchmark run.
const noBenchmarkHint = "requires a completed benchmark that was pushed to a Pushgateway"

func runTable() *panel {
	latency := func(title, metric string) column {
		return column{title: title, query: lastRunValue(perRun, metric), unit: "s", width: 100}
	}
	failures := aggregate("sum", perRun, lastRunValue(perRun+", result", "etcd_monitor_benchmark_operations", `result=~"failure|never_sent"`))
	return table("Last results", "One row per cluster, workload type, scenario and job. Latency is measured from the time an operation was scheduled, so it includes the time that a stalled server keeps it waiting.",
		[]column{{title: "Cluster", label: "cluster"}, {title: "Type", label: "type", width: 100}, {title: "Scenario", label: "benchmark_scenario"}, {title: "Job", label: "job"}},
		column{title: "Successful", query: pushedValue(perRun, "etcd_monitor_benchmark_last_run_success"), mappings: upMappings, width: 100},
		column{title: "Objectives", query: objectivesMet(), mappings: mapValues(1, "met", "green", 0, "MISSED", "red"), width: 100},
		column{title: "Throughput", query: lastRunValue(perRun, "etcd_monitor_benchmark_throughput_ops_per_second"), unit: "ops", width: 120},
		latency("p50", "etcd_monitor_benchmark_latency_p50_seconds"),
		latency("p95", "etcd_monitor_benchmark_latency_p95_seconds"),
		latency("p99", "etcd_monitor_benchmark_latency_p99_seconds"),
		latency("Max", "etcd_monitor_benchmark_latency_max_seconds"),
		column{title: "Successful ops", query: lastRunValue(perRun, "etcd_monitor_benchmark_operations", `result="success"`), unit: "short", width: 110},
		column{title: "Failed ops", query: failures, decimals: new(0), steps: thresholdSteps("green", 1, "red"), width: 80},
		column{title: "Ended", query: pushedValue(perRun, "etcd_monitor_benchmark_last_run_timestamp_seconds") + " * 1000", unit: "dateTimeFromNow", width: 140},
	).size(24, 6).sortBy("Cluster").noDataHint(noBenchmarkHint)
}

func runTrends() []*panel {
	limitOf := func(name, query string) target {
		t := rangeQuery("{{cluster}} {{type}} {{benchmark_scenario}} ({{job}}) "+name, query)
		t.RefID = "Objective"
		return t
	}
	// Each workload type has its own objectives.
	objective := func(matchers ...string) target {
		return limitOf("objective", pushedValue(perRun, "etcd_monitor_benchmark_slo_target", matchers...))
	}
	line := func(p *panel) *panel {
		return p.custom("lineInterpolation", "stepAfter").noDataHint(noBenchmarkHint).size(12, 8)
	}
	return []*panel{
		line(graph("Throughput", "Operations per second of each run. Dashed line: the objective. A mixed workload has no such line, because its objectives apply to reads and writes separately.",
			rangeQuery("{{cluster}} {{type}} {{benchmark_scenario}} ({{job}})", lastRunValue(perRun, "etcd_monitor_benchmark_throughput_ops_per_second")), objective(`slo=~"read_throughput|write_throughput"`, `type!="mixed"`))).
			unit("ops").override("byFrameRefID", "Objective", dashed, unfilled).linkRunbooks("EtcdBenchmarkSLOViolated"),
		line(graph("Latency p99", "Measured from the time an operation was scheduled. Dashed line: the objective.",
			rangeQuery("{{cluster}} {{type}} {{benchmark_scenario}} ({{job}})", lastRunValue(perRun, "etcd_monitor_benchmark_latency_p99_seconds")), objective(`slo="p99_latency"`))).
			unit("s").logarithmic().override("byFrameRefID", "Objective", dashed, unfilled).linkRunbooks("EtcdBenchmarkSLOViolated"),
		line(graph("Latency p50 and p95", "Measured from the time an operation was scheduled.",
			rangeQuery("{{cluster}} {{type}} {{benchmark_scenario}} ({{job}}) p50", lastRunValue(perRun, "etcd_monitor_benchmark_latency_p50_seconds")),
			rangeQuery("{{cluster}} {{type}} {{benchmark_scenario}} ({{job}}) p95", lastRunValue(perRun, "etcd_monitor_benchmark_latency_p95_seconds")))).unit("s").logarithmic(),
		line(graph("Time since last run", "Time since the last run ended. Dashed line: twice the interval between runs. Above it, the figures are out of date.",
			rangeQuery("{{cluster}} {{type}} {{benchmark_scenario}} ({{job}})", lastRunAge()), limitOf("threshold", "2 * "+pushedValue(perRun, "etcd_monitor_benchmark_expected_interval_seconds")+" > 0"))).
			unit("dtdurations").override("byFrameRefID", "Objective", dashed, unfilled).custom("lineInterpolation", "linear").
			linkRunbooks("EtcdBenchmarkStale"),
	}
}
