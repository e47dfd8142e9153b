package config

import (
	"crypto/sha256"
	"encoding/hex"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// Changed reports whether the content of the file at path differs from what f was loaded
// from. A file that cannot be read, for example because it is being replaced, counts as
// unchanged, and so does a pipe.
func (f *File) Changed(path string) bool {
	data, err := textfile.ReadRegular(path, MaxFile)
	return err == nil && sha256.Sum256(data) != f.c.sum
}

// Hash identifies the content of the file that f was loaded from.
func (f *File) Hash() string { return hex.EncodeToString(f.c.sum[:hashLength]) }

// HashOf returns the Hash that a file with this content has.
func HashOf(content []byte) string {
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:hashLength])
}

const hashLength = 8

// AtStart lists the keys that differ in next, but only take effect after a restart.
func (f *File) AtStart(next *File) []string {
	var changed []string
	for _, k := range keys {
		if k.atStart && show(f.c.doc.settings[k.path].value) != show(next.c.doc.settings[k.path].value) {
			changed = append(changed, k.path)
		}
	}
	return changed
}
