package benchmark

import (
	"bufio"
	"fmt"
	"io"
	"math"
	"strings"
)

// WriteText prints a comparison as text.
func (c Comparison) WriteText(w io.Writer) error {
	t := textWriter{bufio.NewWriter(w)}
	for _, d := range c.Difference {
		t.line("different %s", d)
	}
	for _, e := range c.environment {
		t.line("%s", e)
	}
	for _, warning := range c.warnings {
		t.line("warning: %s", strings.ReplaceAll(warning, "\n", "\n  "))
	}

	var rows [][]string
	for _, f := range c.Figures {
		before, after := f.format(f.Before), f.format(f.After)
		if f.Worse && before == after {
			before, after = formatDistinct(f.Name, f.Before, f.After)
		}
		rows = append(rows, []string{f.Name, before, after, formatChange(f.Change), f.interval(), f.verdict()})
	}
	if c.inTurn {
		t.line("baseline: %d runs, each paired with a new one; a change is the median of the pairs' changes", len(c.baseline))
	} else {
		t.line("baseline: %s", strings.Join(c.baseline, ", "))
	}
	t.line("allowed regression: %s %%", formatSetting(100*c.allowed))
	t.table("figure\tbefore\tafter\tchange\trange with noise\t", rows)

	t.line("")
	t.line("result: %s", c.result())
	return t.Flush()
}

func (c Comparison) result() string {
	switch {
	case c.aborted:
		return "WORSE: the new run was aborted"
	case c.Regressed():
		return "WORSE"
	case c.busierHost != "":
		return "too noisy to tell: " + c.busierHost
	case c.unreliable:
		return "too noisy to tell: a run is incomplete or had many errors; repeat it"
	case c.Inconclusive() && c.inTurn:
		return c.describeUndecided() + ": measure more pairs, or use a quieter host"
	case c.Inconclusive():
		return c.describeUndecided() + ": repeat the runs with a longer --duration, on an idle host"
	}
	return "not worse"
}

// describeUndecided keeps an undecided figure from casting doubt on those that clearly improved.
func (c Comparison) describeUndecided() string {
	var improved, undecided []string
	for _, f := range c.Figures {
		switch {
		case f.undecided:
			undecided = append(undecided, f.Name)
		case f.improved():
			improved = append(improved, f.Name)
		}
	}

	if len(improved) == 0 {
		return "too noisy to tell"
	}
	return strings.Join(improved, " and ") + " improved, but too noisy to tell for " + strings.Join(undecided, " and ")
}

func (f FigureChange) format(value float64) string {
	if math.IsNaN(value) {
		return "unknown"
	}
	return formatValue(f.Name, value)
}

func formatChange(fraction float64) string {
	if math.IsNaN(fraction) {
		return "-"
	}
	return fmt.Sprintf("%+.1f %%", 100*fraction)
}

func (f FigureChange) interval() string {
	if math.IsNaN(f.Low) {
		return "-"
	}
	return formatChange(f.Low) + " to " + formatChange(f.High)
}

func (f FigureChange) verdict() string {
	// A pause can make the first run's overall percentile the higher one, although its seconds were faster.
	betterOverall := f.Change < 0 && f.Low > 0

	switch {
	case f.Worse && betterOverall:
		return "WORSE second by second"
	case f.Worse:
		return "WORSE"
	case f.undecided:
		return "undecided"
	case f.improved():
		return "better"
	}
	return ""
}
