package config

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"maps"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// pair creates a self-signed certificate and its key.
func pair(t *testing.T, name string, until time.Time) (cert, key string) {
	t.Helper()
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	c := x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, NotBefore: until.Add(-time.Hour), NotAfter: until}
	der, err := x509.CreateCertificate(rand.Reader, &c, &c, &k.PublicKey, k)
	if err != nil {
		t.Fatal(err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(k)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})),
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}))
}

// TestLoadValidatesClusterFiles: the files of a cluster are read relative to the configuration
// file, and each unusable one is reported.
func TestLoadValidatesClusterFiles(t *testing.T) {
	cert, key := pair(t, "monitor", time.Now().Add(time.Hour))
	old, oldKey := pair(t, "old", time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC))
	dir := t.TempDir()
	files := map[string]string{
		"ca.pem": cert, "c.pem": cert, "k.pem": key, "old.pem": old, "old-key.pem": oldKey, "no.pem": "no certificate",
		"empty": "", "spaces": " \n", "two.pem": cert + strings.Replace(cert, "M", "N", 8), "big": strings.Repeat("x", MaxFile+1),
		"password": "hunter2\n", "targets.yml": "- targets: [a:1, 'https://b:1', a:1]\n  labels: {x: y}\n- targets: [c:1]\n",
		"targets.json": `[{"targets": ["a:1"]}]`, "bad.yml": "- targets: [a]\n- labls: {}\n- 5\n", "none.yml": "[]\n",
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("targets.yml", filepath.Join(dir, "link.yml")); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		cluster string
		want    []string // DIR stands for the directory, ~ for any words
	}{
		{"tls: {ca_file: ca.pem}, endpoints: [a:1]", nil},
		{"tls: {ca_file: DIR/ca.pem, cert_file: c.pem, key_file: k.pem}, endpoints: [a:1]", nil},
		{"auth: {username: u, password_file: password}, endpoints: [a:1]", nil},
		{"file: targets.yml", nil},
		{"file: targets.json", nil},
		{"file: link.yml", nil},
		{"tls: {ca_file: gone.pem}, endpoints: [a:1]", []string{"1:23: etcd.tls.ca_file: DIR/gone.pem: no such file or directory"}},
		{"tls: {ca_file: ../absent/x.pem}, endpoints: [a:1]", []string{"1:23: etcd.tls.ca_file: ~/absent/x.pem: no such file or directory"}},
		{"tls: {ca_file: '.'}, endpoints: [a:1]", []string{"1:23: etcd.tls.ca_file: DIR: not a regular file"}},
		{"tls: {ca_file: empty}, endpoints: [a:1]", []string{"1:23: etcd.tls.ca_file: DIR/empty: no certificate found"}},
		{"tls: {ca_file: no.pem}, endpoints: [a:1]", []string{"1:23: etcd.tls.ca_file: DIR/no.pem: no certificate found"}},
		{"tls: {ca_file: k.pem}, endpoints: [a:1]", []string{"1:23: etcd.tls.ca_file: DIR/k.pem: no certificate found"}},
		{"tls: {ca_file: two.pem}, endpoints: [a:1]", []string{"1:23: etcd.tls.ca_file: DIR/two.pem: cannot parse certificate number 2"}},
		{"tls: {ca_file: big}, endpoints: [a:1]", []string{"1:23: etcd.tls.ca_file: DIR/big: the file is larger than 1 MiB"}},
		{"tls: {cert_file: c.pem, key_file: old-key.pem}, endpoints: [a:1]", []string{"1:25: etcd.tls.cert_file: DIR/c.pem: with key DIR/old-key.pem: ~"}},
		{"tls: {cert_file: k.pem, key_file: c.pem}, endpoints: [a:1]", []string{"1:25: etcd.tls.cert_file: DIR/k.pem: with key DIR/c.pem: ~"}},
		{"tls: {cert_file: gone.pem, key_file: gone-key.pem}, endpoints: [a:1]", []string{
			"1:25: etcd.tls.cert_file: DIR/gone.pem: no such file or directory", "1:45: etcd.tls.key_file: DIR/gone-key.pem: no such file or directory",
		}},
		{"tls: {enabled: false, ca_file: gone.pem}, endpoints: [a:1]", nil},
		{"auth: {username: u, password_file: gone}, endpoints: [a:1]", []string{"1:43: etcd.auth.password_file: DIR/gone: no such file or directory"}},
		{"auth: {username: u, password_file: spaces}, endpoints: [a:1]", []string{"1:43: etcd.auth.password_file: DIR/spaces: the file is empty"}},
		{"file: gone.yml", []string{"1:14: etcd.file: DIR/gone.yml: no such file or directory"}},
		{"file: empty", []string{"DIR/empty:1:1: etcd.file: the file is empty"}},
		{"file: none.yml", []string{"DIR/none.yml:1:1: etcd.file: the file contains no targets"}},
		{"file: bad.yml", []string{
			`DIR/bad.yml:1:13: etcd.file[0].targets: endpoint "a": port "" is not between 1 and 65535 (etcd's client port is usually 2379)`,
			`DIR/bad.yml:2:3: etcd.file[1].labls: unknown key (did you mean "labels"?)`, "DIR/bad.yml:3:3: etcd.file[2]: expected a mapping, got a number",
		}},
	} {
		file := filepath.Join(dir, "monitor.yml")
		text := "etcd: {" + strings.ReplaceAll(tt.cluster, "DIR", dir) + "}\n"
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, warnings, err := Load(file, Overrides{})
		var got []string
		if err != nil {
			for l := range strings.Lines(err.Error()) {
				l = strings.TrimSpace(strings.TrimPrefix(l, file+":"))
				got = append(got, strings.ReplaceAll(l, dir, "DIR"))
			}
		}
		slices.Sort(got)
		if len(warnings) > 0 || !slices.EqualFunc(got, tt.want, func(g, w string) bool {
			head, tail, _ := strings.Cut(w, "~")
			return strings.HasPrefix(g, head) && strings.HasSuffix(g, tail) || w == g
		}) {
			t.Errorf("%s:\n%s\nwant\n%s", tt.cluster, strings.Join(got, "\n"), strings.Join(tt.want, "\n"))
		}
	}

	// An expired certificate is only a warning, because it can be renewed while
	// we are running.
	file := filepath.Join(dir, "monitor.yml")
	text := "etcd: {endpoints: [a:1], tls: {ca_file: old.pem, cert_file: old.pem, key_file: old-key.pem}}\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	f, warnings, err := Load(file, Overrides{})
	if err != nil {
		t.Fatal(err)
	}
	expired := fmt.Sprintf("%s: the certificate for %q expired on 2026-01-02", filepath.Join(dir, "old.pem"), "CN=old")
	var printed []string
	for _, w := range warnings {
		printed = append(printed, w.Key+": "+w.Message)
	}
	if want := []string{"etcd.tls.ca_file: " + expired, "etcd.tls.cert_file: " + expired}; !slices.Equal(printed, want) {
		t.Errorf("warnings %q, want %q", printed, want)
	}
	if got := f.Clusters()[0].TLS.CAFile; got != filepath.Join(dir, "old.pem") {
		t.Errorf("the CA file is %s", got)
	}
}

