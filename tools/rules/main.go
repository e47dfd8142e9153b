// Command rules generates the bundled rule files. It concatenates their per-topic source files, and expands the
// phrases that these share. It must be run from the root of the repository.
package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// sourceDirs maps each generated file in rules/ to the directory that contains its source files.
var sourceDirs = map[string]string{
	"etcd-monitor.rules.yml": "exporter",
	"etcd-native.rules.yml":  "native",
}

const (
	groupsKey   = "groups:\n"
	phrasesFile = "phrases.yml" // beside the source directories
)

func main() {
	if err := generate("rules"); err != nil {
		fmt.Fprintln(os.Stderr, "rules:", err)
		os.Exit(1)
	}
}

func generate(root string) error {
	for file, dir := range sourceDirs {
		text, err := assemble(filepath.Join(root, dir))
		if err != nil {
			return err
		}

		err = os.WriteFile(filepath.Join(root, file), []byte(text), 0o644)
		if err != nil {
			return err
		}
	}
	return nil
}

// assemble returns the text of a rule file that contains the groups of all source files in dir.
func assemble(dir string) (string, error) {
	comment, subjects, err := readIndex(dir)
	if err != nil {
		return "", err
	}

	shared, err := readPhrases(filepath.Join(filepath.Dir(dir), phrasesFile))
	if err != nil {
		return "", err
	}

	var all []string
	for _, name := range subjects {
		path := filepath.Join(dir, name)
		text, err := os.ReadFile(path)
		if err != nil {
			return "", err
		}

		expanded, err := shared.expandFile(path, string(text))
		if err != nil {
			return "", err
		}

		groups, ok := strings.CutPrefix(expanded, groupsKey)
		if !ok {
			return "", fmt.Errorf("%s:1: the first line must be %q", path, groupsKey)
		}
		all = append(all, groups)
	}
	return comment + "\n" + groupsKey + strings.Join(all, "\n"), nil
}

// readIndex reads dir/index.txt, which contains the header comment of the generated file, a blank line, and
// the names of the source files in order. It returns an error if a YAML file in dir is not listed.
func readIndex(dir string) (comment string, subjects []string, err error) {
	index := filepath.Join(dir, "index.txt")
	text, err := os.ReadFile(index)
	if err != nil {
		return "", nil, err
	}
	comment, list, _ := strings.Cut(string(text), "\n\n")
	subjects = strings.Fields(list)

	present, err := filepath.Glob(filepath.Join(dir, "*.y*ml"))
	if err != nil {
		return "", nil, err
	}
	for _, path := range present {
		if !slices.Contains(subjects, filepath.Base(path)) {
			return "", nil, fmt.Errorf("%s does not list %s", index, filepath.Base(path))
		}
	}
	return comment, subjects, nil
}
