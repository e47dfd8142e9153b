package filecheck

import (
	"context"
	"errors"
	"text/template"
	"text/template/parse"
)

// sandbox detects templates that run or expand without limit. text/template has no limits and cannot be
// interrupted, so the sandbox runs instrumented copies that charge each value, iteration and call to a
// budget. Ordinary template errors are ignored, because their messages would quote the instrumentation. They
// are reported when the original template is run.
// A huge template is rejected even if it would finish.
type sandbox struct {
	base   *template.Template // holds the functions and the callable templates
	budget *budget
}

// The names of the functions that are inserted into templates.
const (
	countFunction = "_count"
	enterFunction = "_enter"
	leaveFunction = "_leave"
)

// newSandbox returns a sandbox for templates that use the given functions and call the given templates. It
// instruments copies, so the callable templates are not modified. Runs fail once ctx is done.
func newSandbox(ctx context.Context, functions template.FuncMap, callable []*template.Template) (*sandbox, error) {
	b := &budget{interrupted: ctx.Err}
	base := template.New("").Option("missingkey=zero").Funcs(functions).Funcs(b.functions())
	for _, t := range callable {
		tree := t.Copy()
		instrumentList(tree.Root)
		if _, err := base.AddParseTree(t.Name(), tree); err != nil {
			return nil, err
		}
	}
	return &sandbox{base: base, budget: b}, nil
}

// run executes the template text with data. It returns an error if the template exceeds a limit or the run
// cannot be completed.
func (t *sandbox) run(text string, data any) error {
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

// instrumentNew instruments the templates that the parsed text has defined or redefined.
func (t *sandbox) instrumentNew(all []*template.Template) {
	for _, one := range all {
		if known := t.base.Lookup(one.Name()); known == nil || known.Tree != one.Tree {
			instrumentList(one.Root)
		}
	}
}

// instrumentList inserts calls to the budget's functions into a list of nodes. The list may be nil.
func instrumentList(list *parse.ListNode) {
	if list == nil {
		return
	}

	// Start with an empty write. Each write counts as a step, so even a loop with an empty body reaches the limit.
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
				chain.Node = chain.Node.Copy() // Tree.Copy shares this node with the original tree.
				arg = chain.Node
			}
			switch arg := arg.(type) {
			case *parse.PipeNode:
				instrumentPipe(arg)
			case *parse.VariableNode, *parse.DotNode, *parse.FieldNode:
				if i > 0 { // Word 0 is not wrapped: it may be a method that takes the other words as arguments.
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
