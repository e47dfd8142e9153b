package config

import (
	"encoding/json"
	"fmt"
	"strings"
)

// Render generates a configuration file that contains the clusters of f and its storage.path.
func Render(f *File) []byte {
	var b strings.Builder
	b.WriteString("# Members on other hosts are discovered automatically. List them too, so that they can be found while this member is down.\n")
	clusters, indent := f.Clusters(), "  "
	if len(clusters) == 1 {
		b.WriteString("etcd:\n")
	} else {
		b.WriteString("clusters:\n")
		indent = "    "
	}

	// JSON is valid YAML, and the encoder escapes any special characters in paths and names.
	line := func(prefix, key string, value any) {
		if text, err := json.Marshal(value); err == nil && string(text) != `""` && string(text) != "null" {
			fmt.Fprintf(&b, "%s%s: %s\n", prefix, key, text)
		}
	}
	for _, c := range clusters {
		line(strings.Replace(indent, "    ", "  - ", 1), "name", c.Name)
		line(indent, "platform", c.Site.Name)
		line(indent, "endpoints", c.Endpoints)
		line(indent, "metrics_urls", c.MetricsURLs)
		if c.TLS.Enabled {
			b.WriteString(indent + "# The user that runs etcd-monitor must be able to read these files: " +
				"see docs/installation.md.\n" + indent + "tls:\n")
			line(indent+"  ", "ca_file", c.TLS.CAFile)
			line(indent+"  ", "cert_file", c.TLS.CertFile)
			line(indent+"  ", "key_file", c.TLS.KeyFile)
		}
	}

	if path := get[string](f.c.doc, "storage.path"); path != "" {
		b.WriteString("\nstorage:\n")
		line("  ", "path", path)
	}
	return []byte(b.String())
}
