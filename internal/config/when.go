package config

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// These are the metrics that a policy condition can compare with a limit.
const (
	metricDatabase    = "database"    // size of the largest database, as a fraction of its quota
	metricInUse       = "in_use"      // fraction of the quota used by keys and their history
	metricReclaimable = "reclaimable" // fraction of the quota that a defragmentation would free
	metricFsync       = "wal_fsync"   // 99th percentile WAL fsync duration of the leader
)

// Figures lists the names of the metrics that a policy condition can use.
var Figures = []string{metricDatabase, metricInUse, metricReclaimable, metricFsync}

// maxFsyncBucket is the highest finite bucket bound of etcd's WAL fsync histogram, in seconds.
const maxFsyncBucket = 8.192

// When is the condition of a policy. It is met when every comparison in All has been true for the duration For.
type When struct {
	All []Comparison
	For time.Duration
}

// Comparison compares a metric with a limit, which is a fraction of the quota or a number of seconds.
type Comparison struct {
	Figure string
	Below  bool // true for <, false for >
	Limit  float64
}

// String formats the comparison as in the configuration.
func (c Comparison) String() string {
	sign := " > "
	if c.Below {
		sign = " < "
	}
	return c.Figure + sign + strconv.FormatFloat(c.Limit, 'g', -1, 64)
}

// IsQuotaFraction reports whether the metric is a fraction of the quota rather than a duration.
func (c Comparison) IsQuotaFraction() bool { return c.Figure != metricFsync }

var (
	errInvalidCondition = errors.New("is not a condition such as reclaimable > 30% and database > 50% for 30m")

	// operatorPattern matches comparison and logical operators. It includes unsupported ones, so that the error message
	// can name them.
	operatorPattern = lazyregexp.New(`[<>=!≥≤]+|[&|]+`)
	// limitPattern splits a limit into its number and its unit.
	limitPattern = lazyregexp.New(`^([-+]?[0-9.,]+)(.*)$`)
	// byteUnit matches common spellings of size units, such as MB or GiB.
	byteUnit = lazyregexp.New(`(?i)^([kmgt]i?b|[kmgt]i|(?-i:[KMGT])|b|bytes?)$`)
)

// ParseWhen parses a policy condition. Omitted parts are left at their zero value. An error message is a
// phrase such as "is not ...", which the caller appends to the quoted condition.
func ParseWhen(s string) (When, error) {
	words := strings.Fields(operatorPattern.ReplaceAllString(s, " $0 "))
	if err := checkConjunctions(words); err != nil {
		return When{}, err
	}

	var w When
	var err error
	if i := slices.Index(words, "for"); i >= 0 {
		w.For, err = parseFor(words[i+1:])
		if err != nil {
			return When{}, err
		}
		words = words[:i]
	}

	if len(words) == 0 {
		return w, nil
	}

	for part := range strings.SplitSeq(strings.Join(words, " "), " and ") {
		c, err := parseComparison(strings.Fields(part))
		if err != nil {
			return When{}, err
		}
		w.All = append(w.All, c)
	}

	if err := w.checkSatisfiable(); err != nil {
		return When{}, err
	}
	return w, nil
}

// checkConjunctions rejects logical operators from other languages, such as "or", "&&" and "AND".
func checkConjunctions(words []string) error {
	for _, word := range words {
		switch lower := strings.ToLower(word); {
		case lower == "or", strings.HasPrefix(word, "|"):
			return fmt.Errorf("uses %s, but comparisons can only be joined with \"and\": keep only the comparison that matters most", Quote(word))
		case strings.HasPrefix(word, "&"):
			return fmt.Errorf("uses %s: write \"and\" instead", Quote(word))
		case word != lower && (lower == "and" || lower == "for"):
			return fmt.Errorf("uses %s: write %q in lower case", Quote(word), lower)
		}
	}
	return nil
}

// parseFor parses the words after "for".
func parseFor(words []string) (time.Duration, error) {
	if slices.Contains(words, "and") || slices.Contains(words, "for") {
		return 0, errors.New("has text after the duration: use \"for\" only once, after the last comparison")
	}

	text := strings.Join(words, "")
	if _, err := strconv.ParseUint(text, 10, 16); err == nil {
		return 0, fmt.Errorf("has a duration without a unit: write %sm for minutes", text)
	}
	d, err := ParseDuration(text)
	if err != nil || !isSingleQuantity(words) {
		return 0, errors.New("needs a duration after \"for\", such as 30m, 1h30m or 2d")
	}
	if err := durationWithin(time.Minute, 7*day)(d); err != nil {
		return 0, fmt.Errorf("has a duration that %w", err)
	}
	return d, nil
}

// isSingleQuantity reports whether words is a single word, or a number followed by its unit. Only then is it
// safe to join the words: "1 5m" must not become 15m.
func isSingleQuantity(words []string) bool {
	return len(words) == 1 || len(words) == 2 && !strings.ContainsAny(words[1], "0123456789")
}

