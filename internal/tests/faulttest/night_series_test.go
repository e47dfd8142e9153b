package faulttest

import (
	"cmp"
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

// scraper collects the series of a night. They are those that pages and their texts read.
type scraper struct {
	round, rounds int
	interval      time.Duration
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
func (s sampler) counter(metric string, happens bool) { s.grow(metric, oneIf(happens)*s.events(1)) }

// events returns how many whole events of a steady rate fall into the present round.
func (s sampler) events(perSecond float64) float64 {
	perRound := perSecond * s.interval.Seconds()
	return math.Floor(perRound*float64(s.round+1)) - math.Floor(perRound*float64(s.round))
}

func (s sampler) grow(metric string, by float64) {
	values := s.values(metric)
	values[s.round] = by
	if s.round > 0 && !math.IsNaN(values[s.round-1]) {
		values[s.round] += values[s.round-1]
	}
}

// Of the real buckets, these are enough for the staged durations.
var (
	probeBounds = []float64{0.1, 1, math.Inf(1)}
	syncBounds  = []float64{0.004, 0.256, 0.512, 1.024, math.Inf(1)}
)

func (s sampler) histogram(metric string, bounds []float64, count, seconds float64) {
	s.grow(metric+"_count", count)
	s.grow(metric+"_sum", count*seconds)
	for _, le := range bounds {
		s.with(`le="%v"`, le).grow(metric+"_bucket", count*oneIf(seconds <= le))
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
	interval := n.scrapeInterval()
	s := sampler{scraper: &scraper{rounds: int((nightPast+end)/interval) + 1, interval: interval, series: map[string][]float64{}}}
	for ; s.round < s.rounds; s.round++ {
		for _, cluster := range nightClusters {
			m := moment{night: &n, cluster: cluster, at: time.Duration(s.round)*interval - nightPast}
			for i := range n.voters() {
				if n.exporterRules && i < n.exporters {
					m.scrapeExporter(s, i)
				}
				if n.nativeRules && !m.removed() {
					m.scrapeMember(s, i)
				}
			}
		}
	}
	return withCounts(s.series)
}

// scrapeExporter scrapes the old address of an exporter, the new one, or both while they overlap.
func (m moment) scrapeExporter(s sampler, i int) {
	const target = `job="etcd-monitor",instance="%s-monitor-%d:8080"`
	owner := m.ownerOfExporters(m.cluster)
	move, moves := m.planned(exportersMoved, owner)
	if !moves || m.at < move.at {
		m.scrapeAddress(s.with(target, owner, i), i, !m.removed())
	}

	if moves && m.at >= move.at+move.handover {
		// A successor that starts early already has the new configuration.
		afterMove := m
		afterMove.at = max(m.at, move.at)
		m.scrapeAddress(s.with(target, owner, i+m.voters()), i, !afterMove.removed())
	}
}

func (m moment) scrapeAddress(s sampler, i int, hasCluster bool) {
	if m.exporterRuns(i) || !m.vanishing {
		s.flag("up", m.exporterRuns(i))
	}
	if !m.exporterRuns(i) {
		return
	}

	s.gauge("etcd_monitor_build_info", 1)
	if hasCluster {
		m.reportCluster(s.with("cluster=%q", m.cluster), i)
	}
}

// reportCluster adds what one exporter says of the cluster.
func (m moment) reportCluster(s sampler, i int) {
	reaches := func(member int) bool { return m.runs(member) && !m.has(i, exporterCut) }
	s.flag("etcd_monitor_cluster_up", m.howMany(reaches) > 0)
	s.with("subject=%q", m.cluster).gauge("etcd_monitor_cluster_identity", 1)
	s.with(`collector="quorum"`).gauge("etcd_monitor_scrape_collector_success", 1)
	switch {
	case m.howMany(reaches) == 0:
		s.with(`reason="no_answer"`).gauge("etcd_monitor_cluster_quorum_unknown", 1)
	case m.has(i, lockedOut):
		s.with(`reason="auth"`).gauge("etcd_monitor_cluster_quorum_unknown", 1)
		return
	default:
		s.flag("etcd_monitor_cluster_has_quorum", m.hasQuorum())
		s.with(`reason="leaders"`).flag("etcd_monitor_cluster_split_brain", m.anyHas(twoLeaders))
		s.flag("etcd_monitor_cluster_accepts_connections", !m.locksClientsOut())
		s.with(`reason="cluster_id"`).flag("etcd_monitor_cluster_split_brain", m.anyHas(ownCluster))
		s.gauge("etcd_monitor_cluster_ids", 1+oneIf(m.anyHas(ownCluster)))
		s.flag("etcd_monitor_cluster_membership_stale", !m.hasQuorum())
		s.gauge("etcd_monitor_cluster_voters", float64(m.voters()))
		s.gauge("etcd_monitor_cluster_quorum_size", float64(m.quorum()))
		s.gauge("etcd_monitor_cluster_voters_up", float64(m.howMany(m.runs)))
		s.gauge("etcd_monitor_cluster_voters_confirmed", float64(m.howMany(m.serves)))
		s.gauge("etcd_monitor_cluster_failure_tolerance", float64(m.tolerance()))
		s.flag("etcd_monitor_cluster_revision_went_back", m.anyHas(restored))
	}

	replacement, replaced := m.done(memberReplaced, m.cluster)
	stale := replaced && replacement.staleEndpoint
	if stale {
		s.with(`endpoint="https://m%d:2379",reason="refused"`, replacement.member).gauge("etcd_monitor_member_unreachable", 1)
	}

	for member := range m.voters() {
		own := s.with("member=%q", m.name(member))
		endpoint := fmt.Sprintf(`endpoint="https://%s:2379"`, m.name(member))
		discovered := stale && member == replacement.member
		own.with("member_id=%q,cluster_id=%q", m.id(member), m.cluster).gauge("etcd_monitor_member_info", 1)
		own.flag("etcd_monitor_member_configured", !discovered && !m.has(member, ownCluster))
		if m.exporterSees(i) {
			own.with(`alarm="NOSPACE"`).flag("etcd_monitor_member_alarm_active", m.has(member, full))
		}
		if m.has(member, ownCluster) {
			continue // Another cluster answers at its address, so its state is unknown.
		}

		own.flag("etcd_monitor_member_up", reaches(member))
		m.reportProbes(own.with(`op="read_linearizable"`), member, reaches(member) && m.serves(member))
		if !reaches(member) {
			own.with(`%s,reason="refused"`, endpoint).gauge("etcd_monitor_member_unreachable", 1)
			continue
		}

		notAfter := epoch.AddDate(int(oneIf(!m.has(member, expiringSoon))), 0, 1)
		s.with("%s", endpoint).gauge("etcd_monitor_certificate_not_after_timestamp_seconds", float64(notAfter.Unix()))
		m.reportMember(own, member)
	}
}

func (m moment) reportProbes(s sampler, member int, answered bool) {
	if !m.collects("probes") {
		return
	}

	sent := s.events(cmp.Or(m.shipped.ProbeRate, 1))
	waited := m.readSeconds(member)
	if !answered {
		waited = 5
	}
	s.histogram("etcd_monitor_probe_duration_seconds", probeBounds, sent, waited)
	s.grow("etcd_monitor_probes_answered_total", sent*oneIf(answered))
	s.with(`reason="timeout"`).grow("etcd_monitor_probe_errors_total", sent*oneIf(!answered))
}

func (m moment) syncs(s sampler, member int, metric string) {
	s.histogram(metric, syncBounds, s.events(1)*oneIf(m.serves(member)), m.syncSeconds(member))
}

func (m moment) id(member int) string { return m.cluster + "-" + m.name(member) }

// reportMember adds what the exporter says of a member that answers.
func (m moment) reportMember(s sampler, i int) {
	s.flag("etcd_monitor_member_partition_suspected", !m.serves(i) && m.howMany(m.runs) >= m.quorum())
	s.flag("etcd_monitor_member_accepts_connections", m.accepts(i))

	size, growth := m.database(i)
	s.gauge("etcd_monitor_member_db_size_bytes", size)
	s.gauge("etcd_monitor_member_db_in_use_bytes", size)
	s.gauge("etcd_monitor_member_db_growth_bytes_per_second", growth)
	s.gauge("etcd_monitor_member_db_seconds_to_quota", secondsToQuota(size, growth))
	s.gauge("etcd_monitor_member_db_quota_bytes", nightQuota)

	if m.serves(i) {
		s.flag("etcd_monitor_member_data_differs", m.has(i, otherData))
	}
	if !m.collects("digest") {
		return
	}
	if m.has(i, unreadable) {
		s.with(`reason="timeout"`).gauge("etcd_monitor_member_digest_error", 1)
		return
	}

	m.syncs(s, i, "etcd_monitor_member_wal_fsync_duration_seconds")
	// Only the floor shows that syncs are barely above a limit that lies inside a bucket.
	if (m.floorGauge || m.barelySlow) && m.serves(i) {
		s.gauge("etcd_monitor_member_wal_fsync_p99_floor_seconds", m.syncSeconds(i))
	}
	m.requests(s.with(`service="etcdserverpb.KV",method="Put"`), i, "etcd_monitor_member_grpc_requests_total", "code")
}

func (m moment) scrapeMember(s sampler, i int) {
	s = s.with(`job="etcd",cluster=%q,instance="%s:2381"`, m.cluster, m.name(i))
	if m.proxied {
		s = s.with(`via="proxy",member=%q`, m.name(i))
	}
	if m.runs(i) || !m.vanishing {
		s.flag("up", m.scraped(i))
	}
	if !m.scraped(i) {
		return
	}

	size, _ := m.database(i)
	s.with("server_id=%q", m.id(i)).gauge("etcd_server_id", 1)
	s.flag("etcd_server_has_leader", m.serves(i))
	s.flag("etcd_server_is_leader", m.leads(i))
	s.gauge("etcd_debugging_mvcc_current_revision", m.revision(i))
	s.gauge("etcd_server_proposals_applied_total", 10000)
	s.gauge("etcd_mvcc_db_total_size_in_bytes", size)
	s.gauge("etcd_mvcc_db_total_size_in_use_in_bytes", size)
	s.gauge("etcd_server_quota_backend_bytes", nightQuota)
	s.gauge("etcd_debugging_mvcc_keys_total", 1000)
	s.counter("process_cpu_seconds_total", true)
	s.counter("etcd_mvcc_put_total", m.busy && m.serves(i) && m.writable())
	m.syncs(s, i, "etcd_disk_wal_fsync_duration_seconds")
	m.requests(s.with(`grpc_service="etcdserverpb.KV",grpc_type="unary"`), i, "grpc_server_handled_total", "grpc_code")

	for peer := range m.voters() {
		if peer != i {
			s.with("Remote=%q", m.id(peer)).flag("etcd_network_active_peers", m.connected(i) && m.connected(peer))
			s.with("To=%q", m.id(peer)).counter("etcd_network_peer_round_trip_time_seconds_count", true)
		}

		// The series appears with the first alarm, and stays when that is disarmed.
		const alarms = "etcd_debugging_server_alarms"
		alarm := s.with(`alarm_type="NOSPACE",server_id=%q`, m.id(peer))
		if m.has(peer, full) || s.round > 0 && !math.IsNaN(alarm.values(alarms)[s.round-1]) {
			alarm.flag(alarms, m.has(peer, full))
		}
	}
}

func (m moment) requests(s sampler, member int, metric, label string) {
	works := m.serves(member) && m.writable() && !m.has(member, failingRequests)
	s.with(`%s="OK"`, label).counter(metric, m.busy && works)
	if m.busy {
		s.with(`%s="Unavailable"`, label).counter(metric, !works)
	}
}

// secondsToQuota is infinite without growth, unless the database is full.
func secondsToQuota(size, growth float64) float64 {
	if size >= nightQuota {
		return 0
	}
	return (nightQuota - size) / growth
}

// runsOf packs values without changing any.
func runsOf(values []float64) []run {
	var runs []run
	for len(values) > 0 {
		r := run{Scrapes: 1, First: values[0]}
		if len(values) > 1 && math.Abs(values[1]-r.First) < math.Inf(1) {
			r.Step = values[1] - r.First
		}

		// Unlike the operator, Compare finds NaN equal to itself.
		for r.Scrapes < len(values) && cmp.Compare(values[r.Scrapes], r.First+float64(r.Scrapes)*r.Step) == 0 {
			r.Scrapes++
		}
		runs = append(runs, r)
		values = values[r.Scrapes:]
	}
	return runs
}

// The simulated nights use synthetic series. The series that describe availability must match those recorded
// from a real exporter and etcd.
func TestSimulatedSeriesMatchRecordedSeries(t *testing.T) {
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
		etcd_monitor_member_data_differs etcd_monitor_member_info etcd_monitor_cluster_ids etcd_monitor_cluster_voters
		etcd_monitor_cluster_voters_confirmed etcd_monitor_cluster_failure_tolerance etcd_server_has_leader etcd_server_is_leader`)

	for name, f := range staged {
		r := readRecording(t, "testdata/recordings/"+name+".idle.gz")
		variant{direct: true}.choose(r.series)
		f.owner, f.from, f.to = "north", -nightPast, time.Hour
		invented := night{exporters: 1, exporterRules: true, nativeRules: true, faults: []fault{f}}.scrapes(0)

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
