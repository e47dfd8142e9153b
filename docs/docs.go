// Package docs contains the documentation. The runbooks are embedded in the binary, so that they are
// available during an outage in which nothing else is reachable.
package docs

import (
	"bytes"
	"embed"
	"io/fs"
	"slices"
	"strings"
)

// URL is the base URL of the published manual. Append a page's file name to link to it.
const URL = "https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/"

//go:embed runbooks/*.md
var runbooks embed.FS

// Runbook returns an alert's runbook as Markdown, or fs.ErrNotExist if the alert has none.
func Runbook(alert string) ([]byte, error) {
	name := RunbookName(alert)
	if name == "" {
		return nil, fs.ErrNotExist
	}
	return runbooks.ReadFile("runbooks/" + name + ".md")
}

// RunbookName returns the name of an alert's runbook, or "" if it has none. Alerts for the same fault share
// one runbook, and the other alerts' files only link to it.
func RunbookName(alert string) string {
	if !slices.Contains(Runbooks(), alert) {
		return ""
	}
	page, err := runbooks.ReadFile("runbooks/" + alert + ".md")
	if err != nil {
		panic(err) // it is embedded
	}
	if link, ok := bytes.CutPrefix(page, []byte("See the runbook [")); ok {
		name, _, _ := bytes.Cut(link, []byte("]"))
		return string(name)
	}
	return alert
}

// RunbookCommands returns the prerequisites for the commands in all runbooks, as Markdown. This is the
// runbooks' README from its first section onwards.
func RunbookCommands() []byte {
	page, err := runbooks.ReadFile("runbooks/README.md")
	if err != nil {
		panic(err) // it is embedded
	}

	return page[bytes.Index(page, []byte("\n## "))+1:]
}

// Runbooks returns the names of all alerts that have a runbook, whether dedicated or shared.
func Runbooks() []string {
	names, err := fs.Glob(runbooks, "runbooks/Etcd*.md")
	if err != nil {
		panic(err) // the pattern is a literal
	}
	for i, name := range names {
		names[i] = strings.TrimSuffix(strings.TrimPrefix(name, "runbooks/"), ".md")
	}
	return names
}
