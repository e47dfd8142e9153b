package promql

import (
	"strings"
	"testing"
)

func mustParse(t *testing.T, query string) Query {
	t.Helper()
	q, err := Parse(query)
	if err != nil {
		t.Fatal(err)
	}
	return q
}

func TestAvailabilityListsMissingSeries(t *testing.T) {
	t.Parallel()
	onlyA := func(s Selector) Availability {
		if s.Name == "a" || s.Name == "never" {
			return Availability{Empty: s.Name == "never"}
		}
		return Availability{Empty: true, Missing: []string{s.Name}}
	}
	for query, want := range map[string]string{
		"a or x": "", "x or a": "", "x or y": "x y", "a and x": "x", "x / y > a": "x y", "a unless x": "", "x unless y": "x",
		"absent(x)": "", "a and absent_over_time(x[5m])": "", "vector(1)": "", "a > scalar(x)": "x",
		"sum(max_over_time((-rate(x[5m]))[1h:]))": "x", "(a or x) * (y or y)": "y", "x or never and y": "x", "x or a and never": "x",
	} {
		if got := mustParse(t, query).Availability(onlyA); strings.Join(got.Missing, " ") != want || got.Empty != (want != "") {
			t.Errorf("%s: %+v, want %q", query, got, want)
		}
	}
}

func TestQueryKeepsLabel(t *testing.T) {
	t.Parallel()
	for query, want := range map[string]bool{
		"rate(a[5m]) > 1": true, "1 < a": true, "sum(a)": false, "sum by (l) (a)": true, "sum without (l) (a)": false,
		"topk(1, a)": true, "x or a": true, "x and a": false, "a unless on (k) x": true, "absent(a)": false,
		"a / on (k) x": false, "a / on (l) x": true, "a / ignoring (l) x": false, "x * scalar(a)": false,
		"a * on (k) group_left x": true, "a * on (k) group_right x": false, "x * on (k) group_left (l) a": true,
	} {
		if got := mustParse(t, query).KeepsLabel("l", func(s Selector) bool { return s.Name == "a" }); got != want {
			t.Errorf("%s: %t", query, got)
		}
	}
}

func TestNormalize(t *testing.T) {
	t.Parallel()
	ours, _ := Normalize(`sum by (k, l) (rate(a{k="1",l="2"}[1h])) > 1000`)
	for query, want := range map[string]struct{ exact, shape bool }{
		"sum(rate(a{l='2', k='1'}[60m]))\nby (l, k) > 1e3": {exact: true, shape: true},
		`sum by (m) (rate(a{job="etcd"}[1h])) > 5`:         {shape: true},
		`sum by (k, l) (rate(a{k="1",l="2"}[2h])) > 1000`:  {},
		`sum by (k, l) (rate(b{k="1",l="2"}[1h])) > 1000`:  {},
	} {
		got, err := Normalize(query)
		if err != nil || (got.Exact == ours.Exact) != want.exact || (got.Shape == ours.Shape) != want.shape {
			t.Errorf("%s: %+v, %v", query, got, err)
		}
	}
}

func TestNormalizeIgnoresOnlyTheGroupingOfPlainOr(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		one, other string
		same       bool
	}{
		{one: "((a or b) or (c or d))\nor (e or f)", other: "a or b or c or d or e or f", same: true},
		{one: "a or (b or on (k) c)", other: "a or b or on (k) c"},
		{one: "a or on (k) (b or c)", other: "a or on (k) b or c"},
		{one: "a unless (b or c)", other: "a unless b or c"},
	} {
		one, err := Normalize(c.one)
		other, _ := Normalize(c.other)
		if err != nil || (one == other) != c.same {
			t.Errorf("%s and %s: %v", one.Exact, other.Exact, err)
		}
	}
}
