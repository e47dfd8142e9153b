package ruletest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// exporterStates says what an exporter reports in each state. A series that is not listed is absent.
var exporterStates = map[string]map[string]int{
	"well":       {"cluster_up{": 1, "cluster_has_quorum{": 1, "cluster_accepts_connections{": 1, `member_alarm_active{member="m",alarm="NOSPACE",`: 0},
	"no quorum":  {"cluster_up{": 1, "cluster_has_quorum{": 0},
	"partition":  {"cluster_up{": 1, "cluster_has_quorum{": 0, `member_partition_suspected{member="m",`: 1},
	"no answer":  {"cluster_up{": 0, `cluster_quorum_unknown{reason="no_answer",`: 1},
	"no login":   {"cluster_up{": 1, `cluster_quorum_unknown{reason="auth",`: 1},
	"locked out": {"cluster_up{": 1, "cluster_has_quorum{": 1, "cluster_accepts_connections{": 0},
	"full":       {"cluster_up{": 1, "cluster_has_quorum{": 1, `member_alarm_active{member="m",alarm="NOSPACE",`: 1},
	"down":       nil,
	"gone":       nil,
}

// stage is a quarter of an hour in the life of an exporter.
type stage struct {
	state           string
	identity, other string // exported with the values 1 and 0; an exporter without either stands alone
}

const stageMinutes = 15

// exporterSeries returns the input series of an exporter that goes through the stages.
func exporterSeries(name, instance string, stages ...stage) string {
	target := fmt.Sprintf(`job="monitor",instance="%s of %s"}`, instance, name)
	values := map[string][]string{}
	for i, s := range stages {
		now := map[string]int{"up{": 1, "etcd_monitor_build_info{": 1}
		for series, v := range exporterStates[s.state] {
			now[fmt.Sprintf("etcd_monitor_%scluster=%q,", series, name)] = v
		}
		for v, identity := range []string{s.other, s.identity} {
			if identity != "" {
				now[fmt.Sprintf("etcd_monitor_cluster_identity{cluster=%q,subject=%q,", name, identity)] = v
			}
		}
		if exporterStates[s.state] == nil {
			now = map[string]map[string]int{"down": {"up{": 0}}[s.state]
		}

		for series, v := range now {
			if values[series] == nil {
				values[series] = slices.Repeat([]string{fmt.Sprintf("stale _x%d", stageMinutes-1)}, len(stages))
			}
			values[series][i] = fmt.Sprintf("%dx%d", v, stageMinutes-1)
		}
	}

	var lines strings.Builder
	for _, series := range slices.Sorted(maps.Keys(values)) {
		fmt.Fprintf(&lines, "      - {series: '%s%s', values: '%s'}\n", series, target, strings.Join(values[series], " "))
	}
	return lines.String()
}

// pagesAt expects these pages to be firing in the last minute of a stage, counted from 1, and no others.
func pagesAt(stage int, pages ...string) string {
	var labels []string
	for _, page := range pages {
		labels = append(labels, fmt.Sprintf("alertname=%q", page))
	}
	const query = `group by (alertname) (ALERTS{severity="critical",alertstate="firing"})`
	return expectation(fmt.Sprintf("%dm", stage*stageMinutes-1), query, labels...)
}

// judgePages has promtool run one test of the exporter's pages.
func judgePages(t *testing.T, inputs, expected string) {
	t.Helper()
	const pages = "EtcdQuorumLost EtcdClusterUnreachable EtcdNetworkPartition EtcdNewConnectionsFailing " +
		"EtcdMonitorScrapeErrors EtcdMonitorDown EtcdAlarmActive"
	judge(t, needed(rulesOf(t, exporterRules), pages), "1m", inputs, expected)
}

// The first exporter's cluster is always well. The second exporter uses the same name.
func TestOutagesPageUnlessAnExporterOfTheSameClusterContradicts(t *testing.T) {
	suite.Rules(t)
	first := exporterSeries("default", "first", slices.Repeat([]stage{{state: "well", identity: "a", other: "no ID"}}, 4)...)

	for state, pages := range map[string][]string{
		"no quorum":  {"EtcdQuorumLost"},
		"partition":  {"EtcdQuorumLost", "EtcdNetworkPartition"},
		"no answer":  {"EtcdClusterUnreachable"},
		"no login":   {"EtcdMonitorScrapeErrors"},
		"locked out": {"EtcdNewConnectionsFailing"},
		"down":       {"EtcdMonitorDown"},
		"gone":       {"EtcdMonitorDown"},
	} {
		for identity, pages := range map[string][]string{"b": pages, "a": nil, "no ID": nil, "": pages} {
			t.Run(state+"/"+identity, func(t *testing.T) {
				t.Parallel()
				well, faulty := stage{state: "well", identity: identity}, stage{state: state, identity: identity}
				judgePages(t, first+exporterSeries("default", "second", well, faulty, faulty, well),
					pagesAt(1)+pagesAt(2, pages...)+pagesAt(3, pages...)+pagesAt(4))
			})
		}
	}
}

