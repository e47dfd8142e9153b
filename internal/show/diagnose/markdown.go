package diagnose

import (
	"fmt"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/markdown"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// writeMarkdown writes a report in GitHub's Markdown.
func writeMarkdown(b *strings.Builder, r Report) {
	fmt.Fprintf(b, "# %s is %s\n\n%s\n", markdown.Escape(textfile.Visible(r.Cluster)), r.Health, r.Time.Format("2006-01-02 15:04:05 UTC"))
	for _, s := range sections(r) {
		fmt.Fprintf(b, "\n## %s\n\n", s.title)
		b.WriteString(markdown.Table(s.table))
		if len(s.table) > 0 && len(s.items) > 0 {
			b.WriteString("\n")
		}

		for _, it := range s.items {
			if it.word != "" {
				it.word = "**" + it.word + "**: "
			}
			fmt.Fprintf(b, "* %s%s\n", it.word, markdown.ListItem(it.text))
			for _, detail := range it.details {
				fmt.Fprintf(b, "  * %s\n", markdown.ListItem(detail))
			}
			if len(it.commands) > 0 {
				b.WriteString(markdown.Fenced(strings.Join(it.commands, "\n")))
			}
		}
	}
}
