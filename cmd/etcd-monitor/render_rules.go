package main

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// addRuleSet adds the argument that selects a rule set, and the flag for its links to dashboards.
func addRuleSet(cmd *kingpin.CmdClause) (name, grafana *string) {
	grafana = cmd.Flag("dashboard-base-url", "Base URL of Grafana, for links to dashboards.").PlaceHolder("URL").NoEnvar().String()
	name = cmd.Arg("NAME", "Rule set: exporter uses the metrics of etcd-monitor, native uses only etcd's own metrics.").Default(rules.Exporter).Enum(rules.Names...)
	return name, grafana
}

func addRenderRules(render *kingpin.CmdClause, runbooks *string) verb {
	cmd := render.Command("rules", "Print the alerting rules for Prometheus.")
	name, grafana := addRuleSet(cmd)
	return printing(cmd, func() ([]byte, error) {
		return rules.Rules(*name, rules.Links{Runbooks: *runbooks, Dashboards: *grafana})
	})
}

func addRenderPrometheusRule(render *kingpin.CmdClause, runbooks *string) verb {
	cmd := render.Command("prometheusrule", "Print the alerting rules as a PrometheusRule object for the Prometheus Operator.")
	name, grafana := addRuleSet(cmd)
	m := rules.Manifest{Labels: map[string]string{}}
	cmd.Flag("name", "Name of the object.").NoEnvar().StringVar(&m.Name)
	cmd.Flag("namespace", "Namespace of the object.").NoEnvar().StringVar(&m.Namespace)
	cmd.Flag("label", "Label of the object, such as release=kube-prometheus, which Prometheus uses to select rules. Can be repeated.").PlaceHolder("KEY=VALUE").NoEnvar().StringMapVar(&m.Labels)
	return printing(cmd, func() ([]byte, error) {
		return rules.PrometheusRule(*name, rules.Links{Runbooks: *runbooks, Dashboards: *grafana}, m)
	})
}

func addRenderTemplates(render *kingpin.CmdClause) verb {
	cmd := render.Command("templates", "Print the notification templates for Alertmanager.")
	return printing(cmd, func() (text []byte, err error) {
		all, err := rules.Templates()
		if err != nil {
			return nil, err
		}
		for _, name := range slices.Sorted(maps.Keys(all)) {
			text = append(text, all[name]...)
		}
		return text, nil
	})
}

func addRenderRunbook(render *kingpin.CmdClause) verb {
	cmd := render.Command("runbook", "Print the runbook of an alert. Without a name, list all runbooks.")
	name := cmd.Arg("ALERT", "Name of the alert, such as EtcdQuorumLost, or README for what the commands of all runbooks need.").String()
	return printing(cmd, func() ([]byte, error) {
		switch *name {
		case "":
			return []byte(strings.Join(docs.Runbooks(), "\n") + "\n"), nil
		case "README": // as runbooks call it
			return docs.RunbookCommands(), nil
		}
		page, err := docs.Runbook(*name)
		if !errors.Is(err, fs.ErrNotExist) {
			return page, err
		}
		if best := config.Nearest(*name, docs.Runbooks()); best != "" {
			return nil, usageError{fmt.Errorf("there is no runbook %q (did you mean %s?)", *name, best)}
		}
		return nil, usageError{fmt.Errorf("there is no runbook %q: `render runbook` lists all runbooks", *name)}
	})
}