// Two sites from one Compose file have the same name and the same ID. They declare nothing.
func TestExportersThatStandAloneNeitherCancelNorResolvePages(t *testing.T) {
	suite.Rules(t)
	well := stage{state: "well"}
	first := exporterSeries("default", "first", well, well, well, well)
	judgePages(t, first+exporterSeries("default", "second", well, stage{state: "no quorum"}, stage{state: "down"}, well),
		pagesAt(2, "EtcdQuorumLost")+pagesAt(3, "EtcdQuorumLost", "EtcdMonitorDown")+pagesAt(4))
}

// The first exporter dies in an outage. The second then sees the members return, and later their quorum.
func TestAnyExporterOfTheClusterEndsAPage(t *testing.T) {
	suite.Rules(t)
	in := func(state string) stage { return stage{state: state, identity: "a"} }
	judgePages(t, exporterSeries("c", "first", in("well"), in("no answer"), in("down"), in("down"))+
		exporterSeries("c", "second", in("well"), in("no answer"), in("no quorum"), in("well")),
		pagesAt(2, "EtcdClusterUnreachable")+pagesAt(3, "EtcdQuorumLost")+pagesAt(4))
}

// The first exporter is pointed at another cluster, while the old one lives on. That is no restore.
func TestExporterDoesNotSpeakForAClusterThatOutlivesItsMove(t *testing.T) {
	suite.Rules(t)
	old, moved := stage{state: "well", identity: "old"}, stage{state: "well", identity: "new"}
	judgePages(t, exporterSeries("c", "first", old, moved, moved)+exporterSeries("c", "second", old, old, stage{state: "no answer", identity: "old"}),
		pagesAt(2)+pagesAt(3, "EtcdClusterUnreachable"))
}

// A target label has replaced the names of one exporter's two clusters.
func TestOutagePagesIfNamesWereReplaced(t *testing.T) {
	suite.Rules(t)
	renamed := func(name string, stages ...stage) string {
		return strings.ReplaceAll(exporterSeries("site", "only", stages...), `cluster="site",`, `cluster="site",exported_cluster="`+name+`",`)
	}
	well := stage{state: "well", identity: "a"}

	for state, page := range map[string]string{
		"no quorum": "EtcdQuorumLost", "no answer": "EtcdClusterUnreachable", "no login": "EtcdMonitorScrapeErrors", "locked out": "EtcdNewConnectionsFailing",
	} {
		faulty := renamed("west", stage{state: "well", identity: "b"}, stage{state: state, identity: "b"})
		judgePages(t, renamed("east", well, well)+faulty, pagesAt(1)+pagesAt(2, page))
	}
}

func TestNamesakeThatNeverLoggedInHoldsNoPage(t *testing.T) {
	suite.Rules(t)
	well, refused := stage{state: "well"}, stage{state: "no login"}
	judgePages(t, exporterSeries("default", "first", refused, refused, refused)+exporterSeries("default", "second", well, stage{state: "no quorum"}, well),
		pagesAt(1)+pagesAt(2, "EtcdQuorumLost")+pagesAt(3))
}

func TestNamesakeDoesNotResolveAPage(t *testing.T) {
	suite.Rules(t)
	first := exporterSeries("default", "first", slices.Repeat([]stage{{state: "well", identity: "a"}}, 4)...)

	for state, page := range map[string]string{
		"no quorum": "EtcdQuorumLost", "no login": "EtcdMonitorScrapeErrors", "locked out": "EtcdNewConnectionsFailing", "full": "EtcdAlarmActive",
	} {
		for then, next := range map[string]string{"no answer": "EtcdClusterUnreachable", "down": "EtcdMonitorDown"} {
			t.Run(state+"/"+then, func(t *testing.T) {
				t.Parallel()
				second := exporterSeries("default", "second", stage{state: "well", identity: "b"}, stage{state: state, identity: "b"},
					stage{state: then, identity: "b"}, stage{state: "well", identity: "b"})
				judgePages(t, first+second, pagesAt(2, page)+pagesAt(3, page, next)+pagesAt(4))
			})
		}
	}
}

