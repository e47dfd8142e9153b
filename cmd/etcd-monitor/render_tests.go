package main

import (
	"fmt"
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/alerting/testfile"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

func addRenderTests(render *kingpin.CmdClause, runbooks *string) command {
	cmd := render.Command("tests", "Print a promtool test for the rules that `render rules` prints with the same settings. "+
		"It covers the quorum, the quota and the alerts that prometheus.custom_rules changes.")
	return ruleSetCommand(cmd, runbooks, renderTests)
}

func renderTests(set ruleSet, stderr io.Writer) ([]byte, error) {
	rendered, err := rules.Render(set.name, set.options)
	if err != nil {
		return nil, err
	}
	examples, err := testfile.Examples()
	if err != nil {
		return nil, err
	}

	var others []string
	for _, change := range set.config.CustomRules() {
		if change.Alert.Set != set.name && !change.Off && set.name != rulefile.DataVolume {
			others = lists.AppendNew(others, change.Alert.Set)
		}
	}
	for _, other := range others {
		fmt.Fprintf(stderr, "etcd-monitor: custom_rules also changes the %s rules: `render tests %[1]s` prints their test\n", other)
	}

	return testfile.Render(testfile.Options{
		Set: set.name, Rules: rendered, Site: set.options.Site, Changes: set.config.CustomRules(),
		Clusters: testfile.ClustersOf(set.config, set.name, set.options.Quotas),
	}, examples)
}
