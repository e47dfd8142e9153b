package backup

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// nightly is a directory that a job writes to, and a finder that watches it.
type nightly struct {
	*testing.T
	Finder

	dir Directory
}

func newNightly(t *testing.T) *nightly { return &nightly{T: t, dir: At(t.TempDir())} }

func (n *nightly) write(name string, day int, content []byte) {
	n.Helper()
	writeFiles(n.T, n.dir.root, map[string][]byte{name: content})
	must(n.T, os.Chtimes(n.dir.Path(name), mayDay(day), mayDay(day)))
}

func (n *nightly) wantNewest(day int, of Owner) State {
	n.Helper()
	s, err := n.Scan(n.Context(), n.dir, of)
	if err != nil || !s.Last.Equal(mayDay(day)) {
		n.Errorf("the newest backup is of %v, want day %d: %v", s.Last, day, err)
	}
	return s
}

func timedName(day int) string { return mayDay(day).Format("etcd-20060102T150405Z.db") }

// gzipNamed compresses as gzip does with a file, whose name and time it stores.
func gzipNamed(day int, content []byte) []byte {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	w.Name, w.ModTime = timedName(day), mayDay(day)
	_, _ = w.Write(content)
	_ = w.Close()
	return b.Bytes()
}

// forms are the ways in which a job may store a snapshot on a day.
var forms = map[string]func(day int, snapshot []byte) []byte{
	"plain": func(_ int, b []byte) []byte { return b },
	"gzip":  gzipNamed,
	"zstd":  func(_ int, b []byte) []byte { return zstandard(b) },
	"zip":   func(day int, b []byte) []byte { return zipped(timedName(day), b) },
	"tar":   func(day int, b []byte) []byte { return tarred(timedName(day), b) },
}

var movedOn = Owner{Revision: 9000, Seen: mayDay(20)}

func TestCopyIsRecognisedInAnyOtherForm(t *testing.T) {
	snapshot := snapshotAt(t, 500, 0)
	for kind, content := range map[string][]byte{"snapshot": snapshot, "database": snapshot[:len(snapshot)-HashSize]} {
		for original, first := range forms {
			for form, second := range forms {
				t.Run(kind+"/"+original+"/"+form, func(t *testing.T) {
					n := newNightly(t)
					n.write(timedName(1), 1, first(1, content))
					n.write(timedName(4), 4, second(4, content))

					if s := n.wantNewest(1, movedOn); s.Count != 2 || !slices.Equal(s.NewerCopies, []time.Time{mayDay(4)}) {
						t.Errorf("%+v", s)
					}
					n.wantNewest(4, Owner{Revision: 500, Seen: mayDay(20)})
				})
			}
		}
	}
}

// After a defragmentation, the first pages of two databases can be equal although their data differs.
func TestEqualFirstPagesMakeNoCopy(t *testing.T) {
	first := snapshotAt(t, 500, 0)
	second := slices.Concat(first[:firstPagesSize], snapshotAt(t, 501, 0)[firstPagesSize:])
	for _, pack := range forms {
		n := newNightly(t)
		n.write(timedName(1), 1, pack(1, first))
		n.write(timedName(2), 2, pack(2, second))
		n.wantNewest(2, movedOn)
	}
}

func TestIdleWeekendStillCountsOnMonday(t *testing.T) {
	const friday, sunday, tuesday = 1, 3, 5
	weekend := IdlePeriod{Revision: 20, From: mayDay(friday).Add(-time.Hour), Until: mayDay(sunday).Add(time.Hour)}
	monday := Owner{Revision: 40, Seen: mayDay(20), Idle: []IdlePeriod{weekend}}

	for name, content := range map[string][]byte{
		"etcd.db":    snapshotAt(t, 20, 0),
		"etcd.db.xz": append([]byte("\xfd7zXZ\x00"), noise(1<<17)...), // Its revision is unknown.
	} {
		n := newNightly(t)
		for day := friday; day <= sunday; day++ {
			n.write(fmt.Sprint(day, "/", name), day, content)
		}
		n.wantNewest(sunday, monday)
		n.wantNewest(sunday, movedOn) // The period has been displaced.

		n.write(fmt.Sprint(tuesday, "/", name), tuesday, content)
		n.wantNewest(sunday, monday)

		n.Finder = Finder{} // A new process has no evidence of the weekend.
		n.wantNewest(friday, movedOn)
	}
}

func TestOriginalIsRememberedAfterItsRemoval(t *testing.T) {
	snapshot := snapshotAt(t, 20, 0)
	for _, pack := range forms {
		n := newNightly(t)
		for day := 1; day <= 3; day++ {
			n.write(timedName(day), day, pack(day, snapshot))
			n.wantNewest(1, movedOn)
			n.wantNewest(1, movedOn)

			must(t, os.Remove(n.dir.Path(timedName(day))))
			_, err := n.Scan(t.Context(), n.dir, movedOn)
			must(t, err)
		}
	}
}

type countedOpens struct {
	Directory

	count *atomic.Int64
}

func (c countedOpens) Open(ctx context.Context, name string) (Content, error) {
	f, err := c.Directory.Open(ctx, name)
	if !strings.HasSuffix(name, RecordSuffix) {
		c.count.Add(1)
	}
	return f, err
}

func TestCopiesAreComparedOnlyOnce(t *testing.T) {
	n, snapshot := newNightly(t), snapshotAt(t, 20, 0)
	for day := 1; day <= 3; day++ {
		n.write(timedName(day), day, gzipNamed(day, snapshot))
	}

	size := int64(len(gzipNamed(3, snapshot)))
	record(t, n.dir.Path(timedName(3)), Record{TakenAt: mayDay(3), Size: size}) // Old records have no tail.

	opens := countedOpens{n.dir, new(atomic.Int64)}
	for _, want := range []int64{6, 0} {
		s, err := n.Scan(t.Context(), opens, movedOn)
		if got := opens.count.Swap(0); err != nil || got != want || !s.Last.Equal(mayDay(1)) {
			t.Errorf("%d files were opened, want %d: %+v, %v", got, want, s, err)
		}
	}
}
