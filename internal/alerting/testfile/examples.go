package testfile

import (
	_ "embed"
	"fmt"
	"slices"

	"go.yaml.in/yaml/v4"
)

var (
	//go:embed written.yml
	written []byte
	//go:embed extracted.yml
	extracted []byte
)

// Example is a fault of one cluster that fires an alert, and lasts for as long as a test needs it.
type Example struct {
	// Alert, Severity and Kind identify the bundled rule.
	Alert, Severity, Kind string
	// Always is true if every cluster gets the example, even if custom_rules does not change the alert.
	Always bool `yaml:",omitempty"`
	// Fault and Healthy say in a few words what the values and the quiet values show.
	Fault, Healthy string `yaml:",omitempty"`
	// Interval is the time between two values, in seconds.
	Interval int
	// Pending is the minute in which the alert's `for` starts.
	Pending int
	// Unnamed is true if the alert has no cluster, and Unkept if it has no kept labels.
	Unnamed, Unkept bool `yaml:",omitempty"`
	// Limits has the limits that the alert reads, with the values for which the series are written.
	Limits map[string]float64 `yaml:",omitempty,flow"`
	Inputs []Input
}

// Input is a series in promtool's notation. Values that end in "x" are repeated until the test ends. The value of
// the label cluster is a placeholder.
type Input struct {
	Series, Values string
	// Quiet replaces Values in the case that stays quiet. If no input has it, that case is the minute before the alert is due.
	Quiet string `yaml:",omitempty"`
}

// Written returns the examples that are not extracted from rules/tests.
func Written() ([]Example, error) { return parseExamples(written) }

// Examples returns an example for each alert that custom_rules can change.
func Examples() ([]Example, error) { return parseExamples(slices.Concat(written, extracted)) }

func parseExamples(text []byte) (all []Example, _ error) {
	if err := yaml.Unmarshal(text, &all); err != nil {
		return nil, fmt.Errorf("the bundled examples: %w", err)
	}
	return all, nil
}
