package deploytest

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/limits"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

var (
	longName = limits.LongNames("name", 1)[0]
	longURL  = "https://" + longName + ".example.com"
)

// checkSizes measures objects as kubectl apply and the Prometheus Operator do.
func checkSizes(t *testing.T, all []object) {
	t.Helper()
	for _, o := range all {
		applied, err := json.Marshal(o)
		etcdtest.OK(t, err)
		limits.AppliedObject.Check(t, identity(t, o), string(applied))
		t.Logf("%s has %d bytes", identity(t, o), len(applied))
	}
	checkLoadable(t, all, limits.OperatorRules)
}

// checkLoadable measures the rule files that the Prometheus Operator makes of the objects.
func checkLoadable(t *testing.T, all []object, limit limits.Limit) {
	t.Helper()
	for _, o := range ofKind(all, "PrometheusRule") {
		file, err := yaml.Dump(o["spec"], yaml.WithIndent(2), yaml.WithCompactSeqIndent())
		etcdtest.OK(t, err)
		limit.Check(t, identity(t, o), string(file))
	}
}

func TestManifestsStayWithinSizeLimits(t *testing.T) {
	files, err := filepath.Glob(absolute(t, "kubernetes/*.yaml"))
	etcdtest.OK(t, err)
	for _, file := range files {
		checkSizes(t, documents(t, read(t, file)))
	}
}

func TestRenderedRulesStayWithinSizeLimits(t *testing.T) {
	quotas := rules.Quotas{}
	for _, name := range limits.LongNames("cluster", limits.WorstCaseClusters) {
		quotas[name] = 8 << 30
	}

	manifest := rules.Manifest{Name: longName, Namespace: longName, Labels: map[string]string{"release": longName}}
	for _, kept := range [][]string{nil, limits.KeptLabels()} {
		for _, name := range rules.Names {
			options := rules.Options{
				Site:  promql.Site{ClusterLabel: limits.ClusterLabel, Keep: kept, Selector: `job="kube-etcd"`},
				Links: rules.Links{Runbooks: longURL, Dashboards: longURL}, StatusPage: longURL,
			}
			if name == rules.APIServer {
				options.Quotas = quotas
			}

			text, err := manifest.Render(name, options)
			etcdtest.OK(t, err)
			made := documents(t, text)
			if name == rules.Exporter && len(made) == 1 { // It needs no room to grow, because it is divided when it does.
				applied, err := json.Marshal(made[0])
				etcdtest.OK(t, err)
				limits.Annotations.Check(t, identity(t, made[0]), string(applied))
				checkLoadable(t, made, limits.OperatorRules)
			} else {
				checkSizes(t, made)
			}

			file, err := rules.Render(name, options)
			etcdtest.OK(t, err)
			sameGroups(t, groupsIn(t, made), in[[]any](t, decode(t, string(file)), "groups"))
		}
	}
}

// Tools that read one YAML document, or patch an object by its name, would miss a second object.
func TestRuleManifestIsNotSplitUnnecessarily(t *testing.T) {
	options := rules.Options{Site: promql.Site{ClusterLabel: "etcd_cluster", Keep: []string{"cluster", "site", "team"}}}
	text, err := rules.Manifest{}.Render(rules.Exporter, options)
	etcdtest.OK(t, err)

	made := documents(t, text)
	if len(made) != 1 {
		t.Fatalf("%d objects, want one", len(made))
	}
	applied, err := json.Marshal(made[0])
	etcdtest.OK(t, err)
	limits.Annotations.Check(t, identity(t, made[0]), string(applied))
}

// largestValues returns the flags for a release that monitors count clusters, with long names and all features.
func largestValues(t *testing.T, count int) []string {
	t.Helper()
	var endpoints []string
	for _, member := range limits.LongNames("member", limits.WorstCaseMembers) {
		endpoints = append(endpoints, "https://"+member+".example.com:2379")
	}
	labels := object{}
	for _, label := range limits.KeptLabels() {
		labels[label] = longName
	}
	var clusters []object
	for _, name := range limits.LongNames("cluster", count) {
		clusters = append(clusters, object{"name": name, "endpoints": endpoints, "labels": labels})
	}

	several := []object{{}, {}, {}}
	channels := object{"slackConfigs": several, "pagerdutyConfigs": several, "emailConfigs": several, "telegramConfigs": several}
	file := filepath.Join(t.TempDir(), "values.json")
	writeJSON(t, file, object{
		"preset": "external", "fullnameOverride": longName,
		"apiServer":          object{"quota": "8GiB"},
		"defrag":             object{"enabled": true},
		"backup":             object{"enabled": true, "address": "s3://bucket", "secretName": longName},
		"alertmanager":       object{"formatSlack": true, "receivers": object{"critical": channels, "warning": channels, "info": channels}},
		"prometheusOperator": object{"enabled": true, "nativeRules": true, "runbooks": longURL, "grafana": longURL},
		"config": object{
			"clusters":   clusters,
			"api":        object{"external_url": longURL},
			"prometheus": object{"cluster_label": limits.ClusterLabel, "keep_labels": limits.KeptLabels(), "etcd_selector": `job="kube-etcd"`},
		},
	})
	return []string{"--values=" + file, "--namespace=" + longName}
}

