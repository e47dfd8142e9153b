package rulefile

import (
	"fmt"
	"slices"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
)

// WatchdogAlert is the name of the dead man's switch, the only alert of severity none that may have a receiver.
const WatchdogAlert = "EtcdMonitorWatchdog"

// omitsHelper reports whether a rule is a helper alert (severity none) that the site does without.
func (o Options) omitsHelper(rule *yaml.Node) bool {
	alert := yamlnode.Text(rule, "alert")
	isWanted := !o.NoHelpers || alert == WatchdogAlert && o.Watchdog
	return alert != "" && severityOf(rule) == "none" && !isWanted
}

// rulesOf returns the rules in all groups of a file.
func rulesOf(top *yaml.Node) (all []*yaml.Node) {
	for _, group := range yamlnode.Items(yamlnode.Get(top, "groups")) {
		all = append(all, yamlnode.Items(yamlnode.Get(group, "rules"))...)
	}
	return all
}

func severityOf(rule *yaml.Node) string {
	return yamlnode.Text(yamlnode.Get(rule, "labels"), "severity")
}

// editRules calls edit for each rule of a file. It removes the rules that edit does not keep, and empty groups.
func editRules(file []byte, edit func(rule *yaml.Node) (keep bool)) ([]byte, error) {
	var doc yaml.Node
	if err := yaml.Unmarshal(file, &doc); err != nil {
		return nil, fmt.Errorf("edit the rules: %w", err)
	}

	groups := yamlnode.Get(doc.Content[0], "groups")
	for _, group := range yamlnode.Items(groups) {
		rules := yamlnode.Get(group, "rules")
		rules.Content = slices.DeleteFunc(rules.Content, func(rule *yaml.Node) bool { return !edit(rule) })
	}
	groups.Content = slices.DeleteFunc(groups.Content, func(group *yaml.Node) bool { return len(yamlnode.Items(yamlnode.Get(group, "rules"))) == 0 })

	// Use literal style, because the encoder inserts extra line breaks into folded scalars that contain
	// indented lines.
	yamlnode.Descend(groups, func(n *yaml.Node) {
		if n.Style == yaml.FoldedStyle {
			n.Style = yaml.LiteralStyle
		}
	})
	return yamlnode.Dump(&doc)
}
