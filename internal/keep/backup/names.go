package backup

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// minSealed is less than any packed database, and more than what most programs write when they
// encrypt or compress the empty output of a command that has failed. It is in bytes.
const minSealed = 256

var (
	// sealedExtension matches the extensions of programs that encrypt or compress. Their files
	// need not begin with anything that we know.
	sealedExtension = regexp.MustCompile(`\.(enc|encrypted|crypt|cpt|aes|age|gpg|pgp|kms|xz|txz|lz|lz4|lzma|lzo|br|sz|snappy|7z|rar|z|zlib)$`)
	// otherContent matches the names of what people keep beside their backups, also with the
	// extensions of packing and rotation.
	otherContent = regexp.MustCompile(`\.(log|txt|md|csv|json|ya?ml|conf|env|sh|sql|key|crt|pem|sig|md5|sha\d*)(sum)?([-.].*)?$|` +
		`^(pki|certs?|certificates|manifests|static_kuberesources|kubeconfig|token|syslog|messages|readme|notes|sha\d+sums)([-_.]|$)`)
)

// temporary reports whether the name is one that programs use while they write a file.
func temporary(name string) bool {
	return slices.ContainsFunc([]string{partSuffix, ".partial", ".filepart", ".tmp", ".temp", "~"}, func(end string) bool { return strings.HasSuffix(name, end) })
}

// notBackupReason returns what shows that a file whose content cannot be seen is no backup, or "".
func notBackupReason(f File) string {
	switch {
	case f.Named:
		return ""
	case otherContent.MatchString(strings.ToLower(path.Base(f.Name))):
		return "its name suggests another kind of file; if it is a backup, select it with a pattern"
	case f.Size < minSealed:
		return "it is too small to be a database"
	}
	return ""
}

// sealedByName reports whether the name says that a file is encrypted, or packed in a way that
// we cannot unpack.
func sealedByName(name string) bool { return sealedExtension.MatchString(strings.ToLower(name)) }

// likeBackup reports whether name and size of a file that cannot be read are those of a backup.
func likeBackup(f File) bool {
	base := path.Base(f.Name)
	typical := f.Size%sector == HashSize || strings.Contains(base, ".db") || Stem(base) != base || sealedByName(base)
	return f.Named || typical && notBackupReason(f) == ""
}
