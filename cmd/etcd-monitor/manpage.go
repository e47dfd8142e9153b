package main

import (
	"strings"

	"github.com/prometheus/common/version"
)

// manPage fixes three problems in kingpin's --help-man template: the title line contains the entire --version
// output; there is no description for whatis(1); and roff mistakes a line of help text for a directive if it
// starts with a full stop or an apostrophe.
func manPage(template string) string {
	return strings.NewReplacer(
		`.TH {{.App.Name}} 1 {{.App.Version}} "{{.App.Author}}"`, `.TH ETCD-MONITOR 1 "" "etcd-monitor `+version.Version+`"`,
		".SH \"NAME\"\n{{.App.Name}}", ".SH \"NAME\"\n{{.App.Name}} \\- monitor and operate etcd clusters",
		"\n{{.Help}}", "\n\\&{{.Help}}",
	).Replace(template)
}
