package main

import (
	"bytes"
	"database/sql"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestExportFailsIfHistoryFileIsMissing: a mistyped path is an error, not an empty history.
func TestExportFailsIfHistoryFileIsMissing(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "absent.db")
	code, stdout, stderr := runCommand(t, "export", "--storage.path="+file)
	if code != 1 || stdout != "" || !strings.Contains(stderr, file) {
		t.Errorf("exit %d: %s%s", code, stdout, stderr)
	}
	if _, err := os.Stat(file); err == nil {
		t.Error("the file was created")
	}
}

// TestCheckConfigWarnsAboutUnusableHistoryFile: a history that cannot be used is a warning, since clusters are
// monitored all the same. Checking creates no file.
func TestCheckConfigWarnsAboutUnusableHistoryFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "history.db")
	for _, c := range [][2]string{{"", ""}, {"not a history", file + ": file is not a database"}} {
		content, want := c[0], c[1]
		if content != "" {
			if err := os.WriteFile(file, []byte(strings.Repeat(content, 100)), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		code, _, stderr := runCommand(t, "check", "config", "--endpoints=http://127.0.0.1:2379", "--storage.path="+file)
		if code != 0 || !strings.Contains(stderr, want) || want == "" && stderr != "" {
			t.Errorf("exit %d: %s, want %s", code, stderr, want)
		}
		if names, _ := filepath.Glob(dir + "/*"); len(names) > len(want) {
			t.Errorf("files: %v", names)
		}
	}
}

func TestExportAndImportNoticeDatabaseOfAnotherProgram(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "other.db")
	db, err := sql.Open("sqlite", file)
	if err != nil {
		t.Fatal(err)
	}
	_, err = db.ExecContext(t.Context(), `CREATE TABLE users (name text)`)
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	before, _ := os.ReadFile(file)

	code, _, stderr := runCommand(t, "export", "--storage.path="+file)
	if code != 1 || !strings.Contains(stderr, file) {
		t.Errorf("exit %d: %s", code, stderr)
	}
	if after, _ := os.ReadFile(file); !bytes.Equal(before, after) {
		t.Error("the file was changed")
	}

	_, _, stderr = runCommand(t, "import", "--storage.path="+file, os.DevNull)
	if !strings.Contains(stderr, file+" is the database of another program") {
		t.Errorf("import did not warn: %s", stderr)
	}
}
