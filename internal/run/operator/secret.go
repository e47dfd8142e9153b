package operator

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
)

// secretKeys lists the Secret keys that are written to the volume as files.
var secretKeys = []string{"ca.crt", "tls.crt", "tls.key", "password"}

// secret holds the parts of a Kubernetes Secret that the operator uses. It is immutable.
type secret struct {
	Name     string `json:"name"`
	Username string `json:"username,omitempty"`
	// Version is a hash of the contents. It is part of the file paths, so that the exporter reconnects when
	// the Secret changes. An existing connection would hide the fact that the new credentials do not work.
	Version string `json:"version"`

	files map[string][]byte // contents by Secret key; empty values are omitted
}

// newSecret builds a secret from a Secret's data. The UID salts the version hash, so that the password cannot
// be guessed from a file path that appears in a metric.
func newSecret(name, uid string, data map[string][]byte) *secret {
	s := &secret{Name: name, Username: strings.TrimSpace(string(data["username"])), files: map[string][]byte{}}
	sum := sha256.New()
	_, _ = fmt.Fprintf(sum, "%q %q", uid, s.Username)
	for _, key := range secretKeys {
		_, _ = fmt.Fprintf(sum, " %q", data[key])
		if len(data[key]) > 0 {
			s.files[key] = data[key]
		}
	}

	s.Version = hex.EncodeToString(sum.Sum(nil)[:4])
	return s
}

// path returns the file path, relative to the version directory, for one key of a cluster's Secret.
func (s *secret) path(label, key string) string { return label + "/" + s.Version + "/" + key }

// readFailure describes why a Secret could not be read. The zero value means that the read succeeded.
type readFailure struct {
	reason string // the Reason of the SecretCurrent condition
	text   string
}

func (u readFailure) Error() string { return u.text }
