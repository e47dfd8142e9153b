package config

import (
	"bytes"
	"crypto/x509"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// readFile reads a file that the configuration refers to. Its errors omit the file name, because the caller adds it.
func readFile(name string) ([]byte, error) {
	data, err := textfile.ReadRegular(name, MaxFile)
	return data, textfile.Reason(err)
}

// filename returns the file name that is configured at path. A relative name in the configuration file is
// resolved against that file's directory.
func (d *document) filename(path string) string {
	name := get[string](d, path)
	if name == "" || d.settings[path].origin.Source != InFile || filepath.IsAbs(name) || IsObjectAddress(name) {
		return name
	}
	return filepath.Join(filepath.Dir(d.file), name)
}

// checkFiles checks the files that the cluster at path refers to, so that errors are reported on load rather
// than at the first handshake.
func (d *document) checkFiles(path string) {
	d.checkCAFile(path + ".tls.ca_file")
	d.checkKeyPair(path+".tls.cert_file", path+".tls.key_file")
	d.checkNotBlank(path + ".auth.password_file")
	d.checkOperationsFiles(path + ".operations")
	if data, ok := d.readReferencedFile(path + ".file"); ok {
		_, err := ParseTargets(d.filename(path+".file"), data, get[bool](d, path+".tls.enabled"))
		problems, _ := errors.AsType[Problems](err)
		for _, p := range problems {
			d.fail(p.Origin, path+".file"+p.Key, "%s", p.Message)
		}
	}
}

// maxSecretFileSizes lists the keys that refer to a file containing a secret. It maps the last segment of each key
// to the maximum plausible file size in bytes.
var maxSecretFileSizes = map[string]int{
	"key_file":           MaxFile,
	"credentials_file":   MaxFile,
	"password_file":      textfile.MaxSecretBytes,
	"webhook_token_file": textfile.MaxSecretBytes,
	"client_secret_file": textfile.MaxSecretBytes,
	"token_file":         textfile.MaxSecretBytes,
	"dsn_file":           textfile.MaxSecretBytes,
}

// readReferencedFile reads and checks the file configured at key. It returns false if the key is not set or an error was recorded.
func (d *document) readReferencedFile(key string) ([]byte, bool) {
	name := d.filename(key)
	if name == "" {
		return nil, false
	}
	data, err := d.open(name)
	if err != nil {
		d.failForFile(key, err.Error())
		return nil, false
	}
	longest, secret := maxSecretFileSizes[lastSegment(key)]
	if secret && len(data) > longest {
		d.failForFile(key, fmt.Sprintf("the file is too large for a password or token (%d bytes)", len(data)))
		return nil, false
	}
	if longest == textfile.MaxSecretBytes && isPlaceholder(string(data)) {
		d.failForFile(key, placeholderMessage)
		return nil, false
	}
	d.checkPermissions(d.settings[key].origin, key, name, secret)
	return data, true
}

// checkNotBlank records an error if the file configured at key is empty or contains only white space.
func (d *document) checkNotBlank(key string) {
	if data, ok := d.readReferencedFile(key); ok && len(bytes.TrimSpace(data)) == 0 {
		d.failForFile(key, "the file is empty")
	}
}

// failForFile records an error about the file configured at key.
func (d *document) failForFile(key, message string) {
	d.fail(d.settings[key].origin, key, "%s: %s", Masked(d.filename(key)), message)
}

// checkCAFile checks that the file configured at key contains valid certificates, and warns about expired ones.
func (d *document) checkCAFile(key string) {
	data, ok := d.readReferencedFile(key)
	if !ok {
		return
	}
	certs, err := textfile.Certificates(data)
	if err != nil {
		d.failForFile(key, err.Error())
	}
	for _, cert := range certs {
		d.warnIfExpired(key, cert)
	}
}

// checkKeyPair checks that a client certificate and its private key form a valid pair. The arguments are the
// configuration keys of the two files.
func (d *document) checkKeyPair(certFile, keyFile string) {
	if !d.hasValue(certFile) || !d.hasValue(keyFile) {
		return
	}
	cert, haveCert := d.readReferencedFile(certFile)
	key, haveKey := d.readReferencedFile(keyFile)
	if !haveCert || !haveKey {
		return
	}
	pair, err := textfile.KeyPair(cert, key)
	if err != nil {
		d.failForFile(certFile, fmt.Sprintf("with key %s: %s", Masked(d.filename(keyFile)), err))
		return
	}
	if pair.Leaf != nil {
		d.warnIfExpired(certFile, pair.Leaf)
	}
}

// warnIfExpired warns about an expired certificate. It is not an error, because the certificate
// can be renewed while we are running.
func (d *document) warnIfExpired(key string, cert *x509.Certificate) {
	if d.now().After(cert.NotAfter) {
		d.warn(d.settings[key].origin, key, "%s: the certificate for %s expired on %s",
			d.filename(key), Quote(cert.Subject.String()), cert.NotAfter.UTC().Format(time.DateOnly))
	}
}
