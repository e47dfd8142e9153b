package faults

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"
)

const (
	nightPast  = 15 * time.Minute // of scrapes, before the epoch
	nightQuota = 1 << 31
)

// scraper collects the series of a night. They are those that pages read.
type scraper struct {
	round, rounds int
	series        map[string][]float64
}

// sampler adds samples with common labels to the present round.
type sampler struct {
	*scraper
	labels string
}

func (s sampler) with(format string, args ...any) sampler {
	s.labels += fmt.Sprintf(format, args...) + ","
	return s
}

func (s sampler) values(metric string) []float64 {
	name := metric + "{" + strings.TrimSuffix(s.labels, ",") + "}"
	if s.series[name] == nil {
		s.series[name] = slices.Repeat([]float64{math.NaN()}, s.rounds)
	}
	return s.series[name]
}

func (s sampler) gauge(metric string, v float64) { s.values(metric)[s.round] = v }

func (s sampler) flag(metric string, is bool) { s.gauge(metric, oneIf(is)) }

// counter grows by one a second while something happens, and starts anew after a gap.
func (s sampler) counter(metric string, happens bool) {
	values := s.values(metric)
	values[s.round] = oneIf(happens) * scrapeEvery.Seconds()
	if s.round > 0 && !math.IsNaN(values[s.round-1]) {
		values[s.round] += values[s.round-1]
	}
}

// histogram has durations of milliseconds, or of nearly a second.
func (s sampler) histogram(metric string, happens, slow bool) {
	s.counter(metric+"_count", happens)
	for _, le := range []string{"0.1", "1", "+Inf"} {
		s.with("le=%q", le).counter(metric+"_bucket", happens && (!slow || le != "0.1"))
	}
}

