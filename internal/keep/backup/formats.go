package backup

import "bytes"

// fileFormat is a compression, archive or encryption format that is recognised by its magic bytes.
type fileFormat struct {
	name        string
	magicOffset int // position of the magic bytes
	magic       string
	remedy      string // command that unpacks the format; empty if we can unpack it
}

const (
	tarMagicAt = 257
	tarMagic   = "ustar"
)

var fileFormats = []fileFormat{
	{name: "gzip", magic: "\x1f\x8b"},
	{name: "zstd", magic: "\x28\xb5\x2f\xfd"},
	{name: "bzip2", magic: "BZh"},
	{name: "zip", magic: "PK\x03\x04"},
	{name: "tar", magicOffset: tarMagicAt, magic: tarMagic},
	{name: "compressed with xz", magic: "\xfd7zXZ\x00", remedy: "xz -dk"},
	{name: "compressed with lz4", magic: "\x04\x22\x4d\x18", remedy: "lz4 -d"},
	{name: "compressed with 7-Zip", magic: "7z\xbc\xaf\x27\x1c", remedy: "7z x"},
	{name: "encrypted with age", magic: "age-encryption.org/v1", remedy: "age -d"},
	{name: "encrypted with age", magic: "-----BEGIN AGE ENCRYPTED FILE-----", remedy: "age -d"},
	{name: "encrypted with openssl", magic: "Salted__", remedy: "openssl enc -d"},
	{name: "encrypted with openssl", magic: "U2FsdGVkX1", remedy: "openssl enc -d -a"},
	gpgFormat,
}

var gpgFormat = fileFormat{name: "encrypted with gpg", magic: "-----BEGIN PGP MESSAGE-----", remedy: "gpg -d"}

// detectFormat returns the format of the file that starts with head, or nil if the file is not packed or the format
// is unknown.
func detectFormat(head []byte) *fileFormat {
	for i := range fileFormats {
		f := &fileFormats[i]
		if len(head) >= f.magicOffset && bytes.HasPrefix(head[f.magicOffset:], []byte(f.magic)) {
			return f
		}
	}
	if isPGP(head) {
		return &gpgFormat
	}
	return nil
}

// isPGP reports whether a file begins with a session key that is encrypted for a public
// key (packet 1, versions 3 and 6) or with a password (packet 3, versions 4 to 6). The
// version follows a length of one or two bytes; see RFC 9580, 4.2 and 5.1 to 5.3.
func isPGP(head []byte) bool {
	if len(head) < 4 {
		return false
	}
	version := head[2]
	if head[0] == 0x85 || head[0] > 0xc0 && head[1] >= 192 {
		version = head[3]
	}
	switch head[0] {
	case 0x84, 0x85, 0xc1:
		return version == 3 || version == 6
	case 0x8c, 0xc3:
		return version >= 4 && version <= 6
	}
	return false
}
