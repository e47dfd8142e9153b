package promql

import (
	"errors"
	"slices"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/relabel"
)

// Relabelling is a list of Prometheus relabelling rules, such as alert_relabel_configs, as a server reports them.
type Relabelling struct{ steps []*relabel.Config }

// UnmarshalYAML decodes and validates the rules.
func (r *Relabelling) UnmarshalYAML(unmarshal func(any) error) error {
	if err := unmarshal(&r.steps); err != nil {
		return err
	}
	for _, step := range r.steps {
		if step == nil {
			return errors.New("empty relabelling rule")
		}
		if err := step.Validate(model.UTF8Validation); err != nil {
			return err
		}
	}

	var written []map[string]any
	if err := unmarshal(&written); err != nil {
		return err
	}
	for i, keys := range written {
		restoreEmptyStrings(r.steps[i], keys)
	}
	return nil
}

// restoreEmptyStrings undoes the defaults that decoding has put in place of empty strings. A server spells out
// its defaults, including the action. Older versions omit an empty separator or replacement, and write an empty
// regex as null.
func restoreEmptyStrings(step *relabel.Config, keys map[string]any) {
	if regex, present := keys["regex"]; present && regex == nil {
		step.Regex = relabel.MustNewRegexp("")
	}

	defaultsSpelledOut := keys["action"] != nil
	if defaultsSpelledOut && keys["separator"] == nil {
		step.Separator = ""
	}
	if defaultsSpelledOut && keys["replacement"] == nil {
		step.Replacement = ""
	}
}

// Apply returns the changed labels, and false if the alert or series is dropped.
func (r *Relabelling) Apply(to map[string]string) (map[string]string, bool) {
	builder := labels.NewBuilder(labels.FromMap(to))
	kept := relabel.ProcessBuilder(builder, r.steps...)
	return builder.Labels().Map(), kept
}

// Reads reports whether the value of a label can affect other labels, or whether the alert or series is kept.
func (r *Relabelling) Reads(label string) bool {
	return slices.ContainsFunc(r.steps, func(step *relabel.Config) bool {
		copied := step.Action == relabel.LabelMap && step.Regex.MatchString(label)
		return copied || step.TargetLabel == label || slices.Contains(step.SourceLabels, model.LabelName(label))
	})
}
