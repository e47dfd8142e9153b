package backup

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
	"slices"
	"strings"
	"time"
)

const (
	// unpackingBudget is the time after which a scan stops unpacking further files. The next scan continues
	// with the rest.
	unpackingBudget = 10 * time.Second
	// unpackingTimeout limits the time for unpacking one file, so that a scan always finishes. A file that
	// takes longer counts as untested.
	unpackingTimeout = 3 * time.Minute
)

// Stem returns the name of a backup without compression and archive extensions.
func Stem(name string) string {
	for _, end := range []string{".gz", ".bz2", ".zst", ".zip", ".tgz", ".tar"} {
		name = strings.TrimSuffix(name, end)
	}
	return name
}

// originalNames returns the names that a backup may have had before it was compressed or archived.
func originalNames(name string) []string {
	if Stem(name) == name {
		return nil
	}
	return []string{Stem(name), Stem(name) + ".db"}
}

// inheritRecords handles backups that were compressed or archived after they were taken: it gives each one
// the record of its original file, newest backup first. A matching name is not enough: the unpacked content
// must have the SHA-256 given in the record. Only a doubt passes by name, for as long as the content is unknown.
func (d Directory) inheritRecords(ctx context.Context, findings []scanResult) {
	var packed []*scanResult
	for i := range findings {
		if f := &findings[i]; f.backup() && f.record.Damage == "" && !f.record.SavedByUs() && Stem(f.file.Name) != f.file.Name {
			packed = append(packed, f)
		}
	}
	slices.SortFunc(packed, func(a, b *scanResult) int { return Compare(b.record, a.record) })

	began := time.Now()
	for _, f := range packed {
		for _, original := range originalNames(f.file.Name) {
			r, _, err := readFirst(ctx, locations(d, original))
			hasOwnRecord := f.record.SHA256 != "" // A test of the packed file knew nothing of the original.
			if err != nil || r.SHA256 == "" || r.TakenAt.IsZero() || hasOwnRecord && !r.SavedByUs() {
				continue
			}

			if !f.unpacked && time.Since(began) < unpackingBudget {
				f.contentSHA256, f.unpacked = d.contentHash(ctx, f.file)
			}
			if f.contentSHA256 == "" {
				f.record.Doubt = cmp.Or(f.record.Doubt, r.Doubt)
			}
			if f.contentSHA256 == r.SHA256 {
				r.Size, r.SHA256, r.Tail, r.Head, r.Replaces = f.file.Size, f.record.SHA256, "", "", nil // these fields describe the original file
				if hasOwnRecord {
					ClearDamage(&r)
					r.ProvenAt, r.Keys = f.record.ProvenAt, f.record.Keys
				}
				f.record, f.recordErr = r, nil
				break
			}
		}
	}
}

// contentHash returns the SHA-256 of the database in a packed file, or "" if it is damaged or
// takes too long. final is false if the file could not be read this time.
func (d Directory) contentHash(ctx context.Context, file File) (sum string, final bool) {
	f, err := os.Open(d.Path(file.Name))
	if err != nil {
		return "", false
	}

	limit, cancel := context.WithTimeout(ctx, unpackingTimeout)
	defer cancel()
	context.AfterFunc(limit, func() { _ = f.Close() }) // closing the file also aborts the read

	r, h := &errorTrackingReader{ReaderAt: f}, sha256.New()
	database, err := FindDatabase(r, file.Size)
	if err == nil {
		defer database.Close()
		_, err = io.Copy(h, database)
	}
	if err != nil {
		slow := limit.Err() != nil && ctx.Err() == nil
		return "", slow || r.err == nil
	}
	return hex.EncodeToString(h.Sum(nil)), true
}
