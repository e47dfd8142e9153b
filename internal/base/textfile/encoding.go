package textfile

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

var errUTF32 = errors.New("the file is in UTF-32: save it as UTF-8")

// decompressCommands maps the magic bytes of each compression format to the command that decompresses it. No text file
// begins with these bytes.
var decompressCommands = map[string]string{
	"\x1f\x8b\x08":     "gzip -dc",
	"\x28\xb5\x2f\xfd": "zstd -dc",
	"\xfd7zX":          "xz -dc",
	"PK\x03\x04":       "unzip -p",
}

// NewReader returns a reader that converts r to UTF-8 and strips any byte-order mark. It decodes UTF-16,
// which Windows PowerShell writes, with or without a byte-order mark. Encodings that it cannot detect pass
// through as invalid UTF-8.
func NewReader(r io.Reader) io.Reader {
	in := bufio.NewReader(r)
	head, _ := in.Peek(4) // Read returns the error
	var b [4]byte
	copy(b[:], head)

	for magic, command := range decompressCommands {
		if strings.HasPrefix(string(head), magic) {
			return errorReader{fmt.Errorf("the file is compressed, but only plain text is supported: unpack it with %s", command)}
		}
	}

	utf16 := func(order unicode.Endianness) io.Reader {
		return transform.NewReader(in, unicode.UTF16(order, unicode.UseBOM).NewDecoder())
	}
	switch {
	case len(head) == 4 && (b == [4]byte{0xff, 0xfe} || b == [4]byte{0, 0, 0xfe, 0xff}):
		return errorReader{errUTF32}
	case b[0] == 0xff && b[1] == 0xfe, len(head) == 4 && b[0] != 0 && b[1] == 0 && b[2] != 0 && b[3] == 0:
		return utf16(unicode.LittleEndian)
	case b[0] == 0xfe && b[1] == 0xff, len(head) == 4 && b[0] == 0 && b[1] != 0 && b[2] == 0 && b[3] != 0:
		return utf16(unicode.BigEndian)
	case b[0] == 0xef && b[1] == 0xbb && b[2] == 0xbf:
		_, _ = in.Discard(3) // cannot fail: the bytes are buffered
	}
	return in
}

// errorReader is a reader that only returns an error.
type errorReader struct{ error }

func (b errorReader) Read([]byte) (int, error) { return 0, b.error }
