package promql

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"text/template/parse"
)

// TemplateForm converts an annotation or Alertmanager template, including its embedded queries, to a form for
// [Site.Fill].
func TemplateForm(text string) (string, error) {
	f, err := readTemplate(text)
	if err != nil {
		return "", err
	}
	return strings.TrimPrefix(f.apply(f.text), templateVariables), nil
}

// TemplateQueries returns the queries that an annotation runs.
func TemplateQueries(text string) ([]string, error) {
	f, err := readTemplate(text)
	if err != nil {
		return nil, err
	}
	return f.queries, nil
}

type templateForm struct {
	edits

	text    string
	queries []string
	err     error
}

func readTemplate(text string) (*templateForm, error) {
	f := &templateForm{text: templateVariables + text}
	top, trees := parse.New("template"), map[string]*parse.Tree{}
	top.Mode = parse.SkipFuncCheck
	if _, err := top.Parse(f.text, "", "", trees); err != nil {
		return nil, err
	}

	for _, tree := range trees {
		f.visit(tree.Root)
	}
	return f, f.err
}

func (f *templateForm) visit(nodes ...parse.Node) {
	for _, node := range nodes {
		switch node := node.(type) {
		case *parse.ListNode:
			if node != nil {
				f.visit(node.Nodes...)
			}
		case *parse.ActionNode:
			f.visit(node.Pipe)
		case *parse.TemplateNode:
			f.visit(node.Pipe)
		case *parse.IfNode:
			f.visit(node.Pipe, node.List, node.ElseList)
		case *parse.RangeNode:
			f.visit(node.Pipe, node.List, node.ElseList)
		case *parse.WithNode:
			f.visit(node.Pipe, node.List, node.ElseList)
		case *parse.PipeNode:
			f.visitPipe(node)
		case *parse.ChainNode:
			f.visit(node.Node)
			f.visitField(node, node.Field)
		case *parse.FieldNode:
			f.visitField(node, node.Ident)
		case *parse.VariableNode:
			f.visitField(node, node.Ident)
		case *parse.StringNode:
			if node.Text == Cluster {
				f.replace(int(node.Pos)+1, Cluster, ClusterSlot)
			}
		}
	}
}

func (f *templateForm) visitField(node parse.Node, names []string) {
	if names[len(names)-1] == Cluster {
		f.replace(f.clusterOffset(node), Cluster, ClusterSlot)
	}
}

// clusterOffset returns the offset of "cluster" in a field chain such as .Labels.cluster. The parser only reports
// the position of one of the dots.
func (f *templateForm) clusterOffset(node parse.Node) int {
	at := int(node.Position())
	return at + strings.Index(f.text[at:], "."+Cluster) + 1
}

func (f *templateForm) visitPipe(pipe *parse.PipeNode) {
	if pipe == nil {
		return
	}
	for i, command := range pipe.Cmds {
		f.visit(command.Args...)
		if command.Args[0].String() != "query" {
			continue
		}

		source := command
		if i > 0 {
			source = pipe.Cmds[i-1]
		}
		if err := f.rewriteQuery(source); err != nil {
			f.err = errors.Join(f.err, fmt.Errorf("%s: %w", pipe, err))
		}
	}
}

// rewriteQuery inserts slots into the query string that command contains. Wherever a printf query matches on the
// alert's cluster, matchers and arguments for the kept labels are added too.
func (f *templateForm) rewriteQuery(command *parse.CommandNode) error {
	var text *parse.StringNode
	if len(command.Args) > 1 && slices.Contains([]string{"query", "printf"}, command.Args[0].String()) {
		text, _ = command.Args[1].(*parse.StringNode)
	}
	if text == nil {
		return errors.New("the query must be a string literal or the direct result of printf")
	}
	f.queries = append(f.queries, text.Text)

	const pin = ",LABEL=%q"
	form, err := QueryForm(text.Text, Options{KeepMatcher: pin})
	if err != nil {
		return err
	}
	if text.Quoted[0] == '`' {
		f.replace(int(text.Pos)+1, text.Text, form)
	} else {
		f.replace(int(text.Pos), text.Quoted, strconv.Quote(form))
	}

	// Each %q consumes one printf argument, so the number of %q verbs before a slot gives the position at
	// which to insert the slot's arguments.
	values, before := command.Args[2:], strings.Split(form, KeepSlot(pin))
	verbs := 0
	for _, part := range before[:len(before)-1] {
		verbs += strings.Count(part, "%q")
		if !strings.HasSuffix(part, "%q") || verbs > len(values) || values[verbs-1].String() != "$labels."+Cluster {
			return errors.New("a matcher on the cluster label must take its value from $labels.cluster")
		}
		f.insert(f.clusterOffset(values[verbs-1])+len(Cluster), KeepSlot(" $labels.LABEL"))
	}
	return nil
}
