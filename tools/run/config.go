package main

import (
	"fmt"
	"os"
	"strings"
)

// writeConfig writes a configuration file that points other etcd-monitor commands at this cluster, whichever
// ports it is using. Without the file, a command could reach the host's own etcd through the default endpoint
// or etcdctl's environment variables. Commands ignore those variables if the file has an etcd section.
func writeConfig(file string, members []member) error {
	var text strings.Builder
	text.WriteString("etcd:\n  endpoints:\n")
	for _, m := range members {
		fmt.Fprintf(&text, "    - %s\n", m.url)
	}

	if err := os.WriteFile(file, []byte(text.String()), 0o600); err != nil {
		return fmt.Errorf("--write-config: %w", err)
	}
	return nil
}
