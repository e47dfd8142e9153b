package ruletest

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// To know when a page fires, a reviewer must read its expression and those of all records behind it.
const medianBytesBehindPage, mostBytesBehindPage = 2000, 8000

func TestPagesStayShortEnoughToReview(t *testing.T) {
	all := rulesOf(t, exporterRules)
	records := map[string]string{}
	for _, r := range all {
		records[r.Record] = bare(r.Expr)
	}

	var sizes []int
	for _, r := range all {
		if r.Labels["severity"] != "critical" {
			continue
		}
		behind := map[string]string{r.Alert: bare(r.Expr)}
		addRecordsOf(bare(r.Expr), records, behind)

		size := len(strings.Join(slices.Collect(maps.Values(behind)), ""))
		if sizes = append(sizes, size); size > mostBytesBehindPage {
			t.Errorf("%s rests on %d bytes, want at most %d: %v", r.Alert, size, mostBytesBehindPage, slices.Sorted(maps.Keys(behind)))
		}
	}

	slices.Sort(sizes)
	if median := (sizes[(len(sizes)-1)/2] + sizes[len(sizes)/2]) / 2; median > medianBytesBehindPage {
		t.Errorf("the median page rests on %d bytes, want at most %d: %v", median, medianBytesBehindPage, sizes)
	}
}

// addRecordsOf adds the records that an expression reads to found, and those that these read.
func addRecordsOf(expr string, records, found map[string]string) {
	for _, name := range recorded.FindAllString(expr, -1) {
		if _, isKnown := found[name]; !isKnown {
			found[name] = records[name]
			addRecordsOf(records[name], records, found)
		}
	}
}

var comments = regexp.MustCompile(`(?m)#.*$`)

// bare returns an expression without its comments and its layout.
func bare(expr string) string {
	words := strings.Fields(comments.ReplaceAllString(expr, ""))
	return strings.NewReplacer("( ", "(", " )", ")").Replace(strings.Join(words, " "))
}
