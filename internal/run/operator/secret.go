package operator

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
)

// secretKeys are the keys of a Secret that become files.
var secretKeys = []string{"ca.crt", "tls.crt", "tls.key", "password"}

// secret is what we use of a Secret. It is never changed.
type secret struct {
	Name     string `json:"name"`
	Username string `json:"username,omitempty"`
	// Version differs for each content. It is part of the files' paths, so that the exporter
	// connects anew: an open connection would hide that the new credentials do not work.
	Version string `json:"version"`

	files map[string][]byte // by key; none is empty
}

// newSecret returns the secret with that content. The UID is hashed with it, so that no password
// can be guessed from a path in a metric.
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

// path returns where the volume has a key of the Secret of a cluster.
func (s *secret) path(label, key string) string { return label + "/" + s.Version + "/" + key }

// readFailure is why a Secret could not be read. It is zero if it could.
type readFailure struct {
	reason string // for a condition
	text   string
}

func (u readFailure) Error() string { return u.text }
