package operator

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcd-monitor/etcd-monitor/api/etcd/v1alpha1"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// ok fails the test if there is an error.
func ok(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// pair returns a certificate and its key.
func pair(t *testing.T) (cert, key []byte) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	ok(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour)}
	signed, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	ok(t, err)
	plain, err := x509.MarshalPKCS8PrivateKey(private)
	ok(t, err)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: plain})
}

// named returns an EtcdCluster team/NAME. secret is the content of its Secret "login", nil
// for none.
func named(name string, secret map[string][]byte, endpoints ...string) *target {
	t := &target{}
	t.Namespace, t.Name, t.Spec.Endpoints = "team", name, endpoints
	if secret != nil {
		t.secret = newSecret("login", "1", secret)
		t.Spec.SecureConfig = &v1alpha1.SecureConfig{TLSSecret: corev1.LocalObjectReference{Name: "login"}}
	}
	return t
}

// prepared returns a volume as the exporter finds it at its start.
func prepared(t *testing.T, base string) *volume {
	t.Helper()
	v := &volume{dir: t.TempDir()}
	ok(t, Prepare(v.dir, []byte(base)))
	return v
}

// clusters returns the clusters that the exporter would monitor.
func (v *volume) clusters(t *testing.T) []config.Cluster {
	t.Helper()
	f, _, err := config.Load(ConfigFile(v.dir), config.Overrides{})
	ok(t, err)
	return f.Clusters()
}

func names(clusters []config.Cluster) string {
	var list []string
	for _, c := range clusters {
		list = append(list, c.Name)
	}
	return strings.Join(list, " ")
}

const ownCluster = "logging: {level: debug}\nclusters:\n  - {name: own, endpoints: [own:2379]}\n"

// TestVolumeAddsClustersToBaseConfig: clusters are added to those of the configuration, with the parts of
// their Secret.
func TestVolumeAddsClustersToBaseConfig(t *testing.T) {
	cert, key := pair(t)
	for _, base := range []string{ownCluster, "clusters: []", "clusters:", "logging: {level: debug}", "{}"} {
		v := prepared(t, base)
		before := names(v.clusters(t))
		kstone := named("kstone", nil)
		kstone.Annotations = map[string]string{"importedAddr": "http://a:1", "extClientURL": "1f:http://b:1, 2:http://c:1", "certName": "other/login"}
		kstone.secret = newSecret("login", "1", map[string][]byte{"username": []byte("monitor\n"), "password": []byte("yes")})
		ok(t, v.write([]byte(base), []*target{
			named("billing", map[string][]byte{"ca.crt": cert, "tls.crt": cert, "tls.key": key, "other": key}, "a:2379"), kstone,
		}))
		clusters := v.clusters(t)
		if got, want := names(clusters), strings.TrimSpace(before+" team/billing team/kstone"); got != want {
			t.Fatalf("%s: %s, want %s", base, got, want)
		}
		clusters = clusters[len(clusters)-2:]
		c := clusters[0]
		if c.Endpoints[0] != "https://a:2379" || c.Labels["namespace"] != "team" || !regexp.MustCompile(`/current/team/billing/\w{8}/tls.key$`).MatchString(c.TLS.KeyFile) {
			t.Errorf("%+v", c)
		}
		c = clusters[1]
		if !slices.Equal(c.Endpoints, []string{"http://a:1", "http://b:1", "http://c:1"}) || c.Auth.Username != "monitor" || c.Auth.PasswordFile == "" || c.TLS.Enabled {
			t.Errorf("%+v", c)
		}
	}
}

