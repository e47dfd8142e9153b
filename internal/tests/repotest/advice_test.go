package repotest

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

// People repeat a runbook when it has not helped, and by then the first backup may be the only good one.
func TestRunbooksNeverOverwriteABackup(t *testing.T) {
	backup := regexp.MustCompile(`snapshot save (\S+)`)
	fixedName := regexp.MustCompile("^[^\"`]+\\.db")
	eachMatch(t, backup, func(path, text string, match []string) {
		name := fixedName.FindString(match[1])
		movedAside := strings.Contains(text, "mv "+name+" ")
		if strings.Contains(path, "runbooks") && name != "" && !movedAside {
			t.Errorf("%s: %q overwrites an earlier backup", path, match[0])
		}
	})
}

func TestDocumentsDeleteKeysOnlyAfterASuccessfulBackup(t *testing.T) {
	deletion := regexp.MustCompile(`(?m)^(.*)(ctl (del (\S+ )?--(prefix|from-key)|rm --recursive|lease revoke )|xargs .*kubectl delete)`)
	backup := regexp.MustCompile(`(snapshot save|mktemp).*&&`)
	eachMatch(t, deletion, func(path, _ string, match []string) {
		if !backup.MatchString(match[1]) {
			t.Errorf("%s: %q does not depend on a backup", path, match[0])
		}
	})
}

// A compaction makes earlier deletions final, but may also be what repairs a full disk. The backup must
// not take the room for that repair.
func TestRunbooksTryABackupBeforeACompaction(t *testing.T) {
	block := regexp.MustCompile("```sh\n([^`]*)ctl (--\\S+ )?(compact|repair nospace\n)")
	attempt := regexp.MustCompile(`(snapshot save .*--leave-room|df -Pk .*&&.*snapshot save) .* \|\| `)
	eachMatch(t, block, func(path, _ string, match []string) {
		if strings.Contains(path, "runbooks") && !attempt.MatchString(match[1]) {
			t.Errorf("%s: %q does not first try a backup that leaves room", path, match[0])
		}
	})
}

// eachMatch calls check for each match in the documents, in which chained commands are one line. Without any
// match, the expression is outdated.
func eachMatch(t *testing.T, expression *regexp.Regexp, check func(path, text string, match []string)) {
	t.Helper()
	joinChains := strings.NewReplacer("&&\n", "&&", "||\n", "||")
	matched := false
	for path, text := range documents(t) {
		for _, match := range expression.FindAllStringSubmatch(joinChains.Replace(text), -1) {
			matched = true
			check(path, text, match)
		}
	}

	if !matched {
		t.Errorf("no document matches %s", expression)
	}
}

// In revision mode, etcd reads a retention of 1h as trillions of revisions, and never compacts again.
func TestNoCompactionRetentionStandsWithoutItsMode(t *testing.T) {
	retention := regexp.MustCompile(`--auto-compaction-retention|auto-compaction-retention[:=]|AUTO_COMPACTION_RETENTION|autoCompactionRetention`)
	mode := regexp.MustCompile(`(?i)auto.?compaction.?mode`)
	shipped := regexp.MustCompile(`\.(go|md|ya?ml|json|tpl|tmpl|txt|html|sh|service)$`)
	forTests := regexp.MustCompile(`_test\.go$|testdata|testsupport|CHANGELOG`)

	var inGo []string
	walk(t, func(path string, d fs.DirEntry) {
		if d.IsDir() || !shipped.MatchString(path) || forTests.MatchString(path) {
			return
		}
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}

		lines := strings.Split(string(text), "\n")
		for i, line := range lines {
			if !retention.MatchString(line) || strings.HasPrefix(strings.TrimSpace(line), "//") {
				continue
			}
			if strings.HasSuffix(path, ".go") {
				inGo = append(inGo, path)
			}
			if !mode.MatchString(line) && !mode.MatchString(lines[max(i-1, 0)]) {
				t.Errorf("%s:%d names the retention without the mode", path, i+1)
			}
		}
	})

	if len(inGo) != 1 {
		t.Errorf("exactly one function must word the advice on compaction, but it is in %q", inGo)
	}
}
