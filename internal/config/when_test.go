package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

var validConditions = map[string]string{
	"":                                 "[] 0s",
	"for 5m":                           "[] 5m0s",
	"for 5 m":                          "[] 5m0s",
	"reclaimable > 0.3":                "[reclaimable > 0.3] 0s",
	"reclaimable > 30%":                "[reclaimable > 0.3] 0s",
	"reclaimable > 30 % for 1h30m":     "[reclaimable > 0.3] 1h30m0s",
	"reclaimable>33.3%":                "[reclaimable > 0.333] 0s",
	"reclaimable >.3 and in_use<5e-1":  "[reclaimable > 0.3 in_use < 0.5] 0s",
	"in_use > 0.3\tand  in_use < 0.5":  "[in_use > 0.3 in_use < 0.5] 0s",
	"wal_fsync > 100ms for 2d":         "[wal_fsync > 0.1] 48h0m0s",
	"wal_fsync>100 ms":                 "[wal_fsync > 0.1] 0s",
	"wal_fsync > 0.1":                  "[wal_fsync > 0.1] 0s",
	"wal_fsync > 1 and wal_fsync < 1m": "[wal_fsync > 1 wal_fsync < 60] 0s",
}

var mistakenConditions = map[string]string{
	"reclaimable > 30s":                   "is a duration: write a fraction of the quota, such as 30% or 0.3",
	"reclaimable > 300ms":                 "is a duration: write a fraction of the quota",
	"reclaimable > 500MiB":                "is a size: write a fraction of the quota",
	"database > 2 GB":                     "is a size: write a fraction of the quota",
	"reclaimable > 0,3":                   "has a comma instead of a decimal point: write a fraction of the quota",
	"reclaimable > 30":                    "write 30% if you mean percent",
	"reclaimable > 500000000":             "is not below 100%",
	"reclaimable > 100%":                  "is not below 100%",
	"reclaimable > 0":                     "is not above 0",
	"reclaimable > -5%":                   "is not above 0",
	"reclaimable > NaN":                   "is not a number",
	"reclaimable > 3 0%":                  "is not a condition",
	"reclaimable > 30%%":                  "cannot be parsed",
	"wal_fsync > 30%":                     "is a percentage: write a duration such as 100ms",
	"wal_fsync > 0,1s":                    "has a comma",
	"wal_fsync > 100":                     "write 100ms if you mean milliseconds",
	"wal_fsync > 100m":                    "can never be exceeded",
	"wal_fsync > inf":                     "is not a positive number",
	"reclaimable >= 0.3":                  `uses the unsupported operator ">=": write >`,
	"reclaimable≤0.3":                     "write <",
	"reclaimable == 0.3":                  "write > or <",
	"reclaimable > 0.3 or database > 0.5": `can only be joined with "and"`,
	"reclaimable > 0.3||database > 0.5":   `can only be joined with "and"`,
	"reclaimable > 0.3 && database > 0.5": `write "and"`,
	"reclaimable > 0.3 AND in_use > 0.5":  `write "and"`,
	"reclaimable > 0.3, database > 0.5":   `join them with "and"`,
	"reclaimable > 0.3 and":               "is not a condition",
	"reclaimable":                         "is not a condition",
	"reclaimabel > 0.3":                   `did you mean "reclaimable"?`,
	"reclaimable > 0.3 for 1s":            "is less than 1m",
	"reclaimable > 0.3 for 30":            "write 30m for minutes",
	"reclaimable > 0.3 for ever":          `needs a duration after "for", such as 30m`,
	"reclaimable > 0.3 for":               `needs a duration after "for", such as 30m`,
	"for 1 5m":                            `needs a duration after "for", such as 30m`,
	"for 5m and reclaimable > 0.3":        "after the last comparison",
	"in_use > 50% and in_use < 0.5":       "can never be true: in_use cannot be both above 0.5 and below 0.5",
	"in_use > 50% and database < 40%":     "must be above the in_use limit",

	"database > 50% and in_use < 20% and reclaimable < 20%": "below the sum of their limits",
}

func TestParseWhen(t *testing.T) {
	for text, want := range validConditions {
		if w, err := ParseWhen(text); err != nil || fmt.Sprint(w.All, w.For) != want {
			t.Errorf("%q: %v, %v, want %s", text, w, err, want)
		}
	}
	for text, want := range mistakenConditions {
		if _, err := ParseWhen(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

// FuzzParseWhen: an error is one short line, and what is accepted is in range and reads back the same.
func FuzzParseWhen(f *testing.F) {
	for _, seeds := range []map[string]string{validConditions, mistakenConditions} {
		for text := range seeds {
			f.Add(text)
		}
	}
	f.Fuzz(func(t *testing.T, text string) {
		w, err := ParseWhen(text)
		if err != nil {
			if strings.ContainsAny(err.Error(), "\n\r\x1b") || len(err.Error()) > 1000 {
				t.Fatalf("%q: %q", text, err)
			}
			return
		}

		for _, c := range w.All {
			if !slices.Contains(Figures, c.Figure) || checkPositive(c.Limit) != nil || c.IsQuotaFraction() && c.Limit >= 1 {
				t.Fatalf("%q: %v", text, c)
			}
		}
		printed := strings.Join(lists.MapNonNil(w.All, Comparison.String), " and ")
		if w.For != 0 {
			printed += " for " + w.For.String()
		}
		again, err := ParseWhen(printed)
		if err != nil || !slices.Equal(again.All, w.All) || again.For != w.For || w.For < 0 || w.For > 7*24*time.Hour {
			t.Fatalf("%q is printed as %q, which is %v, %v", text, printed, again, err)
		}
	})
}
