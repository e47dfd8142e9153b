package backup

import (
	"context"
	"errors"

	"github.com/klauspost/compress/zstd"
)

// Damage is the finding that a file cannot be restored. It identifies the file as it was at that time, which
// may no longer be the file that the rest of the record describes.
type Damage struct {
	Reason string `json:"reason"`
	Size   int64  `json:"size_bytes"`
	Tail   string `json:"tail"` // see [Record]
}

// NewDamage returns the finding that a file on disk is damaged in its current state.
func NewDamage(ctx context.Context, file string, reason error) (*Damage, error) {
	at, name := Of(file)
	f, err := at.Stat(ctx, name)
	if err != nil {
		return nil, err
	}
	tail, err := readTail(ctx, at, f)
	if err != nil {
		return nil, err
	}
	return &Damage{Reason: reason.Error(), Size: f.Size, Tail: tail}, nil
}

// appliesTo reports whether there is a finding about this file. An empty tail means unknown.
func (d *Damage) appliesTo(file File, tail string) bool {
	return d != nil && d.Size == file.Size && (tail == "" || d.Tail == tail)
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
