package backup

import (
	"context"
	"errors"

	"github.com/klauspost/compress/zstd"
)

// MarkDamaged notes in a record that its file on disk cannot be restored in its current state.
func MarkDamaged(ctx context.Context, r *Record, file string, reason error) error {
	at, name := Of(file)
	f, err := at.Stat(ctx, name)
	if err != nil {
		return err
	}
	tail, err := readEnd(ctx, at, f, Tail)
	if err != nil {
		return err
	}

	head := ""
	if IsBlankTail(tail) || r.Copied {
		head, _ = readEnd(ctx, at, f, Head) // The damage may be that the file is unreadable, which must still be recorded.
	}

	r.Damage, r.DamagedSize = reason.Error(), f.Size
	r.DamagedHead, r.DamagedTail = head, tail
	return nil
}

// ClearDamage undoes [MarkDamaged].
func ClearDamage(r *Record) {
	r.Damage, r.DamagedSize = "", 0
	r.DamagedHead, r.DamagedTail = "", ""
}

// damageAppliesTo reports whether this very file was found to be damaged.
func (r Record) damageAppliesTo(file File, ends fileEnds) bool {
	return r.Damage != "" && r.DamagedSize == file.Size && ends.mayEqual(fileEnds{head: r.DamagedHead, tail: r.DamagedTail})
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
