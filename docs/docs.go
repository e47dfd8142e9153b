// Package docs holds the documents. Runbooks are also in the binary, for the
// night on which nothing else can be reached.
package docs

import (
	"bytes"
	"embed"
	"io/fs"
	"regexp"
	"slices"
	"strings"
)

// URL is where the manual is published. The name of a page follows.
const URL = "https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/"

//go:embed runbooks/*.md
var runbooks embed.FS

// Runbook is the page about an alert, in Markdown. The error is fs.ErrNotExist
// for a name that has none.
func Runbook(alert string) ([]byte, error) {
	name := RunbookName(alert)
	if name == "" {
		return nil, fs.ErrNotExist
	}
	return runbooks.ReadFile("runbooks/" + name + ".md")
}

// RunbookName is the name of the page about an alert, "" if there is none. Alerts
// for the same fault share a page; the files of the others only link to it.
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

// sectionStart matches a section's heading, or the anchor above a renamed heading.
var sectionStart = regexp.MustCompile(`(?m)^(## |<a id=)`)

// RunbookCommands is what the commands of all runbooks need, in Markdown: the
// introduction to them without its title.
func RunbookCommands() []byte {
	page, err := runbooks.ReadFile("runbooks/README.md")
	if err != nil {
		panic(err) // it is embedded
	}
	return page[sectionStart.FindIndex(page)[0]:]
}

// Runbooks are the names of the alerts that have a page, their own or a shared one.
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
