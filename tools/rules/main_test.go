package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

func TestBundledRuleFilesAreUpToDate(t *testing.T) {
	for file, dir := range sourceDirs {
		want, err := assemble(filepath.Join("../../rules", dir))
		if err != nil {
			t.Fatal(err)
		}

		got, err := os.ReadFile(filepath.Join("../../rules", file))
		if err != nil {
			t.Fatal(err)
		}
		if string(got) != want {
			t.Errorf("rules/%s differs from its subjects: edit rules/%s, and run make generate", file, dir)
		}
	}
}

func TestAssembleRejectsUnlistedOrInvalidSources(t *testing.T) {
	for want, c := range map[string]struct{ listed, subject string }{
		"does not list quorum.yml":     {listed: "", subject: groupsKey},
		"space.yml":                    {listed: "quorum.yml space.yml", subject: groupsKey},
		"quorum.yml:1: the first line": {listed: "quorum.yml", subject: "rules:\n"},
		"quorum.yml:2: ${typo} has":    {listed: "quorum.yml", subject: groupsKey + "${typo}"},
		"quorum.yml:2: ${loop} refers": {listed: "quorum.yml", subject: groupsKey + "${loop}"},
		"quorum.yml:3: ${runbook} has": {listed: "quorum.yml", subject: groupsKey + "  - alert: EtcdWithoutRunbook\n${runbook}"},
	} {
		dir := t.TempDir()
		files := fstest.MapFS{
			phrasesFile:      {Data: []byte("loop: ${loop}")},
			"set/index.txt":  {Data: []byte("# Rules.\n\n" + c.listed)},
			"set/quorum.yml": {Data: []byte(c.subject)},
		}
		if err := os.CopyFS(dir, files); err != nil {
			t.Fatal(err)
		}

		if _, err := assemble(filepath.Join(dir, "set")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}
