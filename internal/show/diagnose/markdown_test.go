package diagnose

import (
	"html"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/yuin/goldmark/v2/extension"
	"github.com/yuin/goldmark/v2/parser"
	renderer "github.com/yuin/goldmark/v2/renderer/html"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

var tag = regexp.MustCompile(`<[^>]*>`)

// rendered returns what a reader sees of the Markdown report in which a name is the title, the
// cell of a table, a whole item, a part of one, and a part of a command.
func rendered(t *testing.T, name string) (tags []string, text string) {
	t.Helper()
	r := Report{
		Cluster: name, Summary: name, NextFailure: "before " + name + " after", Members: []Member{{Name: name}},
		Findings: []check.Finding{{Text: "it " + name, Figures: []string{name}, Steps: []display.Step{display.Do(name, "echo "+name)}}},
	}
	var source, page strings.Builder
	if err := Write(&source, "markdown", false, r); err != nil {
		t.Fatal(err)
	}
	markdown := []byte(source.String())
	doc := parser.New(parser.WithExtensions(extension.NewGFMParser())).Parse(markdown)
	if err := renderer.New(renderer.WithExtensions(extension.NewGFMHTMLRenderer())).Render(&page, markdown, doc); err != nil {
		t.Fatal(err)
	}
	return tag.FindAllString(page.String(), -1), html.UnescapeString(tag.ReplaceAllString(page.String(), ""))
}

// TestMarkdownRendersNamesLiterally renders the report as GitHub does: a name changes nothing but its own text.
func TestMarkdownRendersNamesLiterally(t *testing.T) {
	names := []string{
		"a&copy;b", "&#65;", "<b>a</b>", "<!-- a", "[a](b)", "![a](b)", "[ ] a", "[a]: b", `a\|b`, `\\u202e`, "1. a", "12) a", "    a", "a  ", "a\tb",
		"a\nb", "a\n\n# b", "a\n```\nb", "a\n===", "www.example.com", "https://example.com/a_b*c", "a@example.com", "(ftp://a.b/~c~)",
	}
	for _, c := range "!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~" {
		for _, form := range []string{"?", "???", "? a", "a ?", "?a?", "??a??", "a?b?c", `\?`} {
			names = append(names, strings.ReplaceAll(form, "?", string(c)))
		}
	}

	wantTags, wantText := rendered(t, "NAME")
	for _, name := range names {
		tags, text := rendered(t, name)
		if !slices.Equal(tags, wantTags) || text != strings.ReplaceAll(wantText, "NAME", name) {
			t.Errorf("%q is not shown as it is:\n%s", name, text)
		}
	}
}

func TestMarkdownRendersEtcdDocsURLAsLink(t *testing.T) {
	const link = "https://etcd.io/docs/v3.6/upgrades/upgrade_3_6/"
	if tags, _ := rendered(t, link); !slices.Contains(tags, `<a href="`+link+`">`) {
		t.Errorf("no link in %s", tags)
	}
}
