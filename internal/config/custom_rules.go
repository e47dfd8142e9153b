package config

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
)

const customRulesKey = "prometheus.custom_rules"

// DefaultSeverityLabel holds the bundled severity of an alert whose severity was changed.
const DefaultSeverityLabel = "default_severity"

// The chart's schema uses these patterns too.
const (
	// DelayPattern matches a `for`. Later parts cannot add up to one unit of the first, so a schema can compare
	// a delay with a limit by its first part alone.
	DelayPattern = `^[1-9][0-9]{0,4}(s|m([1-5]?[0-9]s)?|(h|d((1?[0-9]|2[0-3])h)?)([1-5]?[0-9]m)?([1-5]?[0-9]s)?)$`
	// SampleValuePattern matches a template that reads the value of a sample.
	SampleValuePattern = `\{\{[^}]*(\$value|\.Value)\b`
)

// CustomRule is a change to the bundled alerting rules with one name and severity. An empty field changes nothing.
type CustomRule struct {
	Alert       BundledAlert
	Off         bool
	For         string            `key:"for"`
	Severity    string            `key:"severity"`
	Labels      map[string]string `key:"labels"`
	Annotations map[string]string `key:"annotations"`

	path string // path of the entry in the configuration
}

// ChangesSeverity reports whether the alert gets a severity other than its bundled one.
func (r CustomRule) ChangesSeverity() bool { return r.Severity != "" && r.Severity != r.Alert.Severity }

// delay returns the alert's `for` after the change.
func (r CustomRule) delay() time.Duration {
	delay, err := ParseDuration(r.For)
	if err != nil { // The field is empty, because Load has checked any other value.
		return r.Alert.For
	}
	return delay
}

// CustomRules returns the changes to the bundled alerts, in file order.
func (f *File) CustomRules() []CustomRule {
	return lists.MapNonNil(get[[]CustomRule](f.c.doc, customRulesKey), func(r CustomRule) CustomRule {
		r.Labels, r.Annotations = maps.Clone(r.Labels), maps.Clone(r.Annotations)
		return r
	})
}

// DemotesSibling reports whether a custom rule turns a page into a second warning of the same name.
func (a Alerts) DemotesSibling() bool {
	return slices.ContainsFunc(a.customRules, func(r CustomRule) bool { return r.Alert.HasSibling && r.ChangesSeverity() })
}

// CheckRules returns an error if the rules would be wrong, because of a label that they need themselves or a template
// that no supported evaluator could expand. [Load] only warns about those.
func (f *File) CheckRules() error {
	breaksRules := func(p Problem) bool {
		return strings.HasPrefix(p.Key, "prometheus.") && !strings.HasPrefix(p.Key, nativeLimitsKey)
	}
	if broken := lists.Filter(f.Unusable(), breaksRules); len(broken) > 0 {
		return Problems(broken)
	}
	return nil
}

// kindDelay is a duration that stays as it was written, because the chart copies it too.
var kindDelay = &kind{name: "duration", expected: "a duration like 15m", nodeKind: yaml.ScalarNode, tags: []string{"!!str"}, parse: parseText}

// customRuleKeys is the tree of the keys in one entry.
var customRuleKeys = buildTree([]*key{
	{path: "enabled", kind: kindBool},
	{path: "for", kind: kindDelay, check: checkDelay},
	{path: "severity", kind: kindText, check: checkCustomSeverity},
	{path: "labels", kind: kindTemplates},
	{path: "annotations", kind: kindTemplates},
	{path: "expr", kind: kindText, check: refuseExpression},
})

func checkDelay(v any) error {
	if !regexp.MustCompile(DelayPattern).MatchString(v.(string)) {
		return errors.New("is not a positive duration like 90s, 15m, 1h30m or 2d")
	}
	return nil
}

func checkCustomSeverity(v any) error {
	if v != "critical" && v != "warning" {
		return errors.New("is not critical or warning: with another severity, the alert could mute warnings " +
			"without reaching their channels; set enabled to false, or give it a route in " + customRoutesKey)
	}
	return nil
}

func refuseExpression(any) error {
	return errors.New("cannot replace the expression, because other rules depend on it: " +
		"change its threshold, if it has one, or turn the alert off and add a rule of your own")
}

// readCustomRules reads the entries of prometheus.custom_rules.
func (d *document) readCustomRules(n *yaml.Node) (all []CustomRule) {
	seen := map[string]Origin{}
	for pair := range slices.Chunk(n.Content, 2) {
		name, entry := pair[0], pair[1]
		if len(d.problems) > maxProblems || !d.checkString(name, customRulesKey, false) {
			continue
		}

		at, path := d.origin(name), printablePath(joinPath(customRulesKey, name.Value))
		alert, known := findAlert(name.Value)
		first, twice := seen[alert.Key()]
		switch {
		case !known:
			d.fail(at, path, "%s", whyNoAlert(name.Value))
		case entry.Tag == "!!null": // Helm passes on the null with which one values file cancels the entry of another.
		case twice:
			d.fail(at, path, "this alert already has an entry %s: merge the two", first.location())
		default:
			seen[alert.Key()] = at
			d.walk(entry, customRuleKeys, path, at)

			r := decode[CustomRule](d, path)
			r.Alert, r.path = alert, path
			r.Off = d.settings[path+".enabled"].value == false
			d.checkCustomRule(r)
			all = append(all, r)
		}
	}
	return all
}

