package config

import (
	"errors"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
)

// prometheusKeys describe the label conventions of the user's Prometheus. The exporter and all rendered files
// follow these conventions.
var prometheusKeys = []key{
	{
		path: "prometheus", kind: kindSection,
		doc: "Label conventions in your Prometheus. Metrics, rules, routes and dashboards all follow this section. " +
			"See [Your labels](prometheus.md#several-clusters-and-your-own-labels).",
	},
	{
		path: "prometheus.cluster_label", kind: kindText, def: promql.Cluster, check: unreservedLabel, flag: "prometheus.cluster-label", needsRestart: true,
		doc: "Label that identifies the etcd cluster. " +
			"Choose a different name, such as `etcd_cluster`, if you already use `cluster` to identify the site.",
	},
	{
		path: "prometheus.keep_labels", kind: kindList, check: each(unreservedLabel), flag: "prometheus.keep-labels", needsRestart: true,
		doc: "Labels to keep on every alert and recorded series, such as `team`. They come from the targets or from a cluster's `labels`.",
	},
	{
		path: "prometheus.etcd_selector", kind: kindText, check: checkSelector, flag: "prometheus.etcd-selector", needsRestart: true,
		doc: "Matchers that select etcd's own targets for the native rules and dashboard, such as `job=\"kube-etcd\"`. " +
			"By default, every target that exposes etcd metrics is selected.",
	},
	{
		path: helperAlertsKey, kind: kindWord, check: oneOf("true", "false", "watchdog"), flag: "prometheus.helper-alerts",
		derivedDefault: "true if a channel is configured, otherwise false",
		doc: "Whether rendered rules include the alerts with severity `none`, which Alertmanager must discard. " +
			"With `false`, only the dead man's switch alert is kept, and only if the `alerts` section has a receiver for it. " +
			"With `watchdog`, that alert is always kept so that you can route it yourself.",
	},
	{
		path: customRulesKey, kind: kindCustomRules,
		doc: "Changes to the rendered alerts, by name. If a page and a warning share a name, append `/critical` or `/warning`. " +
			"An entry can set `enabled`, a longer `for`, `severity` (`critical` or `warning`), `labels` and `annotations`. " +
			"See [Change one alert](alerting.md#change-one-alert).",
	},
	{
		path: nativeLimitsKey, kind: kindSection,
		doc: "Limits for the native rules, which cannot read the exporter's thresholds. " +
			"The limits are written into the rules at render time. " +
			"A duration is effectively rounded to a histogram bucket boundary; " +
			"`check config` prints that boundary if you change the duration.",
	},
}

const (
	helperAlertsKey = "prometheus.helper_alerts"
	nativeLimitsKey = "prometheus.native_limits"
)

// These limits apply only to the native rules (the alerts on etcd's own metrics). The other limits of those
// rules use the Threshold* names.
const (
	LimitPeerRoundTrip   = "peer_round_trip_p99_seconds"
	LimitRequestDuration = "request_p99_seconds"
)

// nativeLimitSpecs lists the limits of the native rules. Each limit's name is also its configuration key.
var nativeLimitSpecs = append(
	thresholdSpecsNamed(ThresholdMaxLeaderChangesPerHour, ThresholdMaxPendingProposals, ThresholdDBQuotaRatioWarning,
		ThresholdDBQuotaRatioCritical, ThresholdWALFsyncWarning, ThresholdWALFsyncCritical, ThresholdBackendCommit,
		ThresholdWatchers, ThresholdLeases, ThresholdKeysFallRatio, ThresholdKeysFallMin),
	thresholdSpec{
		name: LimitPeerRoundTrip, kind: kindSeconds, def: "150ms", check: checkPositive,
		doc: "Maximum round-trip time between members. The alert fires if most round trips take longer. " +
			"The bucket boundaries are " + listBounds(peerBucketBounds) + ".",
	},
	thresholdSpec{
		name: LimitRequestDuration, kind: kindSeconds, def: "1s", check: checkPositive,
		doc: "Maximum 99th percentile request latency. The bucket boundaries are those of fsyncs or, " +
			"if etcd exports extensive metrics, " + listBounds(grpcBucketBounds) + ".",
	},
)

func thresholdSpecsNamed(names ...string) []thresholdSpec {
	return slices.DeleteFunc(slices.Clone(thresholdSpecs), func(s thresholdSpec) bool { return !slices.Contains(names, s.name) })
}

func nativeLimitKeys() []key {
	return lists.MapNonNil(nativeLimitSpecs, func(s thresholdSpec) key {
		flag := "native-limit." + strings.ReplaceAll(s.name, "_", "-")
		return key{path: s.name, kind: s.kind, def: s.def, check: s.check, flag: flag, doc: s.doc}
	})
}

// NativeLimits lists the limits of the native rules, with their defaults.
func NativeLimits() []Threshold {
	return lists.MapNonNil(nativeLimitSpecs, func(s thresholdSpec) Threshold { return Threshold{s.name, s.defaultValue()} })
}

