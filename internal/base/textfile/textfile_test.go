package textfile

import (
	"bufio"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode/utf16"
	"unicode/utf8"
)

// utf16Of encodes text as Windows does, with low bytes first or last.
func utf16Of(text string, bigEndian bool) string {
	var out []byte
	for _, u := range utf16.Encode([]rune("\ufeff" + text)) {
		if bigEndian {
			out = append(out, byte(u>>8), byte(u))
		} else {
			out = append(out, byte(u), byte(u>>8))
		}
	}
	return string(out)
}

func TestEncodingAndLineEndingsAreNormalised(t *testing.T) {
	const want = "kind: ü\nname: 漢\n"
	for name, data := range map[string]string{
		"UTF-8": want, "with mark": "\ufeff" + want, "UTF-16": utf16Of(want, false), "UTF-16, big-endian": utf16Of(want, true),
		"old Mac": strings.ReplaceAll(want, "\n", "\r"),
	} {
		if got, err := Text([]byte(data)); err != nil || string(got) != want {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	for data, want := range map[string]string{
		"": "", "a": "a", "\xff": "\xff", "a\r\nb\r\n": "a\r\nb\r\n", "-----BEGIN X-----\n": "-----BEGIN X-----\n",
		"```password": "```password", "PK\x03\x04": "PK\x03\x04", "a\x00b\x00": "a\x00b\x00",
	} {
		if got, err := Text([]byte(data)); err != nil || string(got) != want {
			t.Errorf("%q: %q, %v", data, got, err)
		}
	}
}

func TestReadEnforcesSizeLimitAndFileType(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}
	if got, err := Secret(write("secret", "\ufeff “pass word” \r\n\r\n")); err != nil || got != " “pass word” " {
		t.Errorf("%q, %v", got, err)
	}
	big := write("big", strings.Repeat("x", MaxSecretBytes+1))
	for name, read := range map[string]func() error{
		"read " + big + ": the file is larger than 4 KiB (4097 bytes)": func() error { _, err := Secret(big); return err },
		"read " + dir + ": is a directory":                             func() error { _, err := Read(dir, 1<<20); return err },
		"read " + dir + ": not a regular file":                         func() error { _, err := ReadRegular(dir, 1<<20); return err },
	} {
		if err := read(); err == nil || err.Error() != name {
			t.Errorf("%v, want %s", err, name)
		}
	}
	if _, err := Read(filepath.Join(dir, "none"), 1); !errors.Is(err, os.ErrNotExist) || strings.Contains(Reason(err).Error(), "none") {
		t.Error(err)
	}
}

func TestAwaitReturnsResultOrCancellationCause(t *testing.T) {
	if n, err := Await(t.Context(), func() (int, error) { return 5, nil }); n != 5 || err != nil {
		t.Error(n, err)
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	never, cause := make(chan int), errors.New("terminated")
	defer close(never)
	cancel(cause)
	if _, err := Await(ctx, func() (int, error) { return <-never, nil }); !errors.Is(err, cause) {
		t.Error(err)
	}
}

// certificate creates a self-signed certificate and its key.
func certificate(t *testing.T, name string) (cert, key string) {
	t.Helper()
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	c := x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, &c, &c, &k.PublicKey, k)
	if err != nil {
		t.Fatal(err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(k)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}))
}

// TestCertificateBundleParsesFullyOrFails: a bundle never silently becomes smaller.
func TestCertificateBundleParsesFullyOrFails(t *testing.T) {
	a, key := certificate(t, "a")
	b, _ := certificate(t, "b")
	der, _ := pem.Decode([]byte(a))
	for name, c := range map[string]struct {
		text string
		want int
		err  string
	}{
		"two":                       {a + b, 2, ""},
		"joined with marks":         {"\ufeff" + a + "\ufeff" + b, 2, ""},
		"joined without a line end": {strings.TrimSpace(a) + b, 2, ""},
		"Windows":                   {strings.ReplaceAll(a+b, "\n", "\r\n"), 2, ""},
		"spaces at the ends":        {strings.ReplaceAll(a+b, "\n", " \n"), 2, ""},
		"with texts and a key":      {"Root of a\n" + a + key + "Racine d'\xe9t\xe9\n" + b, 2, ""},
		"one commented out":         {"# " + strings.ReplaceAll(strings.TrimSpace(a), "\n", "\n# ") + "\n" + b, 1, ""},
		"one truncated":             {a[:100] + "\n" + b, 0, "cannot parse the PEM block that begins at line 1"},
		"the last truncated":        {a + b[:100], 0, "cannot parse"},
		"one damaged":               {a + strings.Replace(b, "M", "N", 3), 0, "cannot parse"},
		"only a key":                {key, 0, "no certificate found"},
		"empty":                     {"", 0, "no certificate found"},
		"base64":                    {base64.StdEncoding.EncodeToString([]byte(a)), 0, "in PEM format"},
		"DER":                       {string(der.Bytes), 0, "in PEM format"},
	} {
		text, err := Text([]byte(c.text))
		if err != nil {
			t.Fatal(err)
		}
		certs, err := Certificates(text)
		if len(certs) != c.want || (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("%s: %d certificates, %v", name, len(certs), err)
		}
	}
	if _, err := KeyPair([]byte("\ufeff"+a), []byte("\ufeff"+key)); err != nil {
		t.Error(err)
	}
}

