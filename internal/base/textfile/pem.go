package textfile

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"strings"
)

// pemBeginMarker starts a PEM block.
const pemBeginMarker = "-----BEGIN "

// PEM returns the PEM blocks in text. Unlike pem.Decode, it fails on a malformed block instead of skipping
// it, so that a bundle cannot silently lose a certificate. It also finds a block that directly follows the
// previous block or a byte-order mark, as in concatenated files. Surrounding text and commented-out blocks
// are ignored.
func PEM(text []byte) ([]*pem.Block, error) {
	var blocks []*pem.Block
	line := 1
	for {
		i := bytes.Index(text, []byte(pemBeginMarker))
		if i < 0 {
			return blocks, nil
		}

		line += bytes.Count(text[:i], []byte("\n"))
		before := text[bytes.LastIndexByte(text[:i], '\n')+1 : i]
		text = text[i:]

		next := bytes.Index(text[len(pemBeginMarker):], []byte(pemBeginMarker))
		part := text
		if next >= 0 {
			part = text[:len(pemBeginMarker)+next]
		}

		before = bytes.Trim(before, " \t\r\ufeff")
		if len(before) == 0 || bytes.HasSuffix(before, []byte("-----")) {
			block, _ := pem.Decode(part)
			if block == nil {
				return nil, fmt.Errorf("cannot parse the PEM block that begins at line %d", line)
			}
			blocks = append(blocks, block)
		}

		line += bytes.Count(part, []byte("\n"))
		text = text[len(part):]
	}
}

// Certificates parses the certificates in PEM text, skipping blocks of other types. It returns an error if a
// certificate is malformed or if there are none.
func Certificates(text []byte) ([]*x509.Certificate, error) {
	blocks, err := PEM(text)
	if err != nil {
		return nil, err
	}
	var certs []*x509.Certificate
	for _, b := range blocks {
		if !strings.HasSuffix(b.Type, "CERTIFICATE") {
			continue
		}
		x, err := x509.ParseCertificate(b.Bytes)
		if err != nil {
			return nil, fmt.Errorf("cannot parse certificate number %d: %w", len(certs)+1, err)
		}
		certs = append(certs, x)
	}
	if len(certs) == 0 {
		return nil, errors.New("no certificate found" + cmp.Or(unexpectedBlockHint(blocks), conversionHint(text)))
	}
	return certs, nil
}

// conversionHint returns an error suffix that explains how to convert a non-PEM certificate or key to PEM. It
// returns "" if the format is not recognised.
func conversionHint(text []byte) string {
	switch {
	case bytes.HasPrefix(text, []byte("LS0tLS1")): // "-----"
		return ": the file is base64-encoded, as in a Kubernetes Secret; decode it with base64 -d"
	case bytes.HasPrefix(text, []byte{0xfe, 0xed, 0xfe, 0xed}):
		return ": the file is a Java keystore; export the certificates and the key as PEM"
	}

	// The binary formats are all ASN.1 sequences, and differ in their first element.
	const sequence, integer, identifier = "\x30", "\x02\x01", "\x06"
	switch first := asn1SequenceBody(string(text)); {
	case strings.HasPrefix(first, integer+"\x03"):
		return ": the file is in PKCS #12 format (.pfx, .p12); convert it with openssl pkcs12 -nodes -in OLD -out NEW"
	case strings.HasPrefix(first, integer), strings.HasPrefix(asn1SequenceBody(first), identifier):
		return ": the file is a key in DER format; convert it with openssl pkey -inform der -in OLD -out NEW"
	case strings.HasPrefix(first, identifier):
		return ": the file is in PKCS #7 format (.p7b); convert it with openssl pkcs7 -print_certs -inform der -in OLD -out NEW"
	case strings.HasPrefix(first, sequence) && text[1] >= 0x80: // a short length would be text starting with "0"
		return ": the file is a certificate in DER format; convert it with openssl x509 -inform der -in OLD -out NEW"
	}
	return ""
}

// asn1SequenceBody returns the bytes after the header of an ASN.1 sequence, or "" if der is not a sequence. It
// avoids package asn1, which would reject input that Text has altered, and the indefinite lengths in some
// PKCS #12 files.
func asn1SequenceBody(der string) string {
	if len(der) < 2 || der[0] != 0x30 {
		return ""
	}
	header := 2
	if der[1] > 0x80 { // Long form: the low 7 bits give the size of the length field.
		header += int(der[1] - 0x80)
	}
	return der[min(header, len(der)):]
}

// MaxPEMBytes is the maximum size of a file with certificates or keys, in bytes.
const MaxPEMBytes = 1 << 20

