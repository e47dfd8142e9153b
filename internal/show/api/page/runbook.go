package page

import (
	_ "embed" // for renderedRunbooks
	"html/template"
	"net/http"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
)

// renderedRunbooks has the runbooks as HTML, each after a comment with its name. make generate writes it, because a
// Markdown library would cost every exporter memory from its start on.
//
//go:embed runbooks.html
var renderedRunbooks string

const runbookMark, commandsSection = "<!-- runbook ", "README"

func renderedRunbook(name string) template.HTML {
	_, rest, _ := strings.Cut(renderedRunbooks, runbookMark+name+" -->\n")
	html, _, _ := strings.Cut(rest, runbookMark)
	return template.HTML(html) // The source is a bundled file, so it is trusted.
}

func (p *pages) runbook(w http.ResponseWriter, r *http.Request) error {
	name := strings.TrimSuffix(r.PathValue("name"), ".md")
	source := docs.RunbookName(name)
	if source == "" {
		return &httpserver.Error{Status: http.StatusNotFound, Message: "there is no runbook with this name"}
	}
	return p.sendPage(w, r, frame{Root: "../", Part: "runbook", Title: name, Model: renderedRunbook(source)})
}

func (p *pages) runbooks(w http.ResponseWriter, r *http.Request) error {
	index := runbookIndex{docs.Runbooks(), renderedRunbook(commandsSection)}
	return p.sendPage(w, r, frame{Root: "../", Part: "runbooks", Title: "Runbooks", Model: index})
}

// runbookIndex holds the names of all runbooks and the setup instructions that their commands require.
type runbookIndex struct {
	Names    []string
	Commands template.HTML
}
