package config

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// TestDuplicateOrPlaintextEndpointsCauseWarnings: valid settings that are probably mistakes cause warnings,
// with their position.
func TestDuplicateOrPlaintextEndpointsCauseWarnings(t *testing.T) {
	const same = "%s: etcd.endpoints: %s is the same address as %s, which is also in the list"
	for _, tt := range []struct{ endpoints, want string }{
		{`[a:1, b:1, "a:2"]`, ""},
		{`[localhost:1, "127.0.0.1:1"]`, fmt.Sprintf(same, "monitor.yml:1:33", `"127.0.0.1:1"`, `"localhost:1"`)},
		{`["[::1]:1", LOCALHOST:1]`, fmt.Sprintf(same, "monitor.yml:1:31", `"LOCALHOST:1"`, `"[::1]:1"`)},
		{`[localhost:1, "127.0.0.2:1"]`, ""},
		{`["http://a.example:1/", A.example.:01]`, fmt.Sprintf(same, "monitor.yml:1:43", `"A.example.:01"`, `"http://a.example:1/"`)},
		{`["http://a:1", "https://a:1"]`, fmt.Sprintf(same, "monitor.yml:1:34", `"https://a:1"`, `"http://a:1"`)},
		{`["https://a:1", "http://b:1"]`, ""}, // with the system's CAs, as it may be
		{
			`["https://a:1", "https://a:1", "http://b:1"], tls: {ca_file: ca.pem}`,
			fmt.Sprintf(same, "monitor.yml:1:35", `"https://a:1"`, `"https://a:1"`) +
				"\nmonitor.yml:1:50: etcd.endpoints: http://b:1 does not use TLS, although other endpoints do: tls.ca_file is ignored for this endpoint",
		},
		{
			`["http://a:1"], tls: {ca_file: ca.pem}`,
			"monitor.yml:1:20: etcd.endpoints: http://a:1 does not use TLS, although members may advertise https: tls.ca_file is ignored for this endpoint",
		},
	} {
		ca, _ := pair(t, "ca", newDocument("").now().AddDate(1, 0, 0))
		d := newDocument("monitor.yml")
		d.open = func(string) ([]byte, error) { return []byte(ca), nil }
		_, warnings, err := d.load([]byte("etcd: {endpoints: "+tt.endpoints+"}"), true, Overrides{})
		if got := joined(warnings); err != nil || got != tt.want {
			t.Errorf("%s: %v\n%s\nwant\n%s", tt.endpoints, err, got, tt.want)
		}
	}
}

// TestEndpointInTwoClustersCausesWarning: an endpoint of two clusters causes a warning at the second
// one.
func TestEndpointInTwoClustersCausesWarning(t *testing.T) {
	_, warnings, err := loadText("clusters:\n- {name: a, endpoints: [a:1, b:1]}\n- {name: b, endpoints: [c:1, 'https://B.:1']}\n- {name: c, endpoints: [a:2]}\n")
	const want = `monitor.yml:3:30: clusters[1].endpoints: https://b.:1 is also an endpoint of the cluster "a"`
	if got := joined(warnings); err != nil || got != want {
		t.Errorf("%v\n%s\nwant\n%s", err, got, want)
	}
}

// TestEmptyClusterListLoadsWithWarning: an empty list is valid, because a program may add clusters later.
func TestEmptyClusterListLoadsWithWarning(t *testing.T) {
	f, warnings, err := loadText("clusters: []")
	if err != nil || len(f.Clusters()) != 0 || f.DefaultCluster() != "" || joined(warnings) != "monitor.yml:1:11: clusters: the list is empty: nothing is monitored" {
		t.Errorf("%v, %v, %s", f, err, joined(warnings))
	}
}

func joined(warnings []Warning) string {
	var lines []string
	for _, w := range warnings {
		lines = append(lines, w.String())
	}
	return strings.Join(lines, "\n")
}

// TestLooseFilePermissionsCauseWarnings: files that others can write to, and files with secrets that others can
// read, cause one warning each.
func TestLooseFilePermissionsCauseWarnings(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("file modes do not show who has access on this system")
	}
	const (
		plain  = "etcd: {endpoints: [a:1]}\n"
		inline = "etcd: {endpoints: [a:1], auth: {username: u, password: hunter2}}\n"
		inFile = "etcd: {endpoints: [a:1], auth: {username: u, password_file: password}}\nbenchmark: {pushgateway: {url: 'http://a', username: u, password_file: password}}\n"
	)
	for _, tt := range []struct {
		text       string
		own, other os.FileMode // of the configuration, of the password
		want       string
	}{
		{plain, 0o644, 0, ""},
		{plain, 0o664, 0, "FILE:1:1: FILE: writable by its group (mode 0664)"},
		{plain, 0o646, 0, "FILE:1:1: FILE: writable by everybody (mode 0646)"},
		{inline, 0o640, 0, ""},
		{inline, 0o644, 0, "FILE:1:56: etcd.auth.password: FILE: contains a secret, but is readable by everybody (mode 0644)"},
		{inFile, 0o644, 0o440, ""},
		{inFile, 0o644, 0o604, "FILE:1:61: etcd.auth.password_file: DIR/password: contains a secret, but is readable by everybody (mode 0604)"},
		{inFile, 0o644, 0o620, "FILE:1:61: etcd.auth.password_file: DIR/password: writable by its group (mode 0620)"},
	} {
		dir := t.TempDir()
		file, password := filepath.Join(dir, "monitor.yml"), filepath.Join(dir, "password")
		for name, text := range map[string]string{file: tt.text, password: "hunter2\n"} {
			if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		for name, mode := range map[string]os.FileMode{file: tt.own, password: tt.other} {
			if err := os.Chmod(name, mode|0o400); err != nil { // whatever the umask is
				t.Fatal(err)
			}
		}
		_, warnings, err := Load(file, Overrides{})
		got := strings.NewReplacer(file, "FILE", dir, "DIR").Replace(joined(warnings))
		if err != nil || got != tt.want {
			t.Errorf("%s, %#o and %#o: %v\n%s\nwant\n%s", tt.text, tt.own, tt.other, err, got, tt.want)
		}
	}
}

// TestOversizedPasswordFileIsRejected: a file that is too large for a password is probably the wrong
// file.
func TestOversizedPasswordFileIsRejected(t *testing.T) {
	for size, want := range map[int]string{4 << 10: "<nil>", 70 << 10: "monitor.yml:1:43: etcd.auth.password_file: f: the file is too large for a password or token (71680 bytes)"} {
		d := newDocument("monitor.yml")
		d.open = func(string) ([]byte, error) { return slices.Repeat([]byte("x"), size), nil }
		_, _, err := d.load([]byte("etcd: {auth: {username: u, password_file: f}}"), true, Overrides{})
		if got := fmt.Sprint(err); got != want {
			t.Errorf("%d bytes: %s, want %s", size, got, want)
		}
	}
}
