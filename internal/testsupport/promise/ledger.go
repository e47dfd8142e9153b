package promise

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// ledger holds the promises of one kind that any release has made. Its file stores each promise once:
//
//	releases	2026-12-27_1.0.0	2026-12-29_1.1.0	2026-12-31_1.2.0
//	1.0.0..	--endpoints	list
//	1.0.0..1.1.0	--timeout	default 5s
//	1.2.0..	--timeout	default 10s
//
// The first line lists the releases that recorded this kind. Every other line begins with the releases
// that made the promise, as ranges separated by commas. A range without an end includes the latest
// release, so recording a release changes only the lines that differ.
type ledger struct {
	releases []string            // oldest first
	madeBy   map[string][]string // the releases of each promise, oldest first, by its name, a tab and its meaning
}

const ledgerHeader = "releases"

func ledgerFile(dir, kind string) string { return filepath.Join(dir, "interfaces", kind+".txt") }

// readLedger returns an empty ledger if no release has recorded the kind.
func readLedger(dir, kind string) (*ledger, error) {
	l := &ledger{madeBy: map[string][]string{}}
	err := lines(ledgerFile(dir, kind), func(fields []string) error {
		if fields[0] == ledgerHeader {
			l.releases = fields[1:]
			return nil
		}

		promise := strings.Join(fields[1:], "\t")
		if promise == "" {
			return errors.New("want releases and a name, separated by a tab")
		}
		if l.madeBy[promise] != nil {
			return fmt.Errorf("%q is listed twice", promise)
		}

		releases, err := l.parseRanges(fields[0])
		l.madeBy[promise] = releases
		return err
	})
	return l, err
}

// versionOf returns the name of a release without its date.
func versionOf(release string) string {
	_, version, _ := strings.Cut(release, "_")
	return version
}

func (l *ledger) parseRanges(text string) ([]string, error) {
	indexOf := func(version string) int {
		return slices.IndexFunc(l.releases, func(release string) bool { return versionOf(release) == version })
	}

	var releases []string
	for part := range strings.SplitSeq(text, ",") {
		from, to, isRange := strings.Cut(part, "..")
		first, last := indexOf(from), len(l.releases)-1
		if to != "" {
			last = indexOf(to)
		}
		if !isRange || first < 0 || last < first {
			return nil, fmt.Errorf("%q is not a range of the releases in the first line", part)
		}
		releases = append(releases, l.releases[first:last+1]...)
	}
	return releases, nil
}

func (l *ledger) formatRanges(releases []string) string {
	included := func(i int) bool { return i >= 0 && slices.Contains(releases, l.releases[i]) }

	var ranges []string
	for i, release := range l.releases {
		if !included(i) {
			continue
		}
		if !included(i - 1) {
			ranges = append(ranges, versionOf(release)+"..")
		}
		if isLatest := i == len(l.releases)-1; !isLatest && !included(i+1) {
			ranges[len(ranges)-1] += versionOf(release)
		}
	}
	return strings.Join(ranges, ",")
}

// record adds the promises of a release. A release may be recorded again to add promises that it has
// always kept, but never to withdraw one.
func (l *ledger) record(release string, offer Offer) error {
	offered := offer.promises()
	for _, promise := range l.promises() {
		if slices.Contains(l.madeBy[promise], release) && !slices.Contains(offered, promise) {
			return fmt.Errorf("a recorded release is never rewritten: %s has promised %q", release, promise)
		}
	}

	l.releases = withRelease(l.releases, release)
	for _, promise := range offered {
		l.madeBy[promise] = withRelease(l.madeBy[promise], release)
	}
	return nil
}

// withRelease keeps the releases in order. Their names begin with the date.
func withRelease(releases []string, release string) []string {
	at, found := slices.BinarySearch(releases, release)
	if found {
		return releases
	}
	return slices.Insert(releases, at, release)
}

func (l *ledger) promises() []string { return slices.Sorted(maps.Keys(l.madeBy)) }

func (l *ledger) text() []byte {
	text := fmt.Appendf(nil, "%s\t%s\n", ledgerHeader, strings.Join(l.releases, "\t"))
	for _, promise := range l.promises() {
		text = fmt.Appendf(text, "%s\t%s\n", l.formatRanges(l.madeBy[promise]), promise)
	}
	return text
}

// recordOffer adds a release's promises of one kind to the file for that kind.
func recordOffer(dir, kind, release string, offer Offer) error {
	l, err := readLedger(dir, kind)
	if err != nil {
		return err
	}
	if err := l.record(release, offer); err != nil {
		return err
	}
	return os.WriteFile(ledgerFile(dir, kind), l.text(), 0o644)
}
