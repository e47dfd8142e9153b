package filecheck

import (
	"context"
	"errors"
	"text/template"
	"text/template/parse"
)

// trial finds templates that expand without end. Package template has no limits and cannot be
// interrupted, so a trial runs copies that report each value, iteration and call to a budget.
// Their other errors would quote what was inserted, and are left to a run of the original.
type trial struct {
	base   *template.Template // has the functions, and the templates that can be called
	budget *budget
}

// The names of the functions that are inserted into templates.
const (
	countFunction = "_count"
	enterFunction = "_enter"
	leaveFunction = "_leave"
)

// newTrial returns a trial of texts that use the functions and call the templates, which stay as
// they are. Its runs fail when ctx ends.
func newTrial(ctx context.Context, functions template.FuncMap, callable []*template.Template) (*trial, error) {
	b := &budget{interrupted: ctx.Err}
	base := template.New("").Option("missingkey=zero").Funcs(functions).Funcs(b.functions())
	for _, t := range callable {
		tree := t.Copy()
		instrumentList(tree.Root)
		if _, err := base.AddParseTree(t.Name(), tree); err != nil {
			return nil, err
		}
	}
	return &trial{base: base, budget: b}, nil
}

// run returns an error if the text exceeds a limit with that data, or if that remains unknown.
func (t *trial) run(text string, data any) error {
	all, err := t.base.Clone()
	if err != nil {
		return err
	}
	*t.budget = budget{interrupted: t.budget.interrupted}

	own, err := all.New("").Parse(text)
	if err == nil {
		t.instrumentNew(own.Templates())
		err = own.Execute(t.budget, data)
	}
	if exceeded, ok := errors.AsType[limitError](err); ok {
		return exceeded
	}
	return t.budget.interrupted()
}

// instrumentNew instruments the templates that a text has added or replaced.
func (t *trial) instrumentNew(all []*template.Template) {
	for _, one := range all {
		if known := t.base.Lookup(one.Name()); known == nil || known.Tree != one.Tree {
			instrumentList(one.Root)
		}
	}
}

// instrumentList inserts the calls of the budget. The list may be nil.
func instrumentList(list *parse.ListNode) {
	if list == nil {
		return
	}

	// The budget counts each write as a step, so this ends loops that do nothing.
	nodes := []parse.Node{&parse.TextNode{NodeType: parse.NodeText}}
	for _, node := range list.Nodes {
		nests := false
		switch n := node.(type) {
		case *parse.ActionNode:
			instrumentPipe(n.Pipe)
		case *parse.IfNode:
			instrumentBranch(&n.BranchNode)
		case *parse.WithNode:
			instrumentBranch(&n.BranchNode)
		case *parse.RangeNode:
			instrumentBranch(&n.BranchNode)
			nests = true
		case *parse.TemplateNode:
			instrumentPipe(n.Pipe)
			nests = true
		}

		if nests {
			nodes = append(nodes, actionOf(enterFunction), node, actionOf(leaveFunction))
		} else {
			nodes = append(nodes, node)
		}
	}
	list.Nodes = nodes
}

func instrumentBranch(n *parse.BranchNode) {
	instrumentPipe(n.Pipe)
	instrumentList(n.List)
	instrumentList(n.ElseList)
}

// instrumentPipe turns "f $x | g" into "f ($x | _count) | _count | g | _count". The pipe may be nil.
func instrumentPipe(pipe *parse.PipeNode) {
	if pipe == nil {
		return
	}

	count := commandOf(parse.NewIdentifier(countFunction))
	var commands []*parse.CommandNode
	for _, command := range pipe.Cmds {
		for i, arg := range command.Args {
			if chain, ok := arg.(*parse.ChainNode); ok {
				chain.Node = chain.Node.Copy() // The copy of a tree shares this node with the original.
				arg = chain.Node
			}
			switch arg := arg.(type) {
			case *parse.PipeNode:
				instrumentPipe(arg)
			case *parse.VariableNode, *parse.DotNode, *parse.FieldNode:
				if i > 0 { // The first word may be a method, which needs the arguments after it.
					command.Args[i] = pipeOf(commandOf(command.Args[i]), count)
				}
			}
		}
		commands = append(commands, command, count)
	}
	pipe.Cmds = commands
}

func commandOf(word parse.Node) *parse.CommandNode {
	return &parse.CommandNode{NodeType: parse.NodeCommand, Args: []parse.Node{word}}
}

func pipeOf(commands ...*parse.CommandNode) *parse.PipeNode {
	return &parse.PipeNode{NodeType: parse.NodePipe, Cmds: commands}
}

func actionOf(function string) *parse.ActionNode {
	return &parse.ActionNode{NodeType: parse.NodeAction, Pipe: pipeOf(commandOf(parse.NewIdentifier(function)))}
}
