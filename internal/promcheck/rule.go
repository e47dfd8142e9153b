package promcheck

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// rule is a bundled recording or alerting rule, as defined in its rule file.
type rule struct {
	Record        string            `yaml:"record"`
	Alert         string            `yaml:"alert"`
	Expr          string            `yaml:"expr"`
	For           model.Duration    `yaml:"for"`
	KeepFiringFor model.Duration    `yaml:"keep_firing_for"`
	Labels        map[string]string `yaml:"labels"`
	Annotations   map[string]string `yaml:"annotations"`

	group       string
	query       promql.Query
	normalForms promql.NormalForms
	// fixedLabels holds the labels, including __name__, that are the same on every series that the rule produces.
	fixedLabels labels
	// labelCache caches, by label name, whether the rule's result can have that label.
	labelCache sync.Map
}

func (r *rule) name() string { return cmp.Or(r.Alert, r.Record) }

// title returns the rule's name. For an alert it appends the bundled severity, to distinguish alerts with the same name.
func (r *rule) title() string {
	if r.Alert == "" {
		return r.Record
	}
	return r.Alert + " (" + bundledSeverity(r.Labels) + ")"
}

func (r *rule) severity() cluster.Severity { return cluster.Severity(r.Labels["severity"]) }

func (r *rule) isCritical() bool { return r.severity() == cluster.Critical }

// copiesFaultLabels reports whether the rule is a helper alert that copies its kind and fault_severity labels
// from another alert.
func (r *rule) copiesFaultLabels() bool { return r.isHelper() && r.Labels["kind"] == "" }

func (r *rule) isHelper() bool { return r.Alert != "" && r.Labels["severity"] == "none" }

// prepare parses the expression and sets the derived fields.
func (r *rule) prepare(group string) (err error) {
	r.group, r.fixedLabels = group, labels{nameLabel: cmp.Or(r.Record, alertsMetric), "alertname": r.Alert, config.DefaultSeverityLabel: ""}
	maps.Copy(r.fixedLabels, r.Labels)

	query := r.Expr
	if more, ok := implicitInputs[r.title()]; ok {
		query = fmt.Sprintf("(%s\n) and on () (%s)", query, more)
	}
	if r.query, err = promql.Parse(query); err != nil {
		return err
	}
	r.normalForms, err = promql.Normalize(r.Expr)
	return err
}

// readRules returns the rules of a set, as they are rendered with o.
func readRules(set string, o rules.Options) ([]*rule, error) {
	text, err := rules.Render(set, o)
	if err != nil {
		return nil, err
	}
	var file struct {
		Groups []struct {
			Name  string
			Rules []*rule
		}
	}
	if err := yaml.Unmarshal(text, &file); err != nil {
		return nil, fmt.Errorf("rules %s: %w", set, err)
	}

	var all []*rule
	for _, group := range file.Groups {
		for _, r := range group.Rules {
			if err := r.prepare(group.Name); err != nil {
				return nil, fmt.Errorf("rules %s: %w", set, err)
			}
		}
		all = append(all, group.Rules...)
	}
	return all, nil
}

// ruleSet is a bundled rule file, with the dependencies derived from its queries.
type ruleSet struct {
	name  string
	rules []*rule
	// custom has the changes from the configuration, which are already applied to rules.
	custom []config.CustomRule
	// inputs is the sorted list of scraped series that the set's rules, annotations and dashboards read.
	inputs []string
	// readers maps each input to the alerts that read it, directly or through recorded series.
	readers map[string][]string
	// writers maps each series name to the rules that produce that series.
	writers map[string][]*rule
	// alertLabels lists the labels of all the set's alerts if the configuration supplies some of them. Otherwise
	// it is nil, and each label is traced through the queries.
	alertLabels []string
}

