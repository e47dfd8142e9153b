package display

import (
	"fmt"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// Markdown renders the report as GitHub Flavored Markdown, with untrusted text escaped.
func (r Report) Markdown() string {
	var b strings.Builder
	fmt.Fprintf(&b, "# %s\n", escape(textfile.Visible(r.Title)))
	for _, s := range r.sanitisedSections() {
		if s.Title != "" {
			fmt.Fprintf(&b, "\n## %s\n", s.Title)
		}

		b.WriteString("\n" + markdownTable(s.Table))
		if len(s.Table) > 0 && len(s.Items) > 0 {
			b.WriteString("\n")
		}
		for _, it := range s.Items {
			it.writeMarkdown(&b)
		}
	}
	return b.String()
}

func (it Item) writeMarkdown(b *strings.Builder) {
	if it.Word != "" {
		it.Word = "**" + it.Word + "**: "
	}

	fmt.Fprintf(b, "* %s%s\n", it.Word, escapeListItem(it.Text))
	for _, detail := range it.Details {
		fmt.Fprintf(b, "  * %s\n", escapeListItem(detail))
	}
	if len(it.Commands) > 0 {
		b.WriteString(codeBlock(strings.Join(it.Commands, "\n")))
	}
	if it.Runbook != "" {
		fmt.Fprintf(b, "  * [Runbook](%s)\n", it.Runbook)
	}
}

// markdownTable returns a table whose first row is its header.
func markdownTable(rows [][]string) string {
	var b strings.Builder
	for i, row := range rows {
		for _, cell := range row {
			b.WriteString("| " + escape(cell) + " ")
		}
		b.WriteString("|\n")
		if i == 0 {
			b.WriteString(strings.Repeat("|---", len(row)) + "|\n")
		}
	}
	return b.String()
}

// codeBlock formats commands as a code block inside a list item. The fence is longer than any run of backticks
// in the commands, so they cannot close the block.
func codeBlock(commands string) string {
	fence := "```"
	for strings.Contains(commands, fence) {
		fence += "`"
	}
	return fmt.Sprintf("  %ssh\n  %s\n  %[1]s\n", fence, strings.ReplaceAll(commands, "\n", "\n  "))
}

var (
	// markdownEscaper escapes inline Markdown syntax, including the prefixes of autolinks and formulas. Other
	// punctuation is left alone, because the Markdown is also read unrendered.
	markdownEscaper = strings.NewReplacer(
		`\u`, `\u`, `\x`, `\x`, // keep textfile.Visible's escapes; a backslash before a letter is literal
		`\`, `\\`, "`", "\\`", "*", `\*`, "_", `\_`, "~", `\~`, "[", `\[`, "]", `\]`, "|", `\|`, "#", `\#`, "$", `\$`, "@", `\@`,
		"://", `\://`, "www.", `www\.`, "&", "&amp;", "<", "&lt;", ">", "&gt;", "\n", "&#10;", "\t", "&#9;",
	)
	// referenceURLPattern matches the links to etcd and Kubernetes that reports give as their sources.
	referenceURLPattern = lazyregexp.New(`^https://(etcd\.io|kubernetes\.io|github\.com/(etcd-io|kubernetes))/[\w./#-]*[\w/]$`)
	// listMarker matches a line prefix that Markdown would treat as the start of a list or a horizontal rule.
	listMarker = lazyregexp.New(`^([-+]|\d+[.)]( |$))`)
)

// escape escapes text so that Markdown renders it literally, because reports contain untrusted names from
// etcd. Only etcd and Kubernetes reference URLs become links.
func escape(text string) string {
	words := strings.Split(text, " ")
	for i, word := range words {
		words[i] = markdownEscaper.Replace(word)
		if referenceURLPattern.MatchString(word) {
			words[i] = "<" + word + ">"
		}
	}
	text = strings.Join(words, " ")

	// Leading and trailing spaces would be dropped or would start a code block.
	if rest, ok := strings.CutPrefix(text, " "); ok {
		text = "&#32;" + rest
	}
	if rest, ok := strings.CutSuffix(text, " "); ok {
		text = rest + "&#32;"
	}
	return text
}

// escapeListItem escapes the text of a list item, including any leading list marker.
func escapeListItem(text string) string {
	text = escape(text)
	marker := strings.TrimSuffix(listMarker.FindString(text), " ")
	if marker == "" {
		return text
	}
	last := len(marker) - 1
	return text[:last] + `\` + text[last:]
}