func TestChartObjectsStayWithinSizeLimits(t *testing.T) {
	suite.Kubernetes(t)
	for name, flags := range map[string][]string{
		"a fleet":         largestValues(t, limits.WorstCaseClusters),
		"its own cluster": append(largestValues(t, 1), ownOnly, "--set=dashboards.enabled=false"),
		"the operator":    {withOperator[0], "--set-file=alertmanager.config=../rules/alertmanager.yml"},
	} {
		t.Run(name, func(t *testing.T) { checkSizes(t, render(t, "a", chart, flags...)) })
	}
}

func TestChartScopedRulesFitWithSeveralNamespaces(t *testing.T) {
	suite.Kubernetes(t)
	names := "--set=operator.namespaces={" + strings.Join(limits.LongNames("team", 2), ",") + "}"
	checkSizes(t, render(t, "a", chart, withOperator[0], names, ownOnly, "--set=dashboards.enabled=false,prometheusOperator.nativeRules=true"))
}

// Every selector repeats the names of the clusters, so these values make the largest objects.
func TestChartContinuesLargeRulesInFurtherObjects(t *testing.T) {
	suite.Kubernetes(t)
	withClusters := func(count int) []object {
		var clusters []object
		for i := range count {
			clusters = append(clusters, object{"name": fmt.Sprintf("prod-eu-west-%02d", i), "endpoints": []string{"http://etcd:2379"}})
		}

		file := filepath.Join(t.TempDir(), "values.json")
		writeJSON(t, file, object{"preset": "external", "config": object{"clusters": clusters}})
		return render(t, "a", chart, "--values="+file, ownOnly,
			"--set=dashboards.enabled=false,prometheusOperator.enabled=true,prometheusOperator.nativeRules=true")
	}
	groups := slices.Sorted(maps.Keys(objectsOfGroups(t, withClusters(1))))

	for _, count := range []int{19, 50, 150} {
		made := withClusters(count)
		checkLoadable(t, made, limits.RuleFile)
		if got := slices.Sorted(maps.Keys(objectsOfGroups(t, made))); !slices.Equal(got, groups) {
			t.Errorf("%d clusters have the groups %q, want %q", count, got, groups)
		}
	}
}

// objectsOfGroups returns the object that contains each rule group.
func objectsOfGroups(t *testing.T, all []object) map[string]string {
	t.Helper()
	places := map[string]string{}
	for _, o := range ofKind(all, "PrometheusRule") {
		for _, group := range in[[]any](t, o, "spec", "groups") {
			name := in[string](t, group.(object), "name")
			if places[name] != "" {
				t.Errorf("%s is in %s and %s", name, places[name], identity(t, o))
			}
			places[name] = identity(t, o)
		}
	}
	return places
}

// Prometheus keeps the state of an alert only while its group stays in the same object.
func TestChartUpgradeKeepsPagingRulesInSameObject(t *testing.T) {
	suite.Kubernetes(t)
	places := func(dir string) map[string][]string {
		all := map[string][]string{}
		made := render(t, "a", dir, "--set=preset=kubeadm,dashboards.enabled=false,prometheusOperator.enabled=true,prometheusOperator.nativeRules=true")
		for _, o := range ofKind(made, "PrometheusRule") {
			for _, group := range in[[]any](t, o, "spec", "groups") {
				for _, rule := range in[[]any](t, group.(object), "rules") {
					name, isAlert := rule.(object)["alert"].(string)
					if !isAlert {
						name = in[string](t, rule.(object), "record")
					}
					all[name] = slices.Compact(append(all[name], identity(t, o)))
				}
			}
		}
		return all
	}

	const lastRelease = "b236a5ca"
	now, before := places(chart), places(earlierChart(t, lastRelease))
	for _, page := range []string{"QuorumLost", "ClusterUnreachable", "SplitBrain", "AlarmActive", "DatabaseNearQuota", "LatencySLOBurn", "MonitorDown"} {
		if name := "Etcd" + page; len(now[name]) != 1 || !slices.Equal(now[name], before[name]) {
			t.Errorf("%s moves from %s to %s", name, before[name], now[name])
		}
	}
}

// Helm stores a release, with the chart and its objects, in one Secret.
func TestChartReleaseFitsIntoItsSecret(t *testing.T) {
	suite.Kubernetes(t)
	flags := append([]string{"install", "a", chart, "--dry-run=client", "--output=json"}, largestValues(t, limits.WorstCaseClusters)...)
	release, err := suite.Command(t, filepath.Join(tools(t), "helm"), flags...).Output()
	etcdtest.OK(t, err)

	var packed bytes.Buffer
	w, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	etcdtest.OK(t, err)
	_, err = w.Write(release)
	etcdtest.OK(t, errors.Join(err, w.Close()))

	stored := base64.StdEncoding.EncodeToString(packed.Bytes())
	limits.Release.Check(t, "the release", stored)
	t.Logf("the release has %d bytes", len(stored))
}
