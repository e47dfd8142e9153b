package textfile

import (
	"encoding/pem"
	"fmt"
	"strings"
	"testing"
)

func TestKeyPairRejectsWrongInput(t *testing.T) {
	cert, key := certificate(t, "a")
	_, otherKey := certificate(t, "b")
	block := func(kind string) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: []byte("x")}))
	}
	der := func(text string) string { b, _ := pem.Decode([]byte(text)); return string(b.Bytes) }

	for _, c := range []struct{ cert, key, want string }{
		{key, cert, "may have been switched"},
		{cert, otherKey, "does not match"},
		{block("CERTIFICATE"), key, "cannot parse the certificate in PEM block 1: x509: "},
		{cert + otherKey[:60], key, "cannot parse the PEM block"},
		{cert, block("ENCRYPTED PRIVATE KEY"), "as an unencrypted PEM file: tls: failed to parse private key"},
		{der(cert), key, "no certificate or key found in PEM format"},
		{cert, der(key), "invalid key file: no certificate or key found in PEM format"},
	} {
		if _, err := KeyPair([]byte(c.cert), []byte(c.key)); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%v, want %s", err, c.want)
		}
	}
}
