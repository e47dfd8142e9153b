package promise

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// history has the promises of one kind, and the exceptions.
type history struct {
	releases   []string // in order
	promises   []*Promise
	exceptions []*exception
}

// exception is a promise that is not kept, or several if the name contains *, which
// stands for any text. Those in lost.txt were lost in that release; those in
// corrections.txt, since the last one.
type exception struct {
	file, kind, name string
	names            *regexp.Regexp
	before           int // it excuses releases before this one, by index
	used             bool
}

const corrections = "corrections.txt"

// read returns the promises of one kind that any release has made, with their exceptions.
func read(dir, kind string) (*history, error) {
	l, err := readLedger(dir, kind)
	if err != nil {
		return nil, err
	}
	if len(l.madeBy) == 0 {
		return nil, fmt.Errorf("no release has recorded %s", ledgerFile(dir, kind))
	}

	h := &history{}
	for _, promise := range l.promises() {
		name, meaning, _ := strings.Cut(promise, "\t")
		releases := l.madeBy[promise]
		h.promises = append(h.promises, &Promise{Kind: kind, Name: name, Meaning: meaning, Since: releases[0], Last: releases[len(releases)-1]})
	}

	// The entries are sorted by name, which begins with the date.
	entries, err := os.ReadDir(filepath.Join(dir, "released"))
	if err != nil {
		return nil, err
	}
	for i, e := range entries {
		h.releases = append(h.releases, e.Name())
		if err := h.except(dir, filepath.Join("released", e.Name(), "lost.txt"), kind, i); err != nil {
			return nil, err
		}
	}
	return h, h.except(dir, corrections, kind, len(entries))
}

// lines calls do with the fields of each line. A file that does not exist is empty.
func lines(path string, do func(fields []string) error) error {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for i, line := range strings.Split(string(text), "\n") {
		line = strings.TrimRight(line, "\r")
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		if err := do(strings.Split(line, "\t")); err != nil {
			return fmt.Errorf("%s:%d: %w", path, i+1, err)
		}
	}
	return nil
}

func (h *history) except(dir, file, kind string, before int) error {
	return lines(filepath.Join(dir, file), func(fields []string) error {
		if len(fields) != 3 || fields[2] == "" {
			return errors.New("want a kind, a name and a reason, separated by tabs")
		}
		if fields[0] == kind {
			names := regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(fields[1]), `\*`, ".*") + "$")
			h.exceptions = append(h.exceptions, &exception{file: file, kind: kind, name: fields[1], names: names, before: before})
		}
		return nil
	})
}

// excused returns the exception for a promise, nil if there is none.
func (h *history) excused(p *Promise) *exception {
	last := slices.Index(h.releases, p.Last)
	for _, e := range h.exceptions {
		if last < e.before && e.names.MatchString(p.Name) {
			return e
		}
	}
	return nil
}

// problems returns a sentence for each promise that is broken without a reason.
func (h *history) problems(broken func(Promise) string) []string {
	var out []string
	for _, p := range h.promises {
		how := broken(*p)
		if how == "" {
			continue
		}
		if e := h.excused(p); e != nil {
			e.used = true
			continue
		}
		out = append(out, fmt.Sprintf("%s: %s, promised since %s, %s. Bring it back, or add an alias. If it was wrong, add it with the reason to internal/testsupport/promise/%s.",
			p.Kind, p.Name, p.Since, how, corrections))
	}
	return out
}

// needless returns a sentence for each exception whose promises are all kept. Call it
// after problems.
func (h *history) needless() []string {
	var out []string
	for _, e := range h.exceptions {
		if !e.used {
			out = append(out, fmt.Sprintf("%s: %s is as promised again. Delete its line in internal/testsupport/promise/%s, so that it stays.", e.kind, e.name, e.file))
		}
	}
	return out
}
