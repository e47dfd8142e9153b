package textfile

import (
	"bytes"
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
		return nil, errors.New("no certificate found in PEM format")
	}
	return certs, nil
}

// MaxPEMBytes is the maximum size of a file with certificates or keys, in bytes.
const MaxPEMBytes = 1 << 20

// readPEMFile parses a file that is reloaded for each TLS handshake. It rejects named pipes, because reopening
// one blocks until it has a writer. Inherited pipes such as --cacert=<(...) are allowed: they are empty on
// the second read, but do not block.
func readPEMFile[T any](name string, parse func([]byte) ([]T, error)) ([]T, error) {
	readFile := ReadRegular
	if name == "/dev/stdin" || strings.HasPrefix(name, "/dev/fd/") || strings.HasPrefix(name, "/proc/self/fd/") {
		readFile = Read
	}
	text, err := readFile(name, MaxPEMBytes)
	if err != nil {
		return nil, err
	}

	parsed, err := parse(text)
	if err != nil {
		return nil, &fs.PathError{Op: "read", Path: name, Err: err}
	}
	return parsed, nil
}

// ReadCertificates returns the certificates in a file, see Certificates.
func ReadCertificates(name string) ([]*x509.Certificate, error) {
	return readPEMFile(name, Certificates)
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
func ReadPEM(name string) ([]byte, error) { return readPEMFile(name, normalisePEM) }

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
		return nil, errors.New("no certificate or key found in PEM format")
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

func parseKeyPair(cert, key []byte) (tls.Certificate, error) {
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("%s: %w", KeyRequirement, err)
	}
	return pair, nil
}

// KeyRequirement introduces the errors of crypto/tls about a key pair, which show an encrypted key as an ASN.1 error.
const KeyRequirement = "the certificate needs its own key, as an unencrypted PEM file"
