package rulefile

import (
	"bytes"
	"fmt"
	"regexp"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// packagedConfig is where the commands of the bundled alerts expect the exporter's configuration. Without
// a file, a command that is run on the wrong host would report on whatever answers at the default endpoint.
const packagedConfig = "/etc/etcd-monitor/etcd-monitor.yml"

// notPlain matches what could mean something to YAML or to a template.
var notPlain = regexp.MustCompile(`[^\w/.-]+`)

// withConfigFile returns a rule file whose commands name another configuration file.
func withConfigFile(rules []byte, path string) []byte {
	word := notPlain.ReplaceAllStringFunc(display.ShellQuote(path), func(text string) string {
		var escaped []byte
		for _, b := range []byte(text) {
			escaped = fmt.Appendf(escaped, `\x%02x`, b)
		}
		return `{{"` + string(escaped) + `"}}`
	})
	return bytes.ReplaceAll(rules, []byte(packagedConfig), []byte(word))
}
