package rulefile

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// packagedConfig is where the commands of the bundled alerts expect the exporter's configuration. Without
// a file, a command that is run on the wrong host would report on whatever answers at the default endpoint.
const packagedConfig = "/etc/etcd-monitor/etcd-monitor.yml"

// The bundled alerts ask the exporter for its events here.
const (
	defaultExporterURL = "http://localhost:8080"
	eventsPath         = "/api/v1/events"
)

// notPlain matches what could mean something to YAML or to a template. A colon does so only
// before a space, which follows the word unless it is escaped.
var notPlain = regexp.MustCompile(`[^\w/.:-]+|:$`)

// withConfigFile returns a rule file whose commands name another configuration file.
func withConfigFile(rules []byte, path string) []byte {
	return replaceWord(rules, packagedConfig, path)
}

// withExporterURL returns a rule file whose commands reach the exporter at another URL.
func withExporterURL(rules []byte, base string) []byte {
	return replaceWord(rules, defaultExporterURL+eventsPath, strings.TrimSuffix(base, "/")+eventsPath)
}

// replaceWord replaces a word of the alerts' commands, and keeps the new one as text.
func replaceWord(rules []byte, old, replacement string) []byte {
	word := notPlain.ReplaceAllStringFunc(display.ShellQuote(replacement), func(text string) string {
		var escaped []byte
		for _, b := range []byte(text) {
			escaped = fmt.Appendf(escaped, `\x%02x`, b)
		}
		return `{{"` + string(escaped) + `"}}`
	})
	return bytes.ReplaceAll(rules, []byte(old), []byte(word))
}