func TestFindLookalike(t *testing.T) {
	for word, want := range map[string]string{
		"“prod”": "curly quote", "‘prod'": "curly quote", "\u00a0a": "no-break space", "a\u200b": "invisible",
		"": "", "prod": "", "“Etcd” is down": "", "a – b": "", "–": "", "l’état": "", "-5": "", "👨\u200d🔬": "",
	} {
		if got := FindLookalike(word); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%q: %q, want %q", word, got, want)
		}
	}
}

func TestFindLookalikeInCommands(t *testing.T) {
	for text, want := range map[string]string{
		"put /a 1\nput /a “b c”\n": "2:8 “", "get ––prefix /a": "1:5 –", "“put” a b": "1:1 “",
		"put /a '“b”'": "", "put /a \"it’s – so\"": "", "put /a 'two\n“lines”'": "", "# so – so\nget /a": "", "put /a it’s": "", "put /a \\“b": "", "put /a \"\\\" “b”\"": "",
	} {
		got := ""
		if line, column, why := FindLookalikeInCommands(text); why != "" {
			got = fmt.Sprintf("%d:%d %s", line, column, strings.Fields(why)[0])
		}
		if got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestShellQuotesAroundValueAreDetected(t *testing.T) {
	for value, want := range map[string]bool{`"a"`: true, "'a b'": true, `""`: true, "": false, `"`: false, "a": false, `"a`: false, `"a","b"`: false, `"a'`: false} {
		if Quoted(value) != want {
			t.Errorf("%s: %t", value, !want)
		}
	}
}

// FuzzText: text in UTF-8 stays as it is, and nothing panics.
func FuzzText(f *testing.F) {
	for _, seed := range []string{"a: 1\n", "\ufeffa", "\xff\xfea\x00", "-----BEGIN X-----\n-----END X----------BEGIN X-----\n", "```\n", "– a:\u00a0b\n"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		text, err := Text(data)
		if err != nil {
			return
		}
		plain := utf8.Valid(data) && !strings.ContainsAny(string(data), "\x00\r\ufeff")
		if plain && string(text) != string(data) {
			t.Errorf("%q became %q", data, text)
		}
		FindLookalike(string(text))
		_, _ = Certificates(text)
	})
}

// TestRecordReaderRejectsLongOrInvalidRecords: a record that is too long ends the reading early, and many short ones do not.
func TestRecordReaderRejectsLongOrInvalidRecords(t *testing.T) {
	read := func(text string) (lines int, err error) {
		records := NewRecordReader(strings.NewReader(text), 8<<10)
		in := bufio.NewReader(records)
		for ; err == nil; lines++ {
			records.Next()
			_, err = in.ReadBytes('\n')
		}
		return lines - 1, err
	}
	short := strings.Repeat("x", 1000) + "\n"
	if n, err := read(strings.Repeat(short, 100)); n != 100 || !errors.Is(err, io.EOF) {
		t.Errorf("%d lines, %v", n, err)
	}
	if n, err := read(short + strings.Repeat("x", 100<<10)); n != 1 || !strings.Contains(err.Error(), "larger than 8 KiB") {
		t.Errorf("%d lines, %v", n, err)
	}
	if n, err := read(short + "caf\xe9\n"); n != 1 || !strings.Contains(err.Error(), "invalid UTF-8") {
		t.Errorf("%d lines, %v", n, err)
	}
}

// TestCancellableReaderStopsOnCancel: a stream ends with its context, although nobody writes to its pipe.
func TestCancellableReaderStopsOnCancel(t *testing.T) {
	idle, writer := io.Pipe()
	defer func() { _ = writer.Close() }()
	ctx, cancel := context.WithCancelCause(t.Context())
	in := Until(ctx, idle)
	defer func() { _ = in.Close() }()
	cause := errors.New("terminated")
	cancel(cause)
	if _, err := io.ReadAll(in); !errors.Is(err, cause) {
		t.Error(err)
	}
	whole := Until(t.Context(), strings.NewReader("text"))
	defer func() { _ = whole.Close() }()
	if text, err := io.ReadAll(whole); string(text) != "text" || err != nil {
		t.Errorf("%q, %v", text, err)
	}
}

func TestLookalikePositionCountsContinuedLines(t *testing.T) {
	if line, column, _ := FindLookalikeInCommands("get \\\n a –prefix"); line != 2 || column != 4 {
		t.Errorf("line %d, column %d", line, column)
	}
}
