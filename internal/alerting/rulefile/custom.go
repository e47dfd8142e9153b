package rulefile

import (
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// WithCustomRules returns o with a configuration's changes to single alerts. Those for other rule files are
// skipped.
func (o Options) WithCustomRules(changes []config.CustomRule) Options {
	o.customRules = changes
	return o
}

// applyCustomRules applies a site's change to a rule, and returns false if the rule is turned off. The chart's
// _custom.tpl does the same, and a test compares the two.
func applyCustomRules(rule *yaml.Node, changes []config.CustomRule) (keep bool) {
	name, severity := yamlnode.Text(rule, "alert"), severityOf(rule)
	change := lists.First(changes, func(c config.CustomRule) bool { return c.Alert.Name == name && c.Alert.Severity == severity })

	if change.For != "" {
		yamlnode.Set(rule, "for", change.For)
	}

	labels := yamlnode.Get(rule, "labels")
	if change.ChangesSeverity() {
		yamlnode.Set(labels, "severity", change.Severity)
		yamlnode.Set(labels, config.DefaultSeverityLabel, change.Alert.Severity)

		// A page selects itself by its severity, and must not find the warning of the same name instead.
		expr := yamlnode.Get(rule, "expr")
		expr.Value = strings.ReplaceAll(expr.Value, `,severity="critical"`, `,`+config.DefaultSeverityLabel+`="critical"`)
	}

	setQuoted(labels, change.Labels)
	setQuoted(yamlnode.Get(rule, "annotations"), change.Annotations)
	return !change.Off
}

// setQuoted adds a site's texts to a mapping. It quotes them, because kubectl reads words such as "yes" and
// "on" as booleans.
func setQuoted(mapping *yaml.Node, texts map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		key, value := yamlnode.Of(name), yamlnode.Of(texts[name])
		key.Style, value.Style = yaml.DoubleQuotedStyle, yaml.DoubleQuotedStyle

		if yamlnode.Index(mapping, name) >= 0 {
			yamlnode.Set(mapping, name, value)
		} else {
			mapping.Content = append(mapping.Content, key, value)
		}
	}
}
