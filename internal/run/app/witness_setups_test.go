package app

import (
	"context"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/setups"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/witness"
)

// installation is a set-up that is running.
type installation struct {
	setups.Setup

	t         *testing.T
	members   *fake.Cluster
	exporters []*scraped
}

// install starts the members and one exporter. Exporters share no state, so the long wait for percentiles
// is not worth repeating on every node.
func install(t *testing.T, setup setups.Setup, script fake.Script) *installation {
	in := &installation{Setup: setup, t: t, members: fake.New(t, setup.Voters)}
	in.members.SetMetricsText(new(fake.Activity).Metrics())
	for _, m := range in.members.Servers() {
		m.SetScript(script)
	}

	in.startExporter(setup.Exporters - 1)
	return in
}

func (in *installation) startExporter(node int) {
	endpoints := in.members.Endpoints()
	if in.LocalEndpoint {
		endpoints = endpoints[node : node+1]
	}

	file := in.Load(in.t, endpoints)
	in.exporters = append(in.exporters, start(in.t, nil, func(o *Options) {
		o.Collectors = in.Collectors()
		o.Settings, o.File, o.API = SettingsOf(file, o.Collectors), file, file.API()
	}))
}

func (in *installation) startOtherExporters() {
	for node := range in.Exporters - 1 {
		in.startExporter(node)
	}
	time.Sleep(3 * time.Second)
}

// scrapeFor scrapes the exporters of a working cluster at the interval of the set-up.
func (in *installation) scrapeFor(length time.Duration) {
	end := time.Now().Add(length)
	for next := time.Now().Add(in.ScrapeInterval); next.Before(end); next = next.Add(in.ScrapeInterval) {
		time.Sleep(time.Until(next))
		in.want("in a regular scrape", map[string]any{"cluster_has_quorum": 1})
	}
	time.Sleep(time.Until(end))
}

// want checks series on every exporter. It asks only for these, which saves the time to parse the others.
func (in *installation) want(when string, series map[string]any) {
	in.t.Helper()
	query := url.Values{}
	for key := range series {
		name, _, _ := strings.Cut(key, "{")
		query.Add("name[]", "etcd_monitor_"+name)
	}

	for _, s := range in.exporters {
		request, err := http.NewRequestWithContext(in.t.Context(), http.MethodGet, s.url+"/metrics?"+query.Encode(), nil)
		etcdtest.OK(in.t, err)
		request.Header.Set("Accept-Encoding", "identity")

		response, err := send(in.t, request)
		etcdtest.OK(in.t, err)
		parse(in.t, response.Body).want(in.t, when, series)
		etcdtest.OK(in.t, response.Body.Close())
	}
}

// probeKinds returns the kinds of probe that the exporters send.
func (in *installation) probeKinds() []string {
	switch {
	case in.ProbeRate == 0:
		return nil
	case in.WriteProbe:
		return []string{witness.Linearizable, witness.Serializable, witness.Write}
	}
	return []string{witness.Linearizable, witness.Serializable}
}

// warmUp is how long it takes until all figures are due: a minute of history, and a hundred probes of each kind.
func (in *installation) warmUp() time.Duration {
	const history = 75 * time.Second
	if in.ProbeRate == 0 {
		return history
	}

	seconds := 105 / in.ProbeRate
	if in.WriteProbe {
		seconds *= float64(in.Voters)
	}
	return min(max(time.Duration(seconds)*time.Second, history), 30*time.Minute)
}

// busyMember has a database that grows steadily, and is five times slower than usual for a fifth of the
// time. The length of its cycle is a prime, so that no schedule of probes is in step with it.
func busyMember(bytesPerSecond float64) fake.Script {
	const cycle, usual = 7 * time.Second, 150 * time.Millisecond
	began := time.Now()
	return fake.Script{
		Status: func(r *pb.StatusResponse) {
			r.DbSize = int64(50e6 + bytesPerSecond*time.Since(began).Seconds())
			r.DbSizeInUse = r.GetDbSize()
		},
		Before: func(ctx context.Context, _ string) error {
			delay := usual
			if time.Since(began)%cycle > cycle*4/5 {
				delay = 5 * usual
			}
			background.Sleep(ctx, delay)
			return ctx.Err()
		},
	}
}

// The chart on a single node is furthest from the defaults, so make test covers it.
func TestMetricsAreAccurateWithChartSettings(t *testing.T) {
	t.Parallel()
	witnessSetups(t, setups.All(t)[:1])
}

func TestMetricsAreAccurateInEverySetup(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	witnessSetups(t, setups.All(t))
}

