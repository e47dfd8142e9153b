package deploytest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const (
	diskBytes      = 20e9
	scrapeInterval = 30 * time.Second
)

// usage is the share of a file system that is used at a time. A negative one means that node_exporter cannot measure it.
type usage func(time.Duration) float64

func steady(share float64) usage { return func(time.Duration) float64 { return share } }

// filling goes from a share to a full disk in the given time.
func filling(from float64, takes time.Duration) usage {
	return func(at time.Duration) float64 { return min(1, from+(1-from)*at.Seconds()/takes.Seconds()) }
}

// pulling is a root file system whose kubelet deletes images at the end of each period, after a pull of four minutes.
func pulling(period time.Duration) usage {
	return func(at time.Duration) float64 {
		return 0.82 + 0.125*min(1, max(0, (at%period-period).Minutes()+6)/4)
	}
}

// pullingAtRandom has pulls of up to three minutes. Every five minutes, the kubelet brings more than 85 % back to 80 %.
func pullingAtRandom(seed uint64, lasts time.Duration) usage {
	random, used, pull, left := rand.New(rand.NewPCG(seed, 0)), []float64{0.84}, 0.0, 0
	for step := 1; step <= int(lasts/scrapeInterval); step++ {
		if left = max(0, left-1); left == 0 && random.IntN(12) == 0 {
			pull, left = 0.012*random.Float64(), 1+random.IntN(6)
		}
		now := used[step-1] + pull*float64(min(1, left))
		if step%10 == 0 && now > 0.85 {
			now = 0.8
		}
		used = append(used, now)
	}
	return func(at time.Duration) float64 { return used[at/scrapeInterval] }
}

// host is a node with a node_exporter.
type host struct {
	name, address string
	// instance is that of node_exporter's series, if it is not the address with a port.
	instance string
	// podEnds is when our pod is evicted, or 0 for never. A worker has none.
	podEnds time.Duration
	worker  bool
	// evicts is the used share of "/" from which node_exporter is gone, or 0 for never.
	evicts float64
	// inodes is their usage on every disk, if it changes.
	inodes usage
	disks  map[string]usage
}

// diskSamples returns node_exporter's series for a file system, by name.
func diskSamples(used float64) map[string]float64 {
	if used < 0 {
		return map[string]float64{"node_filesystem_readonly": 0}
	}
	return map[string]float64{
		"node_filesystem_readonly": 0, "node_filesystem_size_bytes": diskBytes, "node_filesystem_avail_bytes": diskBytes * (1 - used),
		"node_filesystem_files": 1e6, "node_filesystem_files_free": 9e5,
	}
}

// series returns the input for promtool, with the labels that the chart's and kube-prometheus-stack's ServiceMonitors give.
func (h host) series(lasts time.Duration) (all []object) {
	instance, values := cmp.Or(h.instance, h.address+":9100"), map[string][]string{}
	for at := time.Duration(0); at <= lasts; at += scrapeInterval {
		for mountpoint, used := range h.disks {
			for name, value := range diskSamples(used(at)) {
				if h.inodes != nil && name == "node_filesystem_files_free" {
					value = 1e6 * (1 - h.inodes(at))
				}
				sample := fmt.Sprint(value)
				if h.evicts > 0 && h.disks["/"](at) >= h.evicts {
					sample = "stale"
				}

				name += fmt.Sprintf(`{job="node-exporter",namespace="monitoring",team="nodes",instance=%q,mountpoint=%q}`, instance, mountpoint)
				values[name] = append(values[name], sample)
			}
		}

		if !h.worker && (h.podEnds == 0 || at < h.podEnds) {
			target := fmt.Sprintf(`job="a",namespace="team",service="a",site="east",instance=%q`, h.name)
			for _, name := range []string{fmt.Sprintf(`up{%s,etcd_node=%q}`, target, h.address), `etcd_monitor_cluster_up{cluster="prod",` + target + "}"} {
				values[name] = append(values[name], "1")
			}
		}
	}

	for name, list := range values {
		all = append(all, object{"series": name, "values": strings.Join(list, " ")})
	}
	return all
}

