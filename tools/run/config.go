package main

import (
	"fmt"
	"os"
	"strings"
)

// writeConfig writes a configuration file for the cluster, with which other commands reach it on
// whatever ports it got. Their default endpoint may belong to the host's own etcd, and so may
// etcdctl's variables, which a file with an etcd section turns off.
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