// TestInvalidObjectDoesNotAffectOthers: an object that is wrong has a fault, and all others are monitored.
func TestInvalidObjectDoesNotAffectOthers(t *testing.T) {
	cert, key := pair(t)
	other, _ := pair(t)
	unreadable := named("x", nil, "a:1")
	unreadable.invalidErr = errors.New("unreadable")
	for _, tt := range []struct {
		target *target
		want   string
	}{
		{named("x", nil, "https://a:99999"), `endpoints: endpoint "https://a:99999": port "99999" is not between 1 and 65535 (etcd's client port is usually 2379)`},
		{named("x", nil), "endpoints: no endpoint given"},
		{named("x", map[string][]byte{"tls.crt": other, "tls.key": key}, "a:1"), "the Secret login: tls.crt: with key tls.key: "},
		{named("x", map[string][]byte{"ca.crt": []byte("no")}, "a:1"), "the Secret login: ca.crt: "},
		{named("x", map[string][]byte{"tls.crt": cert}, "a:1"), "tls.cert_file: needs key_file"},
		{named("x", map[string][]byte{"username": []byte("u")}, "a:1"), "auth.username: needs password_file"},
		{named("x", map[string][]byte{"cert": cert}, "a:1"), errNoCredentials.Error()},
		{named(strings.Repeat("x", 130), nil, "a:1"), `name: "team/xxxxxxx`},
		{named("x", nil, slices.Repeat([]string{"a"}, 60_000)...), "the cluster has too many endpoints"},
		{named("x", nil, "“a:1”"), ""},
		{named("x", nil, "a:1\u00a0"), ""},
		{named("x", nil, "a:1"+strings.Repeat(",a:1", 60_000)), ""},
		{unreadable, "unreadable"},
	} {
		v := prepared(t, ownCluster)
		ok(t, v.write([]byte(ownCluster), []*target{named("a", nil, "a:2"), tt.target, named("z", nil, "z:2")}))
		if got := names(v.clusters(t)); got != "own team/a team/z" {
			t.Errorf("%s: the exporter has %s", tt.want, got)
		}
		if tt.target.invalidErr == nil || !strings.HasPrefix(tt.target.invalidErr.Error(), tt.want) {
			t.Errorf("%v, want %s", tt.target.invalidErr, tt.want)
		}
	}
}

// TestTargetsRequireMultiClusterConfig: if the configuration allows no more clusters, the last objects have a fault.
func TestTargetsRequireMultiClusterConfig(t *testing.T) {
	const base = ownCluster + "features: {multi_cluster: false}\n"
	v := prepared(t, base)
	targets := []*target{named("a", nil, "a:1"), named("b", nil, "b:1")}
	ok(t, v.write([]byte(base), targets))
	if got := names(v.clusters(t)); got != "own" || targets[0].invalidErr == nil || !strings.Contains(targets[1].invalidErr.Error(), "multi_cluster") {
		t.Errorf("%s, %v, %v", got, targets[0].invalidErr, targets[1].invalidErr)
	}
}

// TestInvalidBaseConfigKeepsCredentialFiles: the exporter gets an invalid configuration, to report it, but keeps the
// credentials that it is using.
func TestInvalidBaseConfigKeepsCredentialFiles(t *testing.T) {
	cert, key := pair(t)
	billing := named("billing", map[string][]byte{"tls.crt": cert, "tls.key": key}, "a:2379")
	for _, base := range []string{
		"clusters: [", "- a", "loging: {}",
		"api: {auth: {bindings: [{users: ['token:a'], clusters: [team/billing]}]}}", // it would be invalid without the object
	} {
		v := prepared(t, ownCluster)
		ok(t, v.write([]byte(ownCluster), []*target{billing}))
		if err := v.write([]byte(base), []*target{billing}); err == nil {
			t.Errorf("%s: no error", base)
		}
		if _, _, err := config.Load(ConfigFile(v.dir), config.Overrides{}); err == nil {
			t.Errorf("%s: the exporter does not notice", base)
		}
		if _, err := os.Stat(filepath.Join(v.dir, currentLink, billing.secret.path("team/billing", "tls.key"))); err != nil {
			t.Error(err)
		}
		ok(t, v.write([]byte(ownCluster), []*target{billing}))
		if got := names(v.clusters(t)); got != "own team/billing" {
			t.Errorf("after %s: %s", base, got)
		}
	}
}