func oneIf(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

// scrapes returns what Prometheus stores until the end.
func (n night) scrapes(end time.Duration) map[string][]float64 {
	s := sampler{scraper: &scraper{rounds: int((nightPast+end)/scrapeEvery) + 1, series: map[string][]float64{}}}
	for ; s.round < s.rounds; s.round++ {
		for _, cluster := range nightClusters {
			m := moment{night: &n, cluster: cluster, at: time.Duration(s.round)*scrapeEvery - nightPast}
			for i := range 3 {
				if n.exporterRules && i < n.exporters {
					m.scrapeExporter(s, i)
				}
				if n.nativeRules {
					m.scrapeMember(s, i)
				}
			}
		}
	}
	return s.series
}

func (m moment) scrapeExporter(s sampler, i int) {
	s = s.with(`job="etcd-monitor",instance="%s-monitor-%d:8080"`, m.ownerOfExporters(m.cluster), i)
	if m.exporterRuns(i) || !m.vanishing {
		s.flag("up", m.exporterRuns(i))
	}
	if !m.exporterRuns(i) {
		return
	}
	s.gauge("etcd_monitor_build_info", 1)

	s = s.with("cluster=%q", m.cluster)
	reaches := func(member int) bool { return m.runs(member) && !m.has(i, exporterCut) }
	s.flag("etcd_monitor_cluster_up", howMany(reaches) > 0)
	s.with(`collector="quorum"`).gauge("etcd_monitor_scrape_collector_success", 1)
	switch {
	case howMany(reaches) == 0:
		s.with(`reason="no_answer"`).gauge("etcd_monitor_cluster_quorum_unknown", 1)
	case m.has(i, lockedOut):
		s.with(`reason="auth"`).gauge("etcd_monitor_cluster_quorum_unknown", 1)
		return
	default:
		s.flag("etcd_monitor_cluster_has_quorum", m.hasQuorum())
		s.with(`reason="leaders"`).flag("etcd_monitor_cluster_split_brain", m.anyHas(twoLeaders))
		s.flag("etcd_monitor_cluster_accepts_connections", !m.locksClientsOut())
		s.gauge("etcd_monitor_cluster_quorum_size", 2)
		s.gauge("etcd_monitor_cluster_voters_up", float64(howMany(m.runs)))
	}

	for member := range 3 {
		own, endpoint := s.with(`member="m%d"`, member), fmt.Sprintf(`endpoint="https://m%d:2379"`, member)
		own.flag("etcd_monitor_member_up", reaches(member))
		if m.exporterSees(i) {
			own.with(`alarm="NOSPACE"`).flag("etcd_monitor_member_alarm_active", m.has(member, full))
		}

		probe, answers := own.with(`op="read_linearizable"`), reaches(member) && m.serves(member)
		probe.histogram("etcd_monitor_probe_duration_seconds", answers, m.has(member, slowSyncs))
		probe.with(`reason="timeout"`).counter("etcd_monitor_probe_errors_total", !answers)
		if !reaches(member) {
			own.with(`%s,reason="refused"`, endpoint).gauge("etcd_monitor_member_unreachable", 1)
			continue
		}

		notAfter := epoch.AddDate(int(oneIf(!m.has(member, expiringSoon))), 0, 1)
		s.with("%s", endpoint).gauge("etcd_monitor_certificate_not_after_timestamp_seconds", float64(notAfter.Unix()))
		m.reportMember(own, member)
	}
}

// reportMember adds what the exporter says of a member that answers.
func (m moment) reportMember(s sampler, i int) {
	s.flag("etcd_monitor_member_partition_suspected", !m.serves(i) && howMany(m.runs) >= 2)
	s.flag("etcd_monitor_member_accepts_connections", m.accepts(i))
	s.gauge("etcd_monitor_member_db_size_bytes", m.size(i))
	s.gauge("etcd_monitor_member_db_quota_bytes", nightQuota)
	s.histogram("etcd_monitor_member_wal_fsync_duration_seconds", m.serves(i), m.has(i, slowSyncs))
	if m.serves(i) {
		s.flag("etcd_monitor_member_data_differs", m.has(i, otherData))
	}
	m.requests(s.with(`service="etcdserverpb.KV",method="Put"`), i, "etcd_monitor_member_grpc_requests_total", "code")
}

func (m moment) scrapeMember(s sampler, i int) {
	s = s.with(`job="etcd",cluster=%q,instance="m%d:2381"`, m.cluster, i)
	if m.proxied {
		s = s.with(`via="proxy",member="m%d"`, i)
	}
	if m.runs(i) || !m.vanishing {
		s.flag("up", m.scraped(i))
	}
	if !m.scraped(i) {
		return
	}

	s.with(`server_id="%s%d"`, m.cluster, i).gauge("etcd_server_id", 1)
	s.flag("etcd_server_has_leader", m.serves(i))
	s.gauge("etcd_mvcc_db_total_size_in_bytes", m.size(i))
	s.gauge("etcd_server_quota_backend_bytes", nightQuota)
	s.gauge("etcd_debugging_mvcc_keys_total", 1000)
	s.counter("process_cpu_seconds_total", true)
	s.counter("etcd_mvcc_put_total", m.busy && m.serves(i) && m.writable())
	s.histogram("etcd_disk_wal_fsync_duration_seconds", m.serves(i), m.has(i, slowSyncs))
	m.requests(s.with(`grpc_service="etcdserverpb.KV",grpc_type="unary"`), i, "grpc_server_handled_total", "grpc_code")

	for peer := range 3 {
		if peer != i {
			s.with(`To="%s%d"`, m.cluster, peer).counter("etcd_network_peer_round_trip_time_seconds_count", true)
		}

		// The series appears with the first alarm, and stays when that is disarmed.
		const alarms = "etcd_debugging_server_alarms"
		alarm := s.with(`alarm_type="NOSPACE",server_id="%s%d"`, m.cluster, peer)
		if m.has(peer, full) || s.round > 0 && !math.IsNaN(alarm.values(alarms)[s.round-1]) {
			alarm.flag(alarms, m.has(peer, full))
		}
	}
}

func (m moment) requests(s sampler, member int, metric, label string) {
	works := m.serves(member) && m.writable()
	s.with(`%s="OK"`, label).counter(metric, m.busy && works)
	if m.busy {
		s.with(`%s="Unavailable"`, label).counter(metric, !works)
	}
}

func (m moment) size(member int) float64 {
	switch {
	case m.anyHas(full):
		return nightQuota
	case m.has(member, nearlyFull):
		return 0.97 * nightQuota
	}
	return 0.1 * nightQuota
}

// The nights invent their series. Those that say what is up must be as a real exporter and etcd had them.
func TestNightsAgreeWithRecordings(t *testing.T) {
	staged := map[string]fault{
		"follower-killed":     {trouble: killed, hit: []int{0}},
		"two-of-three-killed": {trouble: killed, hit: []int{0, 1}},
		"all-killed":          {trouble: killed, hit: []int{0, 1, 2}},
		"follower-isolated":   {trouble: partitioned, hit: []int{0}},
		"all-isolated":        {trouble: partitioned, hit: []int{0, 1, 2}},
		"no-space":            {trouble: full, hit: []int{0, 1, 2}},
		"no-password":         {trouble: lockedOut, hit: []int{0}},
		"exporter-killed":     {trouble: exporterDead, hit: []int{0}},
	}
	metrics := strings.Fields(`etcd_monitor_cluster_up etcd_monitor_cluster_has_quorum etcd_monitor_cluster_quorum_unknown
		etcd_monitor_member_up etcd_monitor_member_partition_suspected etcd_monitor_member_alarm_active
		etcd_monitor_member_data_differs etcd_server_has_leader`)

	for name, f := range staged {
		r := readRecording(t, "testdata/recordings/"+name+".idle.gz")
		variant{direct: true}.choose(r.series)
		f.owner, f.from, f.to = "north", -nightPast, time.Hour
		invented := night{setup: setup{exporters: 1, exporterRules: true, nativeRules: true}, faults: []fault{f}}.scrapes(0)

		for _, metric := range metrics {
			if got, want := present(invented, metric, "north", 0), present(r.series, metric, "c1", r.faulty); !slices.Equal(got, want) {
				t.Errorf("%s: %s is %v, but %v was recorded", name, metric, got, want)
			}
		}
	}
}

// present returns the sorted values of a metric in a round. No night has the alarm CORRUPT.
func present(series map[string][]float64, metric, cluster string, round int) (all []float64) {
	for name, values := range series {
		wanted := strings.HasPrefix(name, metric+"{") && strings.Contains(name, cluster) && !strings.Contains(name, "CORRUPT")
		if wanted && !math.IsNaN(values[round]) {
			all = append(all, values[round])
		}
	}
	slices.Sort(all)
	return all
}
