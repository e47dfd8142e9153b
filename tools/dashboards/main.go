// Command dashboards generates the Grafana dashboards as JSON. Defining them in Go keeps their shared parts
// consistent. `make generate` runs the command, and a test fails if the files in dashboards/ are out of date.
//
// It does not use Grafana's own SDK, which is 16 MB of generated code and lacks some options. Misspelt
// options are therefore caught by a test instead of the compiler.
package main

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
)

func main() {
	out := flag.String("out", "dashboards", "directory to write to")
	flag.Parse()
	if err := write(*out); err != nil {
		fmt.Fprintln(os.Stderr, "dashboards:", err)
		os.Exit(1)
	}
}

// allDashboards returns the dashboards, keyed by file name without the extension.
func allDashboards() map[string]*dashboard {
	return map[string]*dashboard{
		"fleet": fleet(), "cluster": cluster(), "member": member(), "benchmark": benchmark(), "native": native(), "apiserver": apiServer(),
	}
}

func write(dir string) error {
	for name, d := range allDashboards() {
		text, err := encode(d)
		if err != nil {
			return fmt.Errorf("encode %s: %w", name, err)
		}
		if err := os.WriteFile(filepath.Join(dir, name+".json"), text, 0o644); err != nil {
			return err
		}
	}
	return nil
}

var (
	lineBreak = regexp.MustCompile(`\n *`)
	// lineStart matches the beginning of a panel, a variable, a query, or a group of settings.
	lineStart = regexp.MustCompile(`\{"id": \d|\{"(name|refId|matcher)":|"(fieldConfig|transformations)":`)
)

// encode returns the JSON for a dashboard. It adds enough line breaks for readable diffs but no indentation,
// because the JSON must fit into a Kubernetes annotation. It leaves < and > unescaped to keep queries
// readable.
func encode(d *dashboard) ([]byte, error) {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", " ")
	if err := enc.Encode(d); err != nil {
		return nil, err
	}

	joined := lineBreak.ReplaceAll(b.Bytes(), nil)
	return append(lineStart.ReplaceAll(joined, []byte("\n$0")), '\n'), nil
}
