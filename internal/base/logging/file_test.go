package logging

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A full file is rotated without losing lines, and existing content is kept at
// startup.
func TestFileIsRotated(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "logs", "app.log")
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte("from before\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := File{Path: path, MaxSize: 1}.Open()
	if err != nil {
		t.Fatal(err)
	}
	log, flush, err := New(Options{Writer: f})
	if err != nil {
		t.Fatal(err)
	}
	const lines = 1500
	for range lines {
		log.Info("line", "filler", strings.Repeat("x", 1000))
	}
	if err := flush(); err != nil {
		t.Error(err)
	}
	if err := f.Close(); err != nil {
		t.Error(err)
	}
	files, err := filepath.Glob(filepath.Join(dir, "logs", "app*.log"))
	if err != nil || len(files) != 2 {
		t.Fatalf("%v, %v: want the file and an old one", files, err)
	}
	var all strings.Builder
	for _, name := range files {
		data, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if len(data) > 1<<20 {
			t.Errorf("%s has %d bytes", name, len(data))
		}
		all.Write(data)
	}
	if n := strings.Count(all.String(), "msg=line"); n != lines || !strings.Contains(all.String(), "from before") {
		t.Errorf("%d lines of %d are left", n, lines)
	}
}

// A file that cannot be opened is an error at once.
func TestFileOpenRejectsDirectory(t *testing.T) {
	dir := t.TempDir()
	if _, err := (File{Path: dir}).Open(); err == nil || !strings.Contains(err.Error(), dir) {
		t.Errorf("a directory instead of a file: %v", err)
	}
}

// Windows does not rename a file that somebody is following.
func TestNoLineIsLostWhileFileIsRead(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "app.log")
	f, err := File{Path: path, MaxSize: 1}.Open()
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	reader, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}

	line := make([]byte, 400<<10)
	for range 3 {
		if _, err := f.Write(line); err != nil {
			t.Error(err)
		}
	}

	reader.Close()
	if _, err := f.Write(line); err != nil {
		t.Error(err)
	}
	if files, err := os.ReadDir(dir); err != nil || len(files) != 2 {
		t.Errorf("want the log and one rotated file: %v, %v", files, err)
	}
}