// The second exporter never learns the new ID.
func TestRestorePagesNoLongerThanItsOutage(t *testing.T) {
	suite.Rules(t)
	well, outage := stage{state: "well", identity: "old"}, stage{state: "no answer", identity: "old"}
	restored := stage{state: "well", identity: "new"}

	for name, inputs := range map[string]string{
		"cut off":            exporterSeries("c", "first", well, outage, restored) + exporterSeries("c", "second", well, outage, outage),
		"cut off for longer": exporterSeries("c", "first", well, outage, restored, restored) + exporterSeries("c", "second", well, outage, outage, outage),
		"down":               exporterSeries("c", "first", well, outage, restored) + exporterSeries("c", "second", well, outage, stage{state: "down"}),
		"replaced": exporterSeries("c", "first", stage{state: "gone"}, stage{state: "gone"}, restored) +
			exporterSeries("c", "second", well, outage, stage{state: "gone"}),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			last := map[string]string{"cut off for longer": pagesAt(4)}[name]
			// An exporter that has vanished keeps its identity for six minutes, in which it may turn out to be lost.
			over := cmp.Or(map[string]string{"replaced": "41m"}[name], "37m")
			const firing = `group(ALERTS{severity="critical",alertstate="firing"})`
			judgePages(t, inputs, pagesAt(2, "EtcdClusterUnreachable")+expectation(over, firing)+pagesAt(3)+last)
		})
	}
}

// nativeMember returns the input series of a member that Prometheus scrapes without a `cluster` label. Each letter
// of states is a stage: it leads (L), follows (F), has no leader (N), is down (D) or is no target (-).
func nativeMember(id, states string, peers ...string) string {
	series := map[string]map[rune]int{
		"up{":                                    {'L': 1, 'F': 1, 'N': 1, 'D': 0},
		`etcd_server_id{server_id="` + id + `",`: {'L': 1, 'F': 1, 'N': 1},
		"etcd_server_has_leader{":                {'L': 1, 'F': 1, 'N': 0},
		"etcd_server_is_leader{":                 {'L': 1, 'F': 0, 'N': 0},
	}
	for _, peer := range peers {
		series[`etcd_network_peer_round_trip_time_seconds_count{To="`+peer+`",`] = map[rune]int{'L': 1, 'F': 1, 'N': 1}
	}

	var lines strings.Builder
	for _, name := range slices.Sorted(maps.Keys(series)) {
		var values []string
		for _, state := range states {
			if v, isPresent := series[name][state]; isPresent {
				values = append(values, fmt.Sprintf("%dx%d", v, stageMinutes-1))
			} else {
				values = append(values, fmt.Sprintf("stale _x%d", stageMinutes-1))
			}
		}
		fmt.Fprintf(&lines, "      - {series: '%sjob=\"etcd\",instance=%q}', values: '%s'}\n", name, id, strings.Join(values, " "))
	}
	return lines.String()
}

func TestNativePagesTellTheClustersOfOneJobApart(t *testing.T) {
	suite.Rules(t)
	const lost, unreachable = "EtcdServerQuorumLost", "EtcdServerClusterUnreachable"
	healthy := nativeMember("a", "LLLL")
	trio := func(b, c, d string) string {
		return nativeMember("b", b, "c", "d") + nativeMember("c", c, "b", "d") + nativeMember("d", d, "b", "c")
	}

	for name, c := range map[string]struct {
		inputs        string
		second, third []string // the pages in these stages
	}{
		"no quorum":             {healthy + trio("LNNL", "FDDF", "FDDF"), []string{lost}, []string{lost}},
		"then no answer":        {healthy + trio("LNDL", "FNDF", "FNDF"), []string{lost}, []string{lost, unreachable}},
		"a sole member dies":    {healthy + nativeMember("b", "LDLL"), []string{unreachable}, nil},
		"one member fails":      {healthy + trio("LLLL", "FNDF", "FFFF"), nil, nil},
		"one had failed before": {nativeMember("a", "--LL") + trio("LLLL", "FDDF", "FFFF"), nil, nil},
		"it is retired":         {healthy + trio("L---", "F---", "F---"), nil, nil},
		"a restore's rest":      {nativeMember("a", "-LLL") + trio("LNNN", "FDDD", "FDDD"), nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			judge(t, needed(rulesOf(t, nativeRules), lost+" "+unreachable), "1m", c.inputs,
				pagesAt(1)+pagesAt(2, c.second...)+pagesAt(3, c.third...)+pagesAt(4))
		})
	}
}
