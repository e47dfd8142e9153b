package ruletest

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/promql/parser"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/promise"
)

var (
	labelOf  = regexp.MustCompile(`[{,]([a-z_]+)="`)
	template = regexp.MustCompile(`define "([^"]+)"`)
)

// TestPromise: alerts of released versions keep their labels, which routes and
// silences name, and recording rules their meaning.
func TestPromise(t *testing.T) {
	offer := promise.Offer{}
	_, firing := seen(t)
	for _, r := range slices.Concat(rulesOf(t, exporterRules), rulesOf(t, nativeRules)) {
		if r.Record != "" {
			name := r.Record
			for _, label := range slices.Sorted(maps.Keys(r.Labels)) {
				name += fmt.Sprintf(" %s=%q", label, r.Labels[label])
			}
			offer.Add("record "+name, parseExpr(t, r).String()) // On one line, a comment would swallow the rest.
			continue
		}
		alert := "alert " + r.Alert + " " + r.Labels["severity"]
		for label, value := range r.Labels {
			offer.Add(alert+" "+label+"="+value, "")
		}
		for _, labels := range firing[r.Alert] { // those that the expression returns
			if !carries(labels, r) {
				continue
			}
			for _, m := range labelOf.FindAllStringSubmatch(labels, -1) {
				if r.Labels[m[1]] == "" && m[1] != "alertname" && m[1] != "alertstate" {
					offer.Add(alert+" "+m[1], "")
				}
			}
		}
	}
	files, err := filepath.Glob("templates/*")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		for _, m := range template.FindAllStringSubmatch(read(t, file), -1) {
			offer.Add("template "+m[1], "")
		}
	}
	promise.CheckFunc(t, "rules", offer, func(p promise.Promise) string {
		meaning, ok := offer[p.Name]
		switch {
		case !ok:
			return "is gone"
		case strings.HasPrefix(p.Name, "record ") && !sameSyntaxTree(t, meaning, p.Meaning):
			return fmt.Sprintf("is now %q, and was %q", meaning, p.Meaning)
		}
		return ""
	})
}

func TestPromQLComparisonIgnoresOnlyFormatting(t *testing.T) {
	const original = "sum(a or b unless c > 1)"
	for query, want := range map[string]bool{
		"sum(\n# A comment.\n(a) or (b unless (c > 1)))": true,
		"sum((a or b) unless c > 1)":                     false,
		"sum(a or (b unless c) > 1)":                     false,
		"sum(a or b unless c > 2)":                       false,
	} {
		if got := sameSyntaxTree(t, original, query); got != want {
			t.Errorf("sameSyntaxTree(%q, %q) = %v, want %v", original, query, got, want)
		}
	}
}

// sameSyntaxTree reports whether two queries differ only in layout, comments and redundant parentheses.
func sameSyntaxTree(t *testing.T, a, b string) bool {
	t.Helper()
	canonical := func(query string) string {
		expr, err := parser.NewParser(parser.Options{}).ParseExpr(query)
		etcdtest.OK(t, err)
		return parenthesised(expr).String()
	}
	return canonical(a) == canonical(b)
}

// parenthesised puts one pair of parentheses around every operation, and removes all others.
func parenthesised(expr parser.Expr) parser.Expr {
	switch e := expr.(type) {
	case *parser.ParenExpr:
		return parenthesised(e.Expr)
	case *parser.BinaryExpr:
		e.LHS, e.RHS = parenthesised(e.LHS), parenthesised(e.RHS)
		return &parser.ParenExpr{Expr: e}
	case *parser.UnaryExpr:
		e.Expr = parenthesised(e.Expr)
		return &parser.ParenExpr{Expr: e}
	case *parser.AggregateExpr:
		e.Expr, e.Param = parenthesised(e.Expr), parenthesised(e.Param)
	case *parser.SubqueryExpr:
		e.Expr = parenthesised(e.Expr)
	case *parser.Call:
		for i, arg := range e.Args {
			e.Args[i] = parenthesised(arg)
		}
	}
	return expr
}
