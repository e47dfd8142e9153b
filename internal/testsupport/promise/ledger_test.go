package promise

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestLedgerStoresEachPromiseOnce(t *testing.T) {
	dir := tree(t, map[string]string{"interfaces/flags.txt": ""})
	for _, release := range []struct {
		name  string
		offer Offer
	}{
		{"1_a", Offer{"--kept": "", "--changed": "default 1", "--restored": ""}},
		{"2_b", Offer{"--kept": "", "--changed": "default 1"}},
		{"3_c", Offer{"--kept": "", "--changed": "default 2", "--restored": ""}},
	} {
		if err := recordOffer(dir, "flags", release.name, release.offer); err != nil {
			t.Fatal(err)
		}
	}

	want := "releases\t1_a\t2_b\t3_c\n" +
		"a..b\t--changed\tdefault 1\n" +
		"c..\t--changed\tdefault 2\n" +
		"a..\t--kept\n" +
		"a..a,c..\t--restored\n"
	if got, err := os.ReadFile(ledgerFile(dir, "flags")); err != nil || string(got) != want {
		t.Errorf("%v:\n%s\nwant:\n%s", err, got, want)
	}
}

func TestRerecordedReleaseCannotDropPromises(t *testing.T) {
	dir := tree(t, map[string]string{"interfaces/flags.txt": "releases\t1_a\t2_b\na..\t--kept\tlist\n"})

	for _, offer := range []Offer{{}, {"--kept": "text"}} {
		if err := recordOffer(dir, "flags", "1_a", offer); err == nil || !strings.Contains(err.Error(), "never rewritten") {
			t.Errorf("%v: %v", offer, err)
		}
	}
	if err := recordOffer(dir, "flags", "1_a", Offer{"--kept": "list", "--overlooked": ""}); err != nil {
		t.Fatal(err)
	}

	want := "releases\t1_a\t2_b\na..\t--kept\tlist\na..a\t--overlooked\n"
	if got, err := os.ReadFile(ledgerFile(dir, "flags")); err != nil || string(got) != want {
		t.Errorf("%v:\n%s\nwant:\n%s", err, got, want)
	}
}

func TestLedgerErrorsNameTheLine(t *testing.T) {
	for line, want := range map[string]string{
		"a..":         "want releases and a name",
		"a\t--new":    `"a" is not a range`,
		"x..\t--new":  `"x.." is not a range`,
		"a..x\t--new": `"a..x" is not a range`,
		"b..a\t--new": `"b..a" is not a range`,
		"b..\t--kept": `"--kept" is listed twice`,
	} {
		dir := tree(t, map[string]string{"interfaces/flags.txt": "releases\t1_a\t2_b\na..\t--kept\n" + line})
		if _, err := readLedger(dir, "flags"); err == nil || !strings.Contains(err.Error(), "flags.txt:3: "+want) {
			t.Errorf("%q: %v, want %s", line, err, want)
		}
	}
}

// Recording a release rewrites these files, so reading and writing them must lose nothing.
func TestLedgerFilesRoundTripUnchanged(t *testing.T) {
	files, err := filepath.Glob(ledgerFile(Dir(t), "*"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no ledgers: %v", err)
	}
	for _, file := range files {
		l, err := readLedger(Dir(t), strings.TrimSuffix(filepath.Base(file), ".txt"))
		if err != nil {
			t.Fatal(err)
		}
		if text, err := os.ReadFile(file); err != nil || string(text) != string(l.text()) {
			t.Errorf("%s changes when it is written again: %v", file, err)
		}
	}
}
