// Package storedtest helps tests to show that the files that releases have written still open whole. Each package keeps
// its own fixtures, one for each format, and never rewrites them.
package storedtest

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// OpensWhole reads a JSON file with open, and fails the test if the result, encoded again, lacks any of its values.
func OpensWhole[T any](t *testing.T, file string, open func(text []byte) (T, error)) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	value, err := open(text)
	if err != nil {
		t.Fatalf("%s: %v", file, err)
	}

	again, err := json.Marshal(value)
	if err := errors.Join(err, CheckJSONPreserved(text, again)); err != nil {
		t.Errorf("%s: %v", file, err)
	}
}

// Decode stands in for the reader of a format that only users' programs read.
func Decode[T any](text []byte) (T, error) {
	var value T
	err := json.Unmarshal(text, &value)
	return value, err
}

// Unzip writes the content of a compressed fixture to a temporary file.
func Unzip(t *testing.T, fixture string) (file string) {
	t.Helper()
	data, err := os.ReadFile(fixture)
	if err != nil {
		t.Fatal(err)
	}
	unzipped, err := gzip.NewReader(bytes.NewReader(data))
	if err == nil {
		data, err = io.ReadAll(unzipped)
	}
	file = filepath.Join(t.TempDir(), strings.TrimSuffix(filepath.Base(fixture), ".gz"))
	if err := errors.Join(err, os.WriteFile(file, data, 0o600)); err != nil {
		t.Fatalf("%s: %v", fixture, err)
	}
	return file
}

// CheckJSONPreserved compares two JSON documents and returns an error that names the first value in before that
// is missing or different in after. A null value counts as absent.
func CheckJSONPreserved(before, after []byte) error {
	var old, now any
	if err := errors.Join(json.Unmarshal(before, &old), json.Unmarshal(after, &now)); err != nil {
		return err
	}
	if path := firstLostPath("$", old, now); path != "" {
		return fmt.Errorf("%s is lost or changed", path)
	}
	return nil
}

// firstLostPath returns the path of the first value in old that is missing or different in now, or "" if
// there is none.
func firstLostPath(path string, old, now any) string {
	switch old := old.(type) {
	case nil:
		return ""
	case map[string]any:
		object, _ := now.(map[string]any)
		for _, name := range slices.Sorted(maps.Keys(old)) {
			if lost := firstLostPath(path+"."+name, old[name], object[name]); lost != "" {
				return lost
			}
		}
		return ""
	case []any:
		list, _ := now.([]any)
		for i := range old {
			if i >= len(list) {
				return path
			}
			if lost := firstLostPath(fmt.Sprintf("%s[%d]", path, i), old[i], list[i]); lost != "" {
				return lost
			}
		}
		return ""
	}
	if old != now {
		return path
	}
	return ""
}
