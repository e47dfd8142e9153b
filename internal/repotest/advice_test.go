package repotest

import (
	"regexp"
	"strings"
	"testing"
)

// People repeat a runbook when it has not helped, and by then the first backup may be the only good one.
func TestRunbooksNeverOverwriteABackup(t *testing.T) {
	fixedName := regexp.MustCompile("snapshot save ([^\"`\n]+\\.db)")
	for path, text := range documents(t) {
		if !strings.Contains(path, "runbooks") {
			continue
		}

		for _, match := range fixedName.FindAllStringSubmatch(text, -1) {
			if movedAside := strings.Contains(text, "mv "+match[1]+" "); !movedAside {
				t.Errorf("%s: %q overwrites an earlier backup", path, match[0])
			}
		}
	}
}

func TestDocumentsDeleteKeysOnlyAfterASuccessfulBackup(t *testing.T) {
	deletion := regexp.MustCompile(`(?m)^(.*)(ctl (del --prefix|rm --recursive|lease revoke) |xargs .*kubectl delete)`)
	backup := regexp.MustCompile(`(snapshot save|mktemp).*&&`)
	for path, text := range documents(t) {
		for _, match := range deletion.FindAllStringSubmatch(strings.ReplaceAll(text, "&&\n", "&&"), -1) {
			if !backup.MatchString(match[1]) {
				t.Errorf("%s: %q does not depend on a backup", path, match[0])
			}
		}
	}
}
