// Command rules generates rules/*.rules.yml from the files of the same names in rules/source, where an
// expression may use the named parts of rules/source/parts.txt. It runs in the root of the repository.
package main

import (
	"fmt"
	"os"
	"path/filepath"
)

func main() {
	files, err := generate("rules")
	for path, text := range files {
		if err == nil {
			err = os.WriteFile(path, []byte(text), 0o644) //nolint:gosec // The rules are public.
		}
	}

	if err != nil {
		fmt.Fprintln(os.Stderr, "rules:", err)
		os.Exit(1)
	}
}

// generate returns the rule files of a directory, by path.
func generate(dir string) (map[string]string, error) {
	partsFile := filepath.Join(dir, "source", "parts.txt")
	text, err := os.ReadFile(partsFile)
	if err != nil {
		return nil, err
	}
	all, err := parseParts(string(text))
	if err != nil {
		return nil, fmt.Errorf("%s:%w", partsFile, err)
	}

	sources, err := filepath.Glob(filepath.Join(dir, "source", "*.rules.yml"))
	if err != nil {
		return nil, err
	}
	files := map[string]string{}
	for _, source := range sources {
		text, err := os.ReadFile(source)
		if err != nil {
			return nil, err
		}
		files[filepath.Join(dir, filepath.Base(source))], err = all.expand(string(text))
		if err != nil {
			return nil, fmt.Errorf("%s:%w", source, err)
		}
	}
	return files, nil
}
