package backup

import (
	"path"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// minSealedSize is the minimum size of an encrypted or compressed backup, in bytes. It is smaller than any
// packed database, but larger than most files that result from encrypting or compressing the empty output of
// a failed backup command.
const minSealedSize = 256

var (
	// sealedExtension matches the file extensions of encryption and compression programs, whose files may not
	// start with magic bytes that we recognise.
	sealedExtension = lazyregexp.New(`\.(enc|encrypted|crypt|cpt|aes|age|gpg|pgp|kms|xz|txz|lz|lz4|lzma|lzo|br|sz|snappy|7z|rar|z|zlib)$`)
	// nonBackupName matches the names of other files that are commonly kept next to backups, even if
	// compression or log rotation has added a suffix.
	nonBackupName = lazyregexp.New(`\.(log|txt|md|csv|json|ya?ml|conf|env|sh|sql|key|crt|pem|sig|md5|sha\d*)(sum)?([-.].*)?$|` +
		`^(pki|certs?|certificates|manifests|static_kuberesources|kubeconfig|token|syslog|messages|readme|notes|sha\d+sums)([-_.]|$)`)
)

// hasTemporaryName reports whether name has a suffix that programs use for a file that is still being written.
func hasTemporaryName(name string) bool {
	return slices.ContainsFunc([]string{partSuffix, ".partial", ".filepart", ".tmp", ".temp", "~"}, func(end string) bool { return strings.HasSuffix(name, end) })
}

// notBackupReason returns why the name or size of an unreadable file rules it out as a backup, or "" if it
// may be one.
func notBackupReason(f File) string {
	switch {
	case f.Named:
		return ""
	case nonBackupName.MatchString(strings.ToLower(path.Base(f.Name))):
		return "its name suggests another kind of file; if it is a backup, select it with a pattern"
	case f.Size < minSealedSize:
		return "it is too small to be a database"
	}
	return ""
}

// hasSealedExtension reports whether the file extension indicates encryption, or a format that we cannot unpack.
func hasSealedExtension(name string) bool { return sealedExtension.MatchString(strings.ToLower(name)) }

// looksLikeBackup reports whether the name and size of an unreadable file are typical of a backup.
func looksLikeBackup(f File) bool {
	base := path.Base(f.Name)
	typical := f.Size%sectorSize == HashSize || strings.Contains(base, ".db") || Stem(base) != base || hasSealedExtension(base)
	return f.Named || typical && notBackupReason(f) == ""
}
