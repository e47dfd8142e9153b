package backup

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/klauspost/compress/zstd"
)

// MarkDamaged notes in a record that its file on disk cannot be restored in its current state.
func MarkDamaged(ctx context.Context, r *Record, file string, reason error) error {
	at, name := Of(file)
	f, err := at.Stat(ctx, name)
	if err != nil {
		return err
	}
	tail, err := readTail(ctx, at, f)
	if err != nil {
		return err
	}

	r.Damage, r.DamagedSize, r.DamagedTail = reason.Error(), f.Size, tail
	r.DamagedTime = f.Time.UTC()
	return nil
}

// ClearDamage undoes [MarkDamaged].
func ClearDamage(r *Record) {
	r.Damage, r.DamagedSize, r.DamagedTail = "", 0, ""
	r.DamagedTime = time.Time{}
}

// timePrecision allows for object stores, which report fractions of a second only in their listings.
const timePrecision = time.Second

// damageAppliesTo reports whether this very file was found to be damaged. An empty tail means unknown.
func (r Record) damageAppliesTo(file File, tail string) bool {
	// Tar archives and copied databases end with zeros, so only the time distinguishes one from the next.
	blankTail := strings.Trim(r.DamagedTail, "0") == ""
	rewritten := !r.DamagedTime.IsZero() && file.Time.After(r.DamagedTime.Add(timePrecision))
	if blankTail && rewritten {
		return false
	}
	return r.Damage != "" && r.DamagedSize == file.Size && (tail == "" || r.DamagedTail == tail)
}

// ExceedsLimit reports whether a file could not be read because it unpacks to more than we allow.
func ExceedsLimit(err error) bool {
	return errors.Is(err, errUnpackedLimit) || errors.Is(err, zstd.ErrWindowSizeExceeded) || errors.Is(err, zstd.ErrDecoderSizeExceeded)
}

// IsBrokenPacking reports whether [FindDatabase] failed while it was unpacking a format that it knows.
func IsBrokenPacking(err error) bool {
	_, sealed := errors.AsType[*SealedError](err)
	return err != nil && !sealed && !errors.Is(err, ErrNoDatabase)
}