func readSet(name string, site promql.Site, volumes []config.DataVolume, custom ...config.CustomRule) (*ruleSet, error) {
	all, err := readRules(name, rules.Options{Site: site}.WithCustomRules(custom).WithDataVolumes(volumes))
	if err != nil {
		return nil, err
	}
	names, err := Series(name)
	if err != nil {
		return nil, err
	}

	s := &ruleSet{name: name, rules: all, custom: custom, readers: map[string][]string{}, writers: map[string][]*rule{}}
	for _, r := range all {
		s.writers[r.fixedLabels[nameLabel]] = append(s.writers[r.fixedLabels[nameLabel]], r)
	}
	for _, r := range s.writers[alertsMetric] {
		// Do not count the metrics_missing alerts as readers, because they read a series only to detect its absence.
		if !strings.HasSuffix(r.Labels["kind"], "metrics_missing") {
			s.addReader(r.Alert, r, map[*rule]bool{})
		}
	}

	s.inputs = slices.DeleteFunc(unique(slices.AppendSeq(names, maps.Keys(s.readers))), func(input string) bool {
		return isRuleOutput(input) || name != rules.Exporter && strings.HasPrefix(input, exporterPrefix)
	})
	return s, nil
}

// isRuleOutput reports whether a series is produced by rules rather than scraped from a target.
func isRuleOutput(name string) bool {
	return strings.Contains(name, ":") || strings.HasPrefix(name, alertsMetric)
}

func (s *ruleSet) addReader(alert string, r *rule, seen map[*rule]bool) {
	if seen[r] {
		return
	}
	seen[r] = true

	for _, selector := range r.query.Selectors() {
		// Do not follow a recording rule's reference to ALERTS, which only keeps an alert firing. Following
		// it would make every alert depend on the inputs of all the others.
		if r.Record != "" && selector.Name == alertsMetric {
			continue
		}

		input := inputOf(selector)
		s.readers[input] = unique(append(s.readers[input], alert))
		for _, source := range s.sources(selector) {
			s.addReader(alert, source, seen)
		}
	}
}

// sources returns the rules whose series a selector reads.
func (s *ruleSet) sources(selector promql.Selector) []*rule {
	return filter(s.writers[selector.Name], func(r *rule) bool { return selector.MayMatch(r.fixedLabels) })
}

// availability determines whether a rule can still produce a result without the absent inputs and the broken rules.
// path holds the rules already visited. They do not count as sources, because a rule that reads its own
// output can keep a result alive but cannot create one.
func (s *ruleSet) availability(r *rule, absent map[string]bool, broken map[*rule]bool, path ...*rule) promql.Availability {
	path = append(path, r)
	return r.query.Availability(func(selector promql.Selector) promql.Availability {
		if !isRuleOutput(selector.Name) {
			if input := inputOf(selector); absent[input] {
				return promql.Availability{Empty: true, Missing: []string{input}}
			}
			return promql.Availability{}
		}

		supply := promql.Availability{Empty: true}
		for _, source := range s.sources(selector) {
			switch {
			case !supply.Empty, slices.Contains(path, source):
			case broken[source]:
				supply = supply.Or(promql.Availability{Empty: true, Missing: []string{source.name()}})
			default:
				supply = supply.Or(s.availability(source, absent, broken, path...))
			}
		}
		return supply
	})
}

// canHaveLabel reports whether a rule's result can have the label. It caches [ruleSet.keepsLabel], which
// walks many queries and returns the same result for every target.
func (s *ruleSet) canHaveLabel(r *rule, label string) bool {
	if s.alertLabels != nil {
		return slices.Contains(s.alertLabels, label)
	}

	kept, known := r.labelCache.Load(label)
	if !known {
		kept = s.keepsLabel(r, label)
		r.labelCache.Store(label, kept)
	}
	return kept.(bool)
}

// keepsLabel reports whether a label on the scraped series can be carried through to the rule's result.
func (s *ruleSet) keepsLabel(r *rule, label string, path ...*rule) bool {
	return !slices.Contains(path, r) && r.query.KeepsLabel(label, func(selector promql.Selector) bool {
		return !isRuleOutput(selector.Name) || slices.ContainsFunc(s.sources(selector), func(source *rule) bool {
			return s.keepsLabel(source, label, append(path, r)...)
		})
	})
}
