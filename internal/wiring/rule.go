package wiring

import (
	"cmp"
	"fmt"

	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/promql"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// rule is one of our rules, as its file has it.
type rule struct {
	Record        string            `yaml:"record"`
	Alert         string            `yaml:"alert"`
	Expr          string            `yaml:"expr"`
	For           model.Duration    `yaml:"for"`
	KeepFiringFor model.Duration    `yaml:"keep_firing_for"`
	Labels        map[string]string `yaml:"labels"`
	Annotations   map[string]string `yaml:"annotations"`
}

func (r rule) name() string { return cmp.Or(r.Alert, r.Record) }

// readRules returns the rules of a set, as they are rendered for a site.
func readRules(set string, site promql.Site) ([]rule, error) {
	text, err := rules.Render(set, rules.Options{Site: site})
	if err != nil {
		return nil, err
	}
	var file struct{ Groups []struct{ Rules []rule } }
	if err := yaml.Unmarshal(text, &file); err != nil {
		return nil, fmt.Errorf("rules %s: %w", set, err)
	}

	var all []rule
	for _, group := range file.Groups {
		all = append(all, group.Rules...)
	}
	return all, nil
}