// readPEMFile reads a file that is reloaded for each TLS handshake. It rejects named pipes, because reopening
// one blocks until it has a writer. Inherited pipes such as --cacert=<(...) are allowed: they are empty on
// the second read, but do not block.
func readPEMFile(name string) ([]byte, error) {
	inherited := name == "/dev/stdin" || strings.HasPrefix(name, "/dev/fd/") || strings.HasPrefix(name, "/proc/self/fd/")
	if inherited {
		return Read(name, MaxPEMBytes)
	}
	return ReadRegular(name, MaxPEMBytes)
}

// ReadCertificates returns the certificates in a file, see Certificates.
func ReadCertificates(name string) ([]*x509.Certificate, error) {
	text, err := readPEMFile(name)
	if err != nil {
		return nil, err
	}
	certs, err := Certificates(text)
	if err != nil {
		return nil, &fs.PathError{Op: "read", Path: name, Err: err}
	}
	return certs, nil
}

// ReadPool returns the certificates in a file as a CA pool; see [Certificates].
func ReadPool(name string) (*x509.CertPool, error) {
	certs, err := ReadCertificates(name)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	for _, x := range certs {
		pool.AddCert(x)
	}
	return pool, nil
}

// ReadPEM returns the blocks of a PEM file without the surrounding text. It returns an error if there are no
// blocks or a certificate is malformed; see [Certificates].
func ReadPEM(name string) ([]byte, error) {
	text, err := readPEMFile(name)
	if err != nil {
		return nil, err
	}
	if text, err = normalisePEM(text); err != nil {
		return nil, &fs.PathError{Op: "read", Path: name, Err: err}
	}
	return text, nil
}

func normalisePEM(text []byte) ([]byte, error) {
	blocks, err := PEM(text)
	if err != nil {
		return nil, err
	}
	var plain bytes.Buffer
	for i, b := range blocks {
		if _, err := x509.ParseCertificate(b.Bytes); err != nil && strings.HasSuffix(b.Type, "CERTIFICATE") {
			return nil, fmt.Errorf("cannot parse the certificate in PEM block %d: %w", i+1, err)
		}
		if err := pem.Encode(&plain, b); err != nil {
			return nil, err
		}
	}
	if len(blocks) == 0 {
		return nil, errors.New("no certificate or key found in PEM format" + conversionHint(text))
	}
	return plain.Bytes(), nil
}

// KeyPair parses a PEM certificate chain and its private key.
func KeyPair(cert, key []byte) (tls.Certificate, error) {
	cert, err := normalisePEM(cert)
	if err != nil {
		return tls.Certificate{}, err
	}
	if key, err = normalisePEM(key); err != nil {
		return tls.Certificate{}, fmt.Errorf("invalid key file: %w", err)
	}
	return parseKeyPair(cert, key)
}

// parseKeyPair calls tls.X509KeyPair on the output of normalisePEM, and replaces its errors with messages that explain the fix.
func parseKeyPair(cert, key []byte) (tls.Certificate, error) {
	c, err := tls.X509KeyPair(cert, key)
	if err == nil {
		return c, nil
	}

	blocks, _ := PEM(key) // cannot fail: normalisePEM encoded the key
	_, noCert := Certificates(cert)
	noKey := !bytes.Contains(key, []byte("PRIVATE KEY-----"))
	switch {
	case noCert != nil && noKey && bytes.Contains(cert, []byte("PRIVATE KEY-----")):
		return c, errors.New("the certificate and the key are swapped")
	case noCert != nil:
		return c, fmt.Errorf("invalid certificate file: %w", noCert)
	case noKey:
		return c, errors.New("invalid key file: no private key found" + unexpectedBlockHint(blocks))
	case bytes.Contains(key, []byte("ENCRYPTED")):
		return c, errors.New("the private key is encrypted: remove its passphrase with openssl pkey -in OLD -out NEW")
	case bytes.Contains(key, []byte("OPENSSH")):
		return c, errors.New("the private key is in OpenSSH format: use the certificate's own key, in PKCS #8 format")
	case strings.Contains(err.Error(), "does not match"):
		return c, errors.New("the private key does not match the certificate: " +
			"use the matching key, and put the leaf certificate before any CA certificates")
	}
	return c, fmt.Errorf("the private key is damaged or of an unsupported type: expected RSA, Ed25519, or ECDSA on a named NIST curve (%w)", err)
}

// unexpectedBlockHint returns an error suffix that describes the unexpected PEM blocks in a file, or "" if there are
// no blocks.
func unexpectedBlockHint(blocks []*pem.Block) string {
	switch {
	case len(blocks) == 0:
		return ""
	case blocks[0].Type == "PKCS7":
		return ": the file is in PKCS #7 format (.p7b); convert it with openssl pkcs7 -print_certs -in OLD -out NEW"
	}
	return fmt.Sprintf(": the file begins with a PEM block of type %.40q", blocks[0].Type)
}

// ReadKeyPair is KeyPair for files.
func ReadKeyPair(certFile, keyFile string) (tls.Certificate, error) {
	cert, err := ReadPEM(certFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := ReadPEM(keyFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	return parseKeyPair(cert, key)
}
