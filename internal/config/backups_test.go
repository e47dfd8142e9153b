package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestBackupLocationIsResolvedPerCluster(t *testing.T) {
	dir := t.TempDir()
	for text, want := range map[string][]Backups{
		"etcd: {}": {{}},
		"etcd: {backups: b}\nbackup: {directory: c, verify: false}":               {{Place: dir + "/b", Watched: true}},
		"etcd: {}\nbackup: {directory: /c}\nfeatures: {backup_monitoring: false}": {{Place: "/c", Proven: true}},
		"clusters:\n- {name: x, endpoints: ['a:1']}\n- {name: y, endpoints: ['a:2'], backups: 's3://other'}\nbackup: {directory: 's3://etcd/all/', s3: {region: eu}}": {
			{Place: "s3://etcd/all/x", Store: ObjectStore{Region: "eu"}, Watched: true, Proven: true},
			{Place: "s3://other", Store: ObjectStore{Region: "eu"}, Watched: true, Proven: true},
		},
		"clusters:\n- {name: x, endpoints: ['a:1']}\n- {name: y, endpoints: ['a:2'], backups: '/d/y-*'}\nbackup: {directory: /c}": {
			{Place: "/c/x", Watched: true, Proven: true}, {Place: "/d/y-*", Watched: true, Proven: true},
		},
	} {
		file := filepath.Join(dir, "c.yml")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		f, _, err := Load(file, Overrides{})
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		for i, c := range f.Clusters() {
			if c.Backups != want[i] {
				t.Errorf("%s: %+v, want %+v", text, c.Backups, want[i])
			}
		}
	}
}

func TestEachClusterHasItsOwnBackupDirectory(t *testing.T) {
	file := filepath.Join(t.TempDir(), "c.yml")
	for name, want := range map[string]string{ // "" if the name is refused
		"billing/orders": "billing/orders", "billing-orders": "billing-orders", "/eu/orders": "eu/orders", "east/old": "east/old",
		"../orders": "", "a/../../orders": "", "a/../b": "", ".": "", "/": "", "east/": "", "./east": "", "e*": "",
	} {
		for _, directory := range []string{"/c", "s3://etcd/all"} {
			text := "clusters: [{name: '" + name + "', endpoints: ['a:1']}, {name: east, endpoints: ['a:2']}]\nbackup: {directory: '" + directory + "'}"
			if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}

			f, _, err := Load(file, Overrides{})
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}

			b, refused := f.Clusters()[0].Backups, strings.Contains(f.Unusable().Error(), "clusters[0].name")
			if refused != (want == "") || b.Foreign != refused || !refused && b.Place != directory+"/"+want {
				t.Errorf("%s: %+v, with the problems %v", name, b, f.Unusable())
			}
		}
	}
}

// The maximum age can be set with two keys.
func TestBackupMaxAgeSetsSnapshotThreshold(t *testing.T) {
	file := filepath.Join(t.TempDir(), "c.yml")
	for text, want := range map[string]float64{
		"backup: {max_age: 1h}": 3600, "monitoring: {thresholds: {snapshot_max_age_seconds: 2h}}": 7200, "{}": 93600,
		"backup: {max_age: 1h}\nmonitoring: {thresholds: {snapshot_max_age_seconds: 2h}}": 0,
	} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		f, _, err := Load(file, Overrides{})
		if want == 0 {
			if err == nil {
				t.Errorf("%s: no error", text)
			}
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		if got := f.Clusters()[0].Thresholds["snapshot_max_age_seconds"]; got != want {
			t.Errorf("%s: %v, want %v", text, got, want)
		}
	}
}

// A pattern that can never match is refused, and not found out when a backup is needed.
func TestParseLocationRejectsInvalidPatterns(t *testing.T) {
	for place, valid := range map[string]bool{
		"/backup/*/etcd-[0-9]*.db": true, "/backup/**/*.db": true, "/backup/{a}": true,
		"/backup/[a": false, "/backup/*.{db,gz}": false,
		"s3://etcd/**/*.db": true, "s3://etcd/[a": false, "s3://etcd/*.{db,gz}": false, "s3://E": false, "https://etcd/east": false,
	} {
		_, err := parseLocation(place)
		if (err == nil) != valid {
			t.Errorf("%s: %v", place, err)
		}
	}
}
