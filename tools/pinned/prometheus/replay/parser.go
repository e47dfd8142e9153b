package main

import (
	"slices"

	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/rules"
)

// With few series, a fifth of an evaluation is spent on printing each rule and parsing it again. The two
// parsers here do that once.

// printOnce is the parser of the rule manager, which only prints what it has parsed.
type printOnce struct{ parser.Parser }

type printed struct {
	parser.Expr
	text string
}

func (p printed) String() string { return p.text }

func (p printOnce) ParseExpr(text string) (parser.Expr, error) {
	expr, err := p.Parser.ParseExpr(text)
	return printed{Expr: expr, text: text}, err
}

// inOrder replaces the search for rules that could run concurrently, which would look into expressions.
type inOrder struct{}

func (inOrder) AnalyseRules([]rules.Rule) {}

// parseOnce is the parser of the engine, which changes the tree and so gets a copy.
type parseOnce struct {
	parser.Parser
	trees map[string]parser.Expr
}

func (p parseOnce) ParseExpr(text string) (parser.Expr, error) {
	if p.trees[text] == nil {
		expr, err := p.Parser.ParseExpr(text)
		if err != nil {
			return nil, err
		}
		p.trees[text] = expr
	}
	return copyTree(p.trees[text]), nil
}

func copyTree(expr parser.Expr) parser.Expr {
	switch e := expr.(type) {
	case *parser.AggregateExpr:
		c := *e
		c.Expr, c.Param = copyTree(e.Expr), copyTree(e.Param)
		return &c
	case *parser.BinaryExpr:
		c := *e
		c.LHS, c.RHS = copyTree(e.LHS), copyTree(e.RHS)
		return &c
	case *parser.Call:
		c := *e
		c.Args = slices.Clone(e.Args)
		for i, arg := range e.Args {
			c.Args[i] = copyTree(arg)
		}
		return &c
	case *parser.MatrixSelector:
		c := *e
		c.VectorSelector = copyTree(e.VectorSelector)
		return &c
	case *parser.SubqueryExpr:
		c := *e
		c.Expr = copyTree(e.Expr)
		return &c
	case *parser.ParenExpr:
		c := *e
		c.Expr = copyTree(e.Expr)
		return &c
	case *parser.UnaryExpr:
		c := *e
		c.Expr = copyTree(e.Expr)
		return &c
	case *parser.VectorSelector:
		c := *e
		return &c
	}
	return expr // The engine changes no literal.
}
