package rulefile

import (
	"bytes"
	"fmt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// defaultConfigPath is the path of the exporter's configuration file in the commands that the bundled alerts
// suggest. The commands name a file so that they fail on the wrong host, instead of reporting on whatever is
// listening at the default endpoint there.
const defaultConfigPath = "/etc/etcd-monitor/etcd-monitor.yml"

// The commands in the bundled alerts fetch the exporter's events from this URL and path.
const (
	defaultExporterURL = "http://localhost:8080"
	eventsPath         = "/api/v1/events"
)

// specialChars matches the characters of a command argument that may be special in YAML or in a template. In
// YAML, a colon is special only before a space. Spaces within the argument are escaped, so only a colon at
// its end needs to be matched.
var specialChars = lazyregexp.New(`[^\w/.:-]+|:$`)

// replaceWord replaces an argument in the alerts' commands. It escapes the replacement so that the shell,
// YAML and templates all treat it as literal text.
func replaceWord(rules []byte, old, replacement string) []byte {
	word := specialChars.ReplaceAllStringFunc(display.ShellQuote(replacement), func(text string) string {
		var escaped []byte
		for _, b := range []byte(text) {
			escaped = fmt.Appendf(escaped, `\x%02x`, b)
		}
		return `{{"` + string(escaped) + `"}}`
	})
	return bytes.ReplaceAll(rules, []byte(old), []byte(word))
}