// TestVolumeKeepsOnePrivateVersion: only we can read the files, no version but the last is left, and nothing is
// written when nothing has changed.
func TestVolumeKeepsOnePrivateVersion(t *testing.T) {
	cert, key := pair(t)
	v := prepared(t, ownCluster)
	write := func(targets ...*target) string {
		t.Helper()
		ok(t, v.write([]byte(ownCluster), targets))
		version, err := os.Readlink(filepath.Join(v.dir, currentLink))
		ok(t, err)
		return version
	}
	billing := named("billing", map[string][]byte{"tls.crt": cert, "tls.key": key}, "a:2379")
	first := write(billing)
	if again := write(billing); again != first {
		t.Errorf("%s was replaced by %s", first, again)
	}
	var files []string
	ok(t, filepath.WalkDir(v.dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		info, err := d.Info()
		if err == nil && info.Mode().IsRegular() && info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %s", path, info.Mode())
		}
		files = append(files, d.Name())
		return err
	}))
	if want := []string{currentLink, configFile, secretsFile, "tls.crt", "tls.key"}; !slices.Equal(files, want) {
		t.Errorf("%s, want %s", files, want)
	}
	ok(t, Prepare(v.dir, []byte("{}")))
	if got := names(v.clusters(t)); got != "own team/billing" {
		t.Errorf("after a restart: %s", got)
	}
	if write() == first {
		t.Error("the credentials are still there")
	}
}

// An oversized object must not use up the space that all other objects need.
func TestEnforceLimitsEvictsLargestTargets(t *testing.T) {
	cert, _ := pair(t)
	bundle := bytes.Repeat(cert, (1<<20)/len(cert))
	targets := []*target{named("small", map[string][]byte{"ca.crt": cert}, "a:1"), named("long", nil, slices.Repeat([]string{"a:1"}, 200_000)...)}
	for i := range 40 {
		targets = append(targets, named("large"+strconv.Itoa(i), map[string][]byte{"ca.crt": bundle}, "a:1"))
	}

	enforceLimits(targets, 100, 0)
	if kept := validTargets(targets); len(kept) != 28 || kept[0].Name != "small" || !strings.Contains(targets[1].invalidErr.Error(), "too long") {
		t.Errorf("%d are kept, the first is %s; the long one: %v", len(kept), kept[0].Name, targets[1].invalidErr)
	}
}

// If there are too many objects, the newest one is left out, whatever its name is.
func TestClusterLimitEvictsNewestTargets(t *testing.T) {
	var targets []*target
	for i := range config.MaxClusters {
		targets = append(targets, named(fmt.Sprintf("%s%04d", strings.Repeat("c", 40), i), nil, "https://etcd.example:2379"))
	}
	for i := range 3000 {
		targets = append(targets, named(strconv.Itoa(i), nil, "a:1"))
		targets[len(targets)-1].CreationTimestamp.Time = time.Now()
	}
	targets[0].CreationTimestamp.Time = time.Now()

	v := prepared(t, ownCluster)
	ok(t, v.write([]byte(ownCluster), targets))
	if n := len(v.clusters(t)); n != config.MaxClusters || targets[0].invalidErr == nil || targets[1].invalidErr != nil {
		t.Errorf("%d clusters; the newest: %v", n, targets[0].invalidErr)
	}
}

// A file whose writing has failed is never renamed, and neither is one that a killed process has left.
func TestAtomicReplaceLeavesNoPartialFile(t *testing.T) {
	name := filepath.Join(t.TempDir(), "file")
	ok(t, os.WriteFile(name, []byte("old"), 0o600))
	err := replaceAtomically(name, func(next string) error {
		ok(t, os.WriteFile(next, []byte("ha"), 0o600))
		return errors.New("no space")
	})
	if text, _ := os.ReadFile(name); err == nil || string(text) != "old" {
		t.Errorf("%q, %v", text, err)
	}

	ok(t, os.Symlink("gone", name+".next"))
	ok(t, replaceAtomically(name, func(next string) error { return os.Symlink("new", next) }))
	if to, err := os.Readlink(name); to != "new" {
		t.Errorf("%q, %v", to, err)
	}
}

func TestWarningsHideOtherTenantsNames(t *testing.T) {
	first, second := named("private", nil, "same:1"), named("second", nil, "same:1")
	ok(t, prepared(t, ownCluster).write([]byte(ownCluster), []*target{first, second}))
	if got := strings.Join(second.warnings, " "); !strings.Contains(got, "also an endpoint of another cluster") || strings.Contains(got, "private") {
		t.Error(got)
	}
}