// whyNoAlert explains why a key selects no alert.
func whyNoAlert(key string) string {
	name, severity, _ := strings.Cut(key, "/")
	var names, choices []string
	for _, a := range BundledAlerts {
		names = append(names, a.Name)
		if a.Name == name {
			choices = append(choices, a.Key())
		}
	}

	switch {
	case slices.Contains(helperAlerts, name) && (len(choices) == 0 || severity == "none"):
		return "alerts of severity none cannot be changed, because the routes depend on them: leave them out with " + helperAlertsKey
	case len(choices) == 0:
		return "expected the name of a bundled alert" + didYouMean(ClosestMatch(name, names))
	case name == key:
		return "a page and a warning have this name: write " + strings.Join(choices, " or ")
	}
	return "the bundled alert does not have this severity: write " + strings.Join(choices, " or ")
}

// readTemplates reads labels or annotations. It also stores each under its own path, so that later errors can
// point to its line.
func (d *document) readTemplates(n *yaml.Node, path string) map[string]string {
	all := d.readStringMap(n, path, false).(map[string]string)
	for pair := range slices.Chunk(n.Content, 2) {
		name, at := pair[0].Value, d.origin(pair[0])
		full := joinPath(path, name)
		if !labelNamePattern.MatchString(name) || strings.HasPrefix(name, "__") {
			d.fail(at, path, "%s is not a valid name: use letters, digits and underscores", Quote(name))
			delete(all, name)
			continue
		}

		d.settings[full] = setting{value: all[name], origin: at}
		doubt, err := promql.CheckTemplate(all[name])
		if doubt != "" {
			// This kind of warning is the one that `render` prints.
			d.warnNoEffect(d.origin(pair[1]), full, "check this template: %s", doubt)
		}
		if err != nil {
			// Helm cannot check templates, and the exporter does not use them, so this must not stop the exporter.
			d.warnUnusable(d.origin(pair[1]), full, "is not a valid template: %s", err)
		}
	}
	return all
}

// checkCustomRule refuses the changes that could lose a notification or end a page early.
func (d *document) checkCustomRule(r CustomRule) {
	if r.Off {
		d.refuse(r.path+".enabled", r.Alert.WhyNotOff())
	}
	if r.For != "" {
		d.refuse(r.path+".for", r.Alert.WhyNotFor(r.delay()))
	}
	if r.Severity != "" {
		d.refuse(r.path+".severity", r.Alert.WhyNotSeverity(r.Severity))
	}
	for name, value := range r.Labels {
		d.refuse(r.path+".labels."+name, whyNotLabel(name, value))
	}

	for _, name := range customRuleKeys.childNames {
		path := joinPath(r.path, name)
		if r.Off && name != "enabled" && d.isExplicit(path) {
			d.warnNoEffect(d.settings[path].origin, path, "has no effect: enabled is false")
		}
	}
}

var sampleValue = lazyregexp.New(SampleValuePattern)

func whyNotLabel(name, value string) string {
	switch {
	case name == "severity":
		return "the rules and routes use this label: set the key severity, next to labels"
	case slices.Contains(AlertLabels, name) && name != ScenarioLabel:
		return "the rules or routes use this label: choose another name"
	case value == "":
		return "Prometheus drops an empty label: give it a value, or remove it"
	case sampleValue.MatchString(value):
		return "the alert would start again whenever the value changes, and might never fire: use an annotation"
	}
	return ""
}

// checkCustomLabels refuses labels that would overwrite those that identify a cluster.
func (d *document) checkCustomLabels(identity []string) {
	for _, r := range get[[]CustomRule](d, customRulesKey) {
		for _, name := range identity {
			d.refuse(r.path+".labels."+name, "the rules and routes identify a cluster by cluster_label and keep_labels: choose another name")
		}
	}
}

// refuse records an error if the key at path is set and there is a reason.
func (d *document) refuse(path, reason string) {
	if reason != "" && d.isExplicit(path) {
		d.fail(d.settings[path].origin, path, "%s", reason)
	}
}

// String formats the change as an entry of a YAML mapping, in one line.
func (r CustomRule) String() string {
	parts := []string{fmt.Sprintf("enabled: %t", !r.Off)}
	if r.For != "" {
		parts = append(parts, "for: "+r.For)
	}
	if r.Severity != "" {
		parts = append(parts, "severity: "+r.Severity)
	}
	if len(r.Labels) > 0 {
		parts = append(parts, "labels: "+formatMap(r.Labels))
	}
	if len(r.Annotations) > 0 {
		parts = append(parts, "annotations: "+formatMap(r.Annotations))
	}
	return r.Alert.Key() + ": {" + strings.Join(parts, ", ") + "}"
}
