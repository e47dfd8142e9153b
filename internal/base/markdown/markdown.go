// Package markdown puts untrusted text into reports in GitHub's Markdown.
package markdown

import (
	"fmt"
	"regexp"
	"strings"
)

// Table returns a table whose first row is its header.
func Table(rows [][]string) string {
	var b strings.Builder
	for i, row := range rows {
		for _, cell := range row {
			b.WriteString("| " + Escape(cell) + " ")
		}
		b.WriteString("|\n")
		if i == 0 {
			b.WriteString(strings.Repeat("|---", len(row)) + "|\n")
		}
	}
	return b.String()
}

// Fenced returns commands as a code block in a list item. No line of them can end the block.
func Fenced(commands string) string {
	fence := "```"
	for strings.Contains(commands, fence) {
		fence += "`"
	}
	return fmt.Sprintf("  %ssh\n  %s\n  %[1]s\n", fence, strings.ReplaceAll(commands, "\n", "\n  "))
}

var (
	// escapes covers what has a meaning within a line, including the beginnings of automatic
	// links and of formulas. Other punctuation stays, because the source is also read as it is.
	escapes = strings.NewReplacer(
		`\u`, `\u`, `\x`, `\x`, // as textfile.Visible writes them; a backslash before a letter has no meaning
		`\`, `\\`, "`", "\\`", "*", `\*`, "_", `\_`, "~", `\~`, "[", `\[`, "]", `\]`, "|", `\|`, "#", `\#`, "$", `\$`, "@", `\@`,
		"://", `\://`, "www.", `www\.`, "&", "&amp;", "<", "&lt;", ">", "&gt;", "\n", "&#10;", "\t", "&#9;",
	)
	// reference matches the links to etcd and Kubernetes that reports give as their sources.
	reference = regexp.MustCompile(`^https://(etcd\.io|kubernetes\.io|github\.com/(etcd-io|kubernetes))/[\w./#-]*[\w/]$`)
	// listMarker matches a beginning whose last character would start a list or a rule.
	listMarker = regexp.MustCompile(`^([-+]|\d+[.)]( |$))`)
)

// Escape returns Markdown that is rendered as text itself, because reports contain untrusted
// names from etcd. Only references become links.
func Escape(text string) string {
	words := strings.Split(text, " ")
	for i, word := range words {
		words[i] = escapes.Replace(word)
		if reference.MatchString(word) {
			words[i] = "<" + word + ">"
		}
	}
	text = strings.Join(words, " ")

	// Spaces at the ends would be dropped, or would begin a code block.
	if rest, ok := strings.CutPrefix(text, " "); ok {
		text = "&#32;" + rest
	}
	if rest, ok := strings.CutSuffix(text, " "); ok {
		text = rest + "&#32;"
	}
	return text
}

// ListItem is Escape for the text of a list item, at whose beginning more has a meaning.
func ListItem(text string) string {
	text = Escape(text)
	marker := strings.TrimSuffix(listMarker.FindString(text), " ")
	if marker == "" {
		return text
	}
	last := len(marker) - 1
	return text[:last] + `\` + text[last:]
}
