package rules

import (
	"fmt"
	"slices"

	"go.yaml.in/yaml/v4"
)

// WatchdogAlert is the name of the dead man's switch, the only alert of severity none that may have a receiver.
const WatchdogAlert = "EtcdMonitorWatchdog"

// withoutHelpers removes the alerts of severity none from a rule file, and the groups that have nothing else.
func withoutHelpers(file []byte, keepWatchdog bool) ([]byte, error) {
	var doc yaml.Node
	if err := yaml.Unmarshal(file, &doc); err != nil {
		return nil, fmt.Errorf("remove the helper alerts: %w", err)
	}

	groups := get(doc.Content[0], "groups")
	for _, group := range items(groups) {
		rules := get(group, "rules")
		rules.Content = slices.DeleteFunc(rules.Content, func(rule *yaml.Node) bool {
			alert := text(rule, "alert")
			stays := alert == "" || alert == WatchdogAlert && keepWatchdog
			return !stays && text(get(rule, "labels"), "severity") == "none"
		})
	}
	groups.Content = slices.DeleteFunc(groups.Content, func(group *yaml.Node) bool { return len(items(get(group, "rules"))) == 0 })

	// The encoder adds line breaks to a folded text that has indented lines.
	descend(groups, func(n *yaml.Node) {
		if n.Style == yaml.FoldedStyle {
			n.Style = yaml.LiteralStyle
		}
	})
	return dump(&doc)
}