func parseComparison(words []string) (Comparison, error) {
	if len(words) < 3 || !operatorPattern.MatchString(words[1]) {
		return Comparison{}, errInvalidCondition
	}

	figure, sign, limit := words[0], words[1], words[2:]
	if err := oneOf(Figures...)(figure); err != nil {
		return Comparison{}, fmt.Errorf("compares %s, which %w", Quote(figure), err)
	}
	if sign != ">" && sign != "<" {
		return Comparison{}, fmt.Errorf("uses the unsupported operator %s: write %s", Quote(sign), suggestOperator(sign))
	}
	if slices.ContainsFunc(limit, operatorPattern.MatchString) {
		return Comparison{}, errors.New("has two comparisons in a row: join them with \"and\"")
	}
	if !isSingleQuantity(limit) || slices.Contains(limit, "and") {
		return Comparison{}, errInvalidCondition
	}

	c := Comparison{Figure: figure, Below: sign == "<"}
	var err error
	if c.IsQuotaFraction() {
		c.Limit, err = parseFraction(strings.Join(limit, ""))
	} else {
		c.Limit, err = parseFsync(strings.Join(limit, ""), c.Below)
	}
	if err != nil {
		return Comparison{}, fmt.Errorf("has a limit for %s that %w", figure, err)
	}
	return c, nil
}

// suggestOperator returns the supported operator to suggest in place of an unsupported one.
func suggestOperator(sign string) string {
	above, below := strings.ContainsAny(sign, ">≥"), strings.ContainsAny(sign, "<≤")
	switch {
	case above && !below:
		return ">"
	case below && !above:
		return "<"
	}
	return "> or <"
}

// parseFraction parses a fraction of the quota, such as 30% or 0.3.
func parseFraction(s string) (float64, error) {
	const want = "write a fraction of the quota, such as 30% or 0.3"

	digits, percent := strings.CutSuffix(s, "%")
	exact := digits
	if percent {
		exact += "e-2" // A division would turn 33.3% into 0.33299999999999996.
	}
	n, err := strconv.ParseFloat(exact, 64)

	switch {
	case err != nil || math.IsNaN(n):
		return 0, fmt.Errorf("%s: %s", describeInvalidLimit(s), want)
	case n <= 0:
		return 0, errors.New("is not above 0: " + want)
	case n >= 1 && n < 100 && !percent:
		return 0, fmt.Errorf("is not below 1: write %s%% if you mean percent", formatValue(n))
	case n >= 1:
		return 0, errors.New("is not below 100%: " + want)
	}
	return n, nil
}

// parseFsync parses the duration of an fsync, in seconds. A number without a unit means seconds.
func parseFsync(s string, below bool) (float64, error) {
	const want = "write a duration such as 100ms"

	parsed, err := parseSeconds(s)
	if err != nil {
		return 0, fmt.Errorf("%s: %s", describeInvalidLimit(s), want)
	}
	_, notBare := strconv.ParseFloat(s, 64)

	switch n := toFloat(parsed); {
	case checkPositive(n) != nil:
		return 0, errors.New("is not a positive number: " + want)
	case n >= maxFsyncBucket && !below && notBare == nil:
		return 0, fmt.Errorf("has no unit and would be read as seconds: write %sms if you mean milliseconds", formatValue(n))
	case n >= maxFsyncBucket && !below:
		return 0, fmt.Errorf("can never be exceeded, because etcd only measures up to %gs: %s", maxFsyncBucket, want)
	default:
		return n, nil
	}
}

// describeInvalidLimit describes what is wrong with a limit that could not be parsed, such as "is a size" or "is not
// a number".
func describeInvalidLimit(s string) string {
	parts := limitPattern.FindStringSubmatch(s)
	_, notDuration := ParseDuration(s)

	switch {
	case parts == nil:
		return "is not a number"
	case strings.Contains(parts[1], ","):
		return "has a comma instead of a decimal point"
	case parts[2] == "%" && strings.Count(parts[1], ".") < 2:
		return "is a percentage"
	case byteUnit.MatchString(parts[2]):
		return "is a size"
	case notDuration == nil:
		return "is a duration"
	}
	return "cannot be parsed"
}

// bounds returns the exclusive lower and upper bounds that the condition places on a metric.
func (w When) bounds(figure string) (above, below float64) {
	below = math.Inf(1)
	for _, c := range w.All {
		switch {
		case c.Figure != figure:
		case c.Below:
			below = min(below, c.Limit)
		default:
			above = max(above, c.Limit)
		}
	}
	return above, below
}

// checkSatisfiable returns an error if the comparisons can never all be true at once.
func (w When) checkSatisfiable() error {
	for _, figure := range Figures {
		if above, below := w.bounds(figure); above >= below {
			return fmt.Errorf("can never be true: %s cannot be both above %g and below %g; "+
				"swap the operators, or remove one comparison", figure, above, below)
		}
	}

	const parts = "database is the sum of in_use and reclaimable"
	low, high := w.bounds(metricDatabase)
	sum := 0.0
	for _, part := range []string{metricInUse, metricReclaimable} {
		above, below := w.bounds(part)
		if above >= high {
			return fmt.Errorf("can never be true: %s, so the database limit must be above the %s limit", parts, part)
		}
		sum += below
	}
	if sum <= low {
		return fmt.Errorf("can never be true: %s, so the database limit must be below the sum of their limits", parts)
	}
	return nil
}
