package main

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// The token is printed, and only its hash is in the file.
func TestTokenCommandPrintsTokenAndStoresOnlyHash(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens")
	for i, name := range []string{"prometheus", "ci"} {
		code, out, errs := runCommand(t, "token", name, "--group=robots", "--file="+file)
		text, err := os.ReadFile(file)
		if code != 0 || errs != "" || err != nil {
			t.Fatalf("exit %d, %s, %v", code, errs, err)
		}
		list, err := config.ParseTokens(text)
		if err != nil || len(list) != i+1 || list[i].Name != name || strings.Contains(string(text), strings.TrimSpace(out)) || len(out) < 30 {
			t.Errorf("%q is in the file as\n%s%v", out, text, err)
		}
	}
	if code, out, _ := runCommand(t, "token", "ci", "--file="+file); code != 1 || out != "" {
		t.Errorf("a duplicate name: exit %d, %s", code, out)
	}
	for _, name := range []string{"a b", "#a", ""} {
		if code, _, _ := runCommand(t, "token", name); code != 2 {
			t.Errorf("the name %q: exit %d", name, code)
		}
	}
	if code, out, line := runCommand(t, "token", "ci"); code != 0 || !strings.Contains(line, "\nci ") || strings.Contains(line, strings.TrimSpace(out)) {
		t.Errorf("without a file: exit %d, %s, %s", code, out, line)
	}
}

func TestTokenThatCannotBeShownIsNotStored(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens")
	const before = "# Our robots"
	write(t, file, before)
	_, line, _ := config.NewToken("ci", nil)

	err := appendToken(file, line, func() error { return io.ErrClosedPipe })

	if after, _ := os.ReadFile(file); !errors.Is(err, io.ErrClosedPipe) || string(after) != before {
		t.Errorf("the file contains %q after the error %v", after, err)
	}
}