func witnessSetups(t *testing.T, table []setups.Setup) {
	for _, setup := range table {
		t.Run(setup.Name, func(t *testing.T) {
			t.Parallel()
			random := suite.Random(t)
			simulated.Run(t, func(t *testing.T) {
				in := install(t, setup, busyMember(100e3+400e3*random.Float64()))
				member := in.members.Server(setup.Voters - 1)
				w := startWitness(t, random, member.URL, in.warmUp()/100, append(in.probeKinds(), witness.Status)...)

				began := time.Now()
				in.scrapeFor(in.warmUp())
				s := in.exporters[0]
				s.wantGrowth(w, member.Name, "with a steady load", time.Minute)
				s.wantLatencies(w, member.Name, 0.5, 0.95, 0.99)
				in.wantProbes(s.exposition(), time.Since(began))

				in.startOtherExporters()
				in.splitBrain()
				in.loseQuorum()
			})
		})
	}
}

// wantProbes checks that every member has a p99, and that it took no more probes than were configured.
func (in *installation) wantProbes(metrics exposition, running time.Duration) {
	in.t.Helper()
	for _, m := range in.members.Servers() {
		for _, kind := range []string{witness.Linearizable, witness.Serializable, witness.Write} {
			p99 := metrics.of("probe_latency_seconds", m.Name, `op="`+kind+`"`, `quantile="0.99"`)
			if probed := slices.Contains(in.probeKinds(), kind); probed == math.IsNaN(p99) {
				in.t.Errorf("after %v, the p99 of %s through %s is %v", running, kind, m.Name, p99)
			}
		}

		answered := metrics.of("probes_answered_total", m.Name, `op="read_serializable"`)
		if allowed := in.ProbeRate*running.Seconds() + 1; answered > allowed {
			in.t.Errorf("%s has answered %v probes, want at most %v", m.Name, answered, allowed)
		}
	}
}

// splitBrain lets a follower serve clients as a second leader for a moment.
func (in *installation) splitBrain() {
	in.want("with one leader", map[string]any{"cluster_split_brain{reason=leaders}": 0, "cluster_split_brain{reason=cluster_id}": 0})
	if in.Voters == 1 {
		return
	}

	rival := in.members.Server(1)
	rival.SetScript(fake.Script{Status: func(r *pb.StatusResponse) { r.Leader = rival.ID }})
	in.want("with two leaders", map[string]any{"cluster_split_brain{reason=leaders}": 1})
	rival.SetScript(fake.Script{})
}

// loseQuorum kills one member after another, until no majority is left.
func (in *installation) loseQuorum() {
	majority := in.Voters/2 + 1
	for alive := in.Voters; alive >= majority; alive-- {
		in.want("with a majority", map[string]any{
			"cluster_has_quorum": 1, "cluster_voters": in.Voters, "cluster_failure_tolerance": alive - majority,
			"cluster_split_brain{reason=leaders}": 0,
		})
		in.members.Server(alive - 1).Kill()
		time.Sleep(2 * fake.ElectionTimeout)
	}

	if in.Voters == 1 {
		in.want("without the only member", map[string]any{"cluster_up": 0, "cluster_has_quorum": nil})
		return
	}
	in.want("without a majority", map[string]any{"cluster_up": 1, "cluster_has_quorum": 0})
}

// The old samples that a p99 needs must neither delay a finding nor prolong it.
func TestSparseProbesDoNotDelaySlowReadFinding(t *testing.T) {
	t.Parallel()
	setup := setups.All(t)[0] // This is the chart on a single node.
	simulated.Run(t, func(t *testing.T) {
		// The median of ten minutes turns after half of them, and a few probes.
		const reaction = 5*time.Minute + 30*time.Second
		in := install(t, setup, fake.Script{})
		member := in.members.Server(0)
		in.scrapeFor(20 * time.Minute)

		member.SetScript(fake.Script{Delay: time.Second})
		time.Sleep(time.Duration(float64(time.Second) / setup.ProbeRate))
		member.SetScript(fake.Script{})
		in.scrapeFor(5 * time.Second)
		in.wantReasons("after one slow probe")

		member.SetScript(fake.Script{Delay: 400 * time.Millisecond})
		in.scrapeFor(reaction)
		in.wantReasons("while reads are slow", check.ReadsSlow)

		in.scrapeFor(15 * time.Minute)
		member.SetScript(fake.Script{})
		in.scrapeFor(reaction)
		in.wantReasons("after reads were slow")
	})
}

// wantReasons checks why the cluster is not healthy.
func (in *installation) wantReasons(when string, want ...check.ID) {
	in.t.Helper()
	var got []check.ID
	for _, reason := range answerTo[verdict](in.t, in.exporters[0], "/api/v1/cluster/status").Reasons {
		got = append(got, check.ID(reason.Code))
	}
	if !slices.Equal(got, want) {
		in.t.Errorf("%s, the reasons are %q, want %q", when, got, want)
	}
}