// Prometheus returns the label conventions and native rule limits from the prometheus section.
func (f *File) Prometheus() promql.Site {
	d := f.c.doc
	site := promql.Site{
		ClusterLabel: get[string](d, "prometheus.cluster_label"),
		Keep:         slices.Clone(get[[]string](d, "prometheus.keep_labels")),
		Limits:       map[string]float64{},
	}
	site.Selector, _ = promql.ParseSelector(get[string](d, "prometheus.etcd_selector")) // Load has checked it.

	for _, label := range site.Keep {
		if slices.ContainsFunc(f.c.clusters, func(c Cluster) bool { return c.Labels[label] != "" }) {
			site.OfClusters = append(site.OfClusters, label)
		}
	}
	for _, s := range nativeLimitSpecs {
		if value := toFloat(d.settings[nativeLimitsKey+"."+s.name].value); value != s.defaultValue() {
			site.Limits[s.name] = value
		}
	}
	return site
}

// HelperAlerts reports whether rendered rules include all helper alerts, which have severity "none" and are
// not meant to notify anyone. By default they do with a channel, whose routes discard them.
func (f *File) HelperAlerts() bool {
	if f.HelperAlertsAreSet() {
		return get[string](f.c.doc, helperAlertsKey) == "true"
	}
	return f.Alerts().HasChannels()
}

// HelperAlertsAreSet reports whether the user has chosen which helper alerts to include.
func (f *File) HelperAlertsAreSet() bool { return f.c.doc.hasValue(helperAlertsKey) }

// WatchdogHasReceiver reports whether the dead man's switch alert is delivered anywhere, either by the
// rendered routes or by the user's own routes.
func (f *File) WatchdogHasReceiver() bool {
	a := f.Alerts()
	return a.WatchdogFile != "" || a.Enabled("webhook") || get[string](f.c.doc, helperAlertsKey) == "watchdog"
}

// TakenLabels lists the label names that are already used by etcd-monitor's metrics, by its rules or by the
// series that the rules read. If one of them were configured as an identifying label, joins on it would match
// nothing and their alerts would never fire.
var TakenLabels = strings.Fields(`
	alarm alarm_type alertname alertstate benchmark benchmark_scenario branch bucket cause client_version cluster_id
	code collector dry_run either endpoint exported_cluster exported_endpoint exported_service fault_severity field file
	goarch goos goversion group grpc_code grpc_method grpc_service grpc_type host instance job kind le member member_id method
	missing name op operation origin peer pod policy prefix quantile reason Remote resource result revision rpc scope
	server_id server_version service severity slo source status storage storage_cluster_id storage_version subject
	subresource success tags To type use verb version via`)

// ScenarioLabel tells a cluster's benchmarks apart. Its prefix keeps it apart from the labels that a site already
// uses. The exporter's own metrics lack it, so a site that uses it nevertheless is only kept from rendering rules.
const ScenarioLabel = "benchmark_scenario"

// unreservedLabel validates the name of a label that the user wants added to all queries.
func unreservedLabel(v any) error {
	switch name := v.(string); {
	case !labelNamePattern.MatchString(name) || strings.HasPrefix(name, "__"):
		return errors.New("is not a valid label name")
	case slices.Contains(TakenLabels, name) && name != ScenarioLabel:
		return errors.New("is already used as a label by the metrics or rules: copy your label to another name with relabel_configs")
	}
	if _, err := promql.Metrics("sum by (" + v.(string) + ") (up)"); err != nil {
		return errors.New("is a PromQL keyword and cannot be used as a label name")
	}
	return nil
}

func checkSelector(v any) error {
	_, err := promql.ParseSelector(v.(string))
	return err
}

// checkPrometheus checks that the keys in the prometheus section are consistent with each other and with the
// clusters' labels.
func (d *document) checkPrometheus(clusters []Cluster) {
	if d.hasProblem("prometheus") {
		return
	}

	const kept = "prometheus.keep_labels"
	label, keep := get[string](d, "prometheus.cluster_label"), get[[]string](d, kept)
	for i, name := range keep {
		switch {
		case name == label:
			d.fail(d.settings[kept].itemOrigin(i), kept, "the %s label already identifies the etcd cluster: "+
				"to keep your own label with this name, set prometheus.cluster_label to a different name", name)
		case slices.Contains(keep[:i], name):
			d.fail(d.settings[kept].itemOrigin(i), kept, "%s is in the list twice", name)
		}
	}

	d.checkCustomLabels(append([]string{label}, keep...))
	for _, path := range d.keysWithLabel(ScenarioLabel) {
		d.warnUnusable(d.settings[path].origin, path, "the benchmark's alerts use the label %s: choose another name", ScenarioLabel)
	}

	for i, path := range d.clusterPaths() {
		if _, has := clusters[i].Labels[label]; has {
			d.fail(d.settings[path+".labels"].origin, path+".labels", "%s is reserved: this label identifies the etcd cluster", Quote(label))
		}
	}
}

// keysWithLabel returns the keys that put the named label on alerts.
func (d *document) keysWithLabel(name string) []string {
	var paths []string
	if get[string](d, "prometheus.cluster_label") == name {
		paths = append(paths, "prometheus.cluster_label")
	}
	if slices.Contains(get[[]string](d, "prometheus.keep_labels"), name) {
		paths = append(paths, "prometheus.keep_labels")
	}
	for _, r := range get[[]CustomRule](d, customRulesKey) {
		paths = append(paths, r.path+".labels."+name)
	}
	return lists.Filter(paths, d.isExplicit)
}
