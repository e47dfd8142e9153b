package textfile

import (
	"encoding/pem"
	"fmt"
	"strings"
	"testing"
)

// TestKeyPairErrorsExplainWrongInput: whatever is given instead of a certificate or a key, the error says what it
// is, and not only that it cannot be parsed.
func TestKeyPairErrorsExplainWrongInput(t *testing.T) {
	cert, key := certificate(t, "a")
	_, otherKey := certificate(t, "b")
	block := func(kind string) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: []byte("x")}))
	}
	der := func(text string) string { b, _ := pem.Decode([]byte(text)); return string(b.Bytes) }

	for _, c := range []struct{ cert, key, want string }{
		{key, cert, "swapped"},
		{cert, otherKey, "use the matching key"},
		{cert, cert, `invalid key file: no private key found: the file begins with a PEM block of type "CERTIFICATE"`},
		{cert, block("PUBLIC KEY"), `"PUBLIC KEY"`},
		{block("CERTIFICATE REQUEST"), key, `invalid certificate file: no certificate found: the file begins with a PEM block of type "CERTIFICATE REQUEST"`},
		{block("PKCS7"), key, "openssl pkcs7 -print_certs -in"},
		{block("CERTIFICATE"), key, "cannot parse the certificate in PEM block 1: x509: "},
		{cert, block("ENCRYPTED PRIVATE KEY"), "remove its passphrase"},
		{cert, block("OPENSSH PRIVATE KEY"), "OpenSSH"},
		{cert, block("DSA PRIVATE KEY"), "unsupported type: expected RSA"},
		{der(cert), key, "openssl x509 -inform der"},
		{cert, der(key), "invalid key file: no certificate or key found in PEM format: the file is a key in DER"},
		{cert, "\x30\x2e\x02\x01\x00\x30\x05", "openssl pkey -inform der"},          // Ed25519
		{cert, "\x30\x81\xec\x30\x57\x06\x09", "openssl pkey -inform der"},          // encrypted
		{"\x30\x82\x04\x00\x02\x01\x03", key, "openssl pkcs12"},                     // from OpenSSL
		{"\x30\x80\x02\x01\x03", key, "openssl pkcs12"},                             // with an open length
		{"\x30\x82\x04\x00\x06\x09", key, "openssl pkcs7 -print_certs -inform der"}, // .p7b
		{"\xfe\xed\xfe\xed", key, "Java keystore"},
	} {
		if _, err := KeyPair([]byte(c.cert), []byte(c.key)); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%v, want %s", err, c.want)
		}
	}
}