func diskGroups(t *testing.T, flags ...string) []any {
	t.Helper()
	return slices.DeleteFunc(groupsOf(t, "a", flags...), func(g any) bool { return g.(object)["name"] != "etcd-monitor-data-volume" })
}

// checkAlerts compares the labels of all alerts that fire within a time with the wanted ones.
func checkAlerts(t *testing.T, groups []any, series []object, lasts time.Duration, matchers, by string, want ...string) {
	t.Helper()
	checkQuery(t, groups, series, lasts, fmt.Sprintf(`group by (%s) (last_over_time(ALERTS{alertstate="firing",%s}[1d]))`, by, matchers), want...)
}

// checkQuery compares the labels of a query's result at a time with the wanted ones.
func checkQuery(t *testing.T, groups []any, series []object, at time.Duration, query string, want ...string) {
	t.Helper()
	samples := []object{}
	for _, labels := range want {
		samples = append(samples, object{"labels": "{" + labels + "}", "value": 1})
	}

	dir := t.TempDir()
	writeJSON(t, filepath.Join(dir, "rules.json"), object{"groups": groups})
	writeJSON(t, filepath.Join(dir, "test.json"), object{
		"rule_files": []string{"rules.json"}, "evaluation_interval": scrapeInterval.String(),
		"tests": []object{{
			"interval": scrapeInterval.String(), "input_series": series,
			"promql_expr_test": []object{{"expr": query, "eval_time": at.String(), "exp_samples": samples}},
		}},
	})
	if out, err := suite.Command(t, buildtest.Tool(t, "promtool"), "test", "rules", filepath.Join(dir, "test.json")).CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

func seriesOf(lasts time.Duration, hosts ...host) (all []object) {
	for _, h := range hosts {
		all = append(all, h.series(lasts)...)
	}
	return all
}

func TestChartWatchesTheDiskThatHoldsEtcdsData(t *testing.T) {
	suite.Kubernetes(t)
	const lasts = 30 * time.Minute
	empty, full, fills := steady(0.3), steady(1), filling(0.5, 25*time.Minute)
	const rancher = "/var/lib/rancher"

	for _, c := range []struct {
		values string
		disks  map[string]usage
		want   []string // mount points
	}{
		{values: "preset=kubeadm", disks: map[string]usage{"/": fills, "/boot": full, "/var/lib/etcd-backup": full}, want: []string{"/"}},
		{values: "preset=kubeadm", disks: map[string]usage{"/": full, "/var": fills, "/var/lib/containerd": full}, want: []string{"/var"}},
		{values: "preset=kubeadm", disks: map[string]usage{"/": full, "/var": full, "/var/lib/etcd": fills}, want: []string{"/var/lib/etcd"}},
		{values: "preset=kubeadm", disks: map[string]usage{"/": full, "/var/lib/etcd": empty}},
		{values: "preset=kubeadm", disks: map[string]usage{"/": full, "/var/lib/etcd": steady(-1)}},
		{values: "preset=kubeadm"},
		{values: "preset=kubeadm,endpoints={https://127.0.0.1:12379}", disks: map[string]usage{"/": fills}, want: []string{"/"}},
		{values: "preset=talos", disks: map[string]usage{"/": full, "/var": fills}, want: []string{"/var"}},
		{values: "preset=k3s", disks: map[string]usage{"/": empty, "/var/lib/etcd": full, rancher: fills}, want: []string{rancher}},
		{values: "preset=rke2", disks: map[string]usage{rancher: full, rancher + "/rke2/server/db": fills}, want: []string{rancher + "/rke2/server/db"}},
		{values: "preset=rke2,tls.hostDirectory=/d.a/server/tls/etcd/", disks: map[string]usage{"/": full, "/dxa": full, "/d.a": fills}, want: []string{"/d.a"}},
		{values: "preset=kops", disks: map[string]usage{"/": full, "/mnt/master-vol-1": fills, "/mnt/master-vol-2": empty}, want: []string{"/mnt/master-vol-1"}},
		{values: "preset=kops,config.etcd.data_volume=instance=~'10.0.0.1:.+'", disks: map[string]usage{"/data": fills}, want: []string{"/data"}},
	} {
		var want []string
		for _, mountpoint := range c.want {
			want = append(want, fmt.Sprintf(`cluster="prod",instance="10.0.0.1:9100",mountpoint=%q`, mountpoint))
		}
		series := seriesOf(lasts, host{name: "cp", address: "10.0.0.1", disks: c.disks}, host{worker: true, address: "10.0.0.11", disks: c.disks})
		t.Run(c.values, func(t *testing.T) {
			checkAlerts(t, diskGroups(t, "--set=clusterName=prod,"+c.values), series, lasts, `severity="critical"`, "cluster, instance, mountpoint", want...)
		})
	}

	for _, values := range []string{
		"preset=kubeadm,config.etcd.data_volume=", "preset=kubeadm,endpoints={https://10.9.9.9:2379}",
		"endpoints={a:1}", "preset=managed,apiServer.quota=8GiB",
	} {
		if len(diskGroups(t, "--set="+values)) > 0 {
			t.Errorf("%s has disk alerts", values)
		}
	}
}

func TestChartFindsEtcdsNodesAndLabelsTheirAlerts(t *testing.T) {
	suite.Kubernetes(t)
	const lasts = time.Hour
	root := map[string]usage{"/": filling(0.5, 55*time.Minute)}
	series := seriesOf(lasts,
		host{name: "evicted", address: "10.0.0.1", podEnds: 5 * time.Minute, disks: root},
		host{name: "named", address: "10.0.0.2", instance: "named", disks: root},
		host{name: "six", address: "[fd00::3]", disks: root},
		host{worker: true, instance: "worker", disks: root},
	)

	const values = "--set=preset=kubeadm,config.etcd.name=prod,config.etcd.labels.team=db,config.prometheus.keep_labels={team,site,namespace}"
	var want []string
	for _, instance := range []string{"10.0.0.1:9100", "named", "[fd00::3]:9100"} {
		want = append(want, fmt.Sprintf(`cluster="prod",team="db",site="east",namespace="team",instance=%q`, instance))
	}
	for _, flag := range []string{ownOnly, "--set=alertmanager.receivers.critical.webhookConfigs[0].url=http://127.0.0.1/"} {
		checkAlerts(t, diskGroups(t, values, flag), series, lasts, `severity="critical"`, "cluster, team, site, namespace, instance", want...)
	}

	// In a Prometheus that receives the series of several control planes, the nodes belong to another one.
	checkAlerts(t, diskGroups(t, "--set=preset=kubeadm,clusterName=hub"), series, lasts, `severity="critical"`, "instance")
}

func TestChartTellsPullsOfImagesFromAFillingDisk(t *testing.T) {
	suite.Kubernetes(t)
	const lasts = 4 * time.Hour
	roots := map[string]usage{
		"often": pulling(10 * time.Minute), "rarely": pulling(50 * time.Minute), "kept": steady(0.85),
		"leak": filling(0.8, 5*time.Hour), "flood": filling(0.85, 10*time.Minute),
	}
	for seed := range uint64(5) {
		roots[fmt.Sprint("random-", seed)] = pullingAtRandom(seed, lasts)
	}

	var hosts []host
	for name, used := range roots {
		hosts = append(hosts, host{name: name, address: name, instance: name, disks: map[string]usage{"/": used}})
	}
	hosts = append(hosts,
		host{name: "evicted", address: "evicted", instance: "evicted", evicts: 0.86, disks: map[string]usage{"/": filling(0.5, 8*time.Minute)}},
		host{name: "inodes", address: "inodes", instance: "inodes", disks: map[string]usage{"/": steady(0.5)}, inodes: func(at time.Duration) float64 {
			return filling(0.1, 4*time.Hour)(max(0, at-2*time.Hour))
		}},
	)
	// Nothing deletes images from etcd's own volume.
	hosts = append(hosts, host{name: "own", address: "own", instance: "own", disks: map[string]usage{"/var/lib/etcd": pulling(50 * time.Minute)}})

	checkAlerts(t, diskGroups(t, "--set=preset=kubeadm,clusterName=prod"), seriesOf(lasts, hosts...), lasts, `kind="data_volume_filling_up"`, "instance, severity",
		`instance="leak",severity="warning"`, `instance="flood",severity="critical"`, `instance="own",severity="critical"`,
		`instance="evicted",severity="critical"`, `instance="inodes",severity="warning"`)
}
