package promise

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

// Samples returns the path of the named sample file for every release that recorded one. If a release is
// being recorded, it instead saves the result of create as that release's sample, and returns nil.
func Samples(t *testing.T, name string, create func() []byte) []string {
	t.Helper()
	released := filepath.Join(Dir(t), "released")
	if release := os.Getenv(RecordReleaseEnv); release != "" {
		if err := writeSample(filepath.Join(released, release), name, create()); err != nil {
			t.Error(err)
		}
		return nil
	}
	paths, err := filepath.Glob(filepath.Join(released, "*", name))
	if err != nil || len(paths) == 0 {
		t.Fatalf("no release has %s: %v", name, err)
	}
	return paths
}

// writeSample writes a sample file to a release's directory. It fails if the file exists, because a recorded
// release must never change.
func writeSample(dir, name string, data []byte) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	f, err := os.OpenFile(filepath.Join(dir, name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return fmt.Errorf("a recorded release is never rewritten: %w", err)
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Close())
}

// Zip compresses a large sample with gzip.
func Zip(t *testing.T, data []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	zipped := gzip.NewWriter(&out)
	_, err := zipped.Write(data)
	if err := errors.Join(err, zipped.Close()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// Unzip writes the content of a compressed sample to a temporary file.
func Unzip(t *testing.T, sample string) (file string) {
	t.Helper()
	data, err := os.ReadFile(sample)
	if err != nil {
		t.Fatal(err)
	}
	unzipped, err := gzip.NewReader(bytes.NewReader(data))
	if err == nil {
		data, err = io.ReadAll(unzipped)
	}
	file = filepath.Join(t.TempDir(), strings.TrimSuffix(filepath.Base(sample), ".gz"))
	if err := errors.Join(err, os.WriteFile(file, data, 0o600)); err != nil {
		t.Fatalf("%s: %v", sample, err)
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
