package benchmark

import (
	"encoding/json"
	"io"
	"math"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// ComparisonSchema identifies the JSON format of comparisons. Its number grows with every incompatible change.
const ComparisonSchema = "etcd-monitor.benchmark-comparison/1"

// ComparisonJSON is a comparison as programs read it.
type ComparisonJSON struct {
	Schema      string       `json:"schema"`
	Verdict     string       `json:"verdict"`
	Allowed     float64      `json:"allowed"`
	Baseline    []string     `json:"baseline"`
	Figures     []figureJSON `json:"figures"`
	Differences []string     `json:"differences"`
	Warnings    []string     `json:"warnings"`
}

type figureJSON struct {
	Name    string   `json:"name"`
	Verdict *string  `json:"verdict"`
	Before  *float64 `json:"before"`
	After   *float64 `json:"after"`
	Change  *float64 `json:"change"`
	Low     *float64 `json:"low"`
	High    *float64 `json:"high"`
}

// WriteJSON prints a comparison as JSON.
func (c Comparison) WriteJSON(to io.Writer) error {
	warnings := append([]string{}, c.warnings...)
	if c.busierHost != "" {
		warnings = append(warnings, c.busierHost)
	}

	e := json.NewEncoder(to)
	e.SetIndent("", "  ")
	return e.Encode(ComparisonJSON{
		Schema: ComparisonSchema, Verdict: verdictName(c.Regressed(), c.Inconclusive()), Allowed: c.allowed,
		Baseline: c.baseline, Figures: lists.Map(c.Figures, FigureChange.toJSON),
		Differences: append(append([]string{}, c.Difference...), c.environment...),
		Warnings:    warnings,
	})
}

func (f FigureChange) toJSON() figureJSON {
	out := figureJSON{
		Name: f.Name, Before: finiteOrNil(f.Before), After: finiteOrNil(f.After),
		Change: finiteOrNil(f.Change), Low: finiteOrNil(f.Low), High: finiteOrNil(f.High),
	}
	if f.judged || f.Worse || f.undecided {
		out.Verdict = new(verdictName(f.Worse, f.undecided))
	}
	return out
}

func verdictName(worse, undecided bool) string {
	switch {
	case worse:
		return "worse"
	case undecided:
		return "inconclusive"
	}
	return "not_worse"
}

func finiteOrNil(v float64) *float64 {
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return nil
	}
	return &v
}
