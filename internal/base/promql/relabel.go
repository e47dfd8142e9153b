package promql

import (
	"errors"
	"slices"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/relabel"
)

// Relabelling is a list of Prometheus relabelling rules, such as alert_relabel_configs.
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
	return nil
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
