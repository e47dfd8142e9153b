package page

import (
	"bytes"
	"strings"
	"testing"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	"github.com/yuin/goldmark/v2/parser"
	"github.com/yuin/goldmark/v2/renderer/html"
	"github.com/yuin/goldmark/v2/text"
	"github.com/yuin/goldmark/v2/util"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
)

// TestRenderedRunbooksMatchTheirSource writes runbooks.html for make generate.
func TestRenderedRunbooksMatchTheirSource(t *testing.T) {
	var all strings.Builder
	add := func(name string, markdown []byte) {
		rendered, err := renderMarkdown(markdown)
		if err != nil {
			t.Fatal(err)
		}
		all.WriteString(runbookMark + name + " -->\n" + rendered)
	}

	add(commandsSection, docs.RunbookCommands())
	for _, name := range docs.Runbooks() {
		if docs.RunbookName(name) != name {
			continue
		}
		page, err := docs.Runbook(name)
		if err != nil {
			t.Fatal(err)
		}
		_, page, _ = bytes.Cut(page, []byte("\n")) // The title repeats the runbook's name.
		add(name, page)
	}
	golden.Check(t, "runbooks.html", []byte(all.String()))
}

// runbookLinks rewrites links between Markdown files to point at the corresponding served pages.
type runbookLinks struct{}

// Transform implements parser.ASTTransformer.
func (runbookLinks) Transform(doc *ast.Document, reader text.Reader, _ parser.Context) {
	_ = ast.Walk(doc, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		if link, ok := n.(*ast.Link); ok && entering {
			link.Destination = text.NewSingleLineValue(runbookLink(link.Destination.Value(reader.Source())), text.IdentityDecoder)
		}
		return ast.WalkContinue, nil
	})
}

func runbookLink(to string) string {
	file, heading, _ := strings.Cut(to, "#")
	if heading != "" {
		heading = "#" + heading
	}
	switch name, ours := strings.CutSuffix(file, ".md"); {
	case strings.Contains(to, "://") || !ours:
		return to
	case strings.HasPrefix(name, "../"):
		return docs.URL + strings.TrimPrefix(to, "../")
	case name == "README":
		return "./" + heading
	default:
		return name + heading
	}
}

// renderMarkdown converts bundled Markdown to HTML. Raw HTML in it is omitted.
func renderMarkdown(page []byte) (string, error) {
	markdown := parser.New(
		parser.WithExtensions(extension.NewTableParser()),
		parser.WithAutoHeadingID(),
		parser.WithASTTransformers(util.Prioritized[parser.ASTTransformer](runbookLinks{}, 100)),
	)
	var out bytes.Buffer
	if err := html.New(html.WithExtensions(extension.NewTableHTMLRenderer())).Render(&out, page, markdown.Parse(page)); err != nil {
		return "", err
	}
	// tabindex lets keyboard users scroll commands that are wider than the screen.
	return strings.ReplaceAll(out.String(), "<pre>", `<pre tabindex="0">`), nil
}