func TestParseTargets(t *testing.T) {
	got, err := ParseTargets("t.yml", []byte("- targets: [a:1, 'https://b:1', a:1]\n  labels: {x: y}\n- targets: [c:1]\n"), true)
	if want := []string{"https://a:1", "https://b:1", "https://c:1"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("%v %v, want %v", got, err, want)
	}
	for text, want := range map[string]string{
		"":                             "t.yml:1:1: the file is empty",
		"- targets: [a:1":              "t.yml:2:1: invalid YAML",
		"targets: [a:1]":               "t.yml:1:1: expected a list of groups with targets, got a mapping",
		"[]":                           "t.yml:1:1: the file contains no targets",
		"null":                         "t.yml:1:1: the file contains no targets",
		"- {}":                         "t.yml:1:1: the file contains no targets",
		"- targets: a:1":               `t.yml:1:12: [0].targets: expected a list of strings, got "a:1"`,
		"- targets: [1]":               `t.yml:1:13: [0].targets[0]: expected a string, got "1" without quotes`,
		"- targets: ['http://u:p@a']":  "endpoints must not contain a user name or password",
		"- {targets: [a:1], x: 1}":     "t.yml:1:20: [0].x: unknown key",
		"- {targets: &a [a:1]}\n- *a":  noAliasesMessage,
		"- {targets: [a:1]}\n---\n[]":  "t.yml:2:1: a second document",
		strings.Repeat("x", MaxFile+1): "larger than 1 MiB",
	} {
		if _, err := ParseTargets("t.yml", []byte(text), false); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40q: %v, want %s", text, err, want)
		}
	}
}

func TestParseTargetsIgnoresNulls(t *testing.T) {
	for _, text := range []string{
		`[{"targets": ["a:1"], "labels": null}]`,
		`[{"targets": ["a:1"], "labels": {"zone": null}}]`,
		`[{"targets": null}, null, {"targets": [null, "a:1"]}]`,
		"- targets: [a:1]\n  labels:\n- targets: ~\n",
	} {
		if got, err := ParseTargets("t.yml", []byte(text), false); !slices.Equal(got, []string{"http://a:1"}) {
			t.Errorf("%s: %v, %v", text, got, err)
		}
	}
}

// TestSecretsAreNotPrinted: no error, warning or printed value contains a
// secret, whether the secret is valid or not.
func TestSecretsAreNotPrinted(t *testing.T) {
	const canary = "canary-5d41402abc4b"
	forms := map[string]string{
		"right": canary, "a URL": "https://hooks.example.com/" + canary, "no URL": "https://" + canary + ":" + canary + "@a/x y",
		"a list": "[" + canary + "]", "a mapping": "{" + "A: " + canary + "}", "a mapping of numbers": "{A: 5, B: " + canary + "}",
		"a tag": "!x " + canary, "an anchor": "&a " + canary, "not closed": "\"" + canary, "an alias": "*" + canary, "a control character": `"` + canary + `\x01"`,
	}
	found := 0
	for _, k := range leaves() {
		if !k.kind.secret {
			continue
		}
		found++
		for _, form := range slices.Sorted(maps.Keys(forms)) {
			text, _, _ := k.write(forms[form])
			text = "logging: {level: info}\n" + text
			for _, more := range []string{"", "zzz: 1\n", "api: {cors: {enabled: true}}\n"} {
				f, warnings, err := loadText(text + more)
				printed := fmt.Sprintf("%v %+v %#v %v", err, err, err, warnings)
				if f != nil {
					printed += fmt.Sprintf("%v %+v %#v %v %+v %#v", f, f, *f, f.Clusters(), f.Clusters(), f.Clusters())
					for _, v := range f.Values() {
						printed += v.Text
					}
				}
				if strings.Contains(printed, canary) {
					t.Errorf("%s, %s: %s", k.path, form, printed)
				}
			}
		}
	}
	if found < 8 {
		t.Errorf("only %d secrets in the table", found)
	}
}
