package config

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// usable returns a valid cluster, changed by change.
func usable(change func(*Cluster)) Cluster {
	c := Cluster{
		Name: "prod", Endpoints: []string{"https://etcd-0:2379"},
		DialTimeout: 5 * time.Second, Thresholds: defaults(),
	}
	change(&c)
	return c
}

// validated returns the problems that validate finds in a cluster.
func validated(c Cluster) error {
	d := newDocument("")
	if d.validateCluster("etcd", c); len(d.problems) > 0 {
		return Problems(d.problems)
	}
	return nil
}

// Values that are wrong by themselves are rejected when they are read.
func TestLoadRejectsInvalidClusterValues(t *testing.T) {
	for text, wrong := range map[string][]string{
		"etcd: {dial_timeout: 0s}":                     {"dial"},
		"etcd: {dial_timeout: -1ns}":                   {"dial"},
		"etcd: {db_quota_bytes: -1}":                   {"quota"},
		"etcd: {thresholds: {max_latency_seconds: 1}}": {"max_latency_seconds: unknown key"},
		"clusters: [{dial_timeout: 0s, db_quota_bytes: -1, tls: {key_file: k}, auth: {password: hunter2}}]": {
			"no name", "no endpoint", "dial", "needs cert_file", "needs username", "quota",
		},
	} {
		_, _, err := loadText(text)
		for _, w := range wrong {
			if err == nil || !strings.Contains(err.Error(), w) || strings.Contains(err.Error(), "hunter2") {
				t.Errorf("%s: %v, want %q and no password", text, err, w)
			}
		}
	}
}

func TestValidateRejectsInconsistentClusters(t *testing.T) {
	for _, tt := range []struct {
		name   string
		change func(*Cluster)
		wrong  []string // parts of the error; none for a valid cluster
	}{
		{"the minimum", func(*Cluster) {}, nil},
		{"mutual TLS", func(c *Cluster) { c.TLS = TLS{CAFile: "ca", CertFile: "cert", KeyFile: "key"} }, nil},
		{"a CA, and one of two endpoints with TLS", func(c *Cluster) {
			c.TLS.CAFile = "ca"
			c.Endpoints = []string{"http://a:1", "https://b:1"}
		}, nil},
		{"an http port of one member, from which the others are discovered", func(c *Cluster) {
			c.TLS.CAFile, c.DiscoverMembers = "ca", true
			c.Endpoints = []string{"http://localhost:1"}
		}, nil},
		{"a socket with TLS", func(c *Cluster) { c.TLS.CAFile, c.Endpoints = "ca", []string{"unixs:///run/etcd.sock"} }, nil},
		{"no verification", func(c *Cluster) { c.TLS.InsecureSkipVerify = true }, nil},
		{"a password", func(c *Cluster) { c.Auth = Auth{Username: "u", Password: "p"} }, nil},
		{"a password file", func(c *Cluster) { c.Auth = Auth{Username: "u", PasswordFile: "f"} }, nil},
		{"no thresholds", func(c *Cluster) { c.Thresholds = nil }, nil},

		{"no name", func(c *Cluster) { c.Name = "" }, []string{"no name"}},
		{"no endpoint", func(c *Cluster) { c.Endpoints = nil }, []string{"no endpoint"}},
		{"a certificate without its key", func(c *Cluster) { c.TLS.CertFile = "cert" }, []string{"needs"}},
		{"a key without its certificate", func(c *Cluster) { c.TLS.KeyFile = "key" }, []string{"needs"}},
		{"a CA, and no verification", func(c *Cluster) { c.TLS = TLS{CAFile: "ca", InsecureSkipVerify: true} }, []string{"cannot be combined"}},
		{"certificates, but all endpoints are http", func(c *Cluster) {
			c.TLS.CAFile = "ca"
			c.Endpoints = []string{"http://a:1", "http://b:1"}
		}, []string{"all endpoints are http"}},
		{"two passwords", func(c *Cluster) { c.Auth = Auth{Username: "u", Password: "p", PasswordFile: "f"} }, []string{"cannot be combined"}},
		{"a password without a user", func(c *Cluster) { c.Auth = Auth{Password: "p"} }, []string{"needs"}},
		{"a password file without a user", func(c *Cluster) { c.Auth = Auth{PasswordFile: "f"} }, []string{"needs"}},
		{"a user without a password", func(c *Cluster) { c.Auth = Auth{Username: "u"} }, []string{"password"}},
		{
			"everything at once", func(c *Cluster) {
				*c = Cluster{TLS: TLS{KeyFile: "k"}, Auth: Auth{Password: "hunter2"}}
			},
			[]string{"no name", "no endpoint", "needs", "needs"},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			err := validated(usable(tt.change))
			if err == nil != (len(tt.wrong) == 0) {
				t.Fatalf("Validate: %v", err)
			}
			for _, w := range tt.wrong {
				if !strings.Contains(err.Error(), w) {
					t.Errorf("%v lacks %q", err, w)
				}
			}
			if err != nil && strings.Contains(err.Error(), "hunter2") {
				t.Errorf("the error repeats the password: %v", err)
			}
		})
	}
}

func TestMinAvailableNodesIsCappedAtVoterCount(t *testing.T) {
	minAvailable := func(given Thresholds, voters int, known bool) float64 {
		for _, e := range given.Effective(voters, known) {
			if e.Name == "min_available_nodes" {
				return e.Value
			}
		}
		t.Fatal("min_available_nodes is missing")
		return 0
	}
	if got := minAvailable(nil, 3, true); got != 2 {
		t.Errorf("with three voters: %v, want 2", got)
	}
	if got := minAvailable(nil, 1, true); got != 1 {
		t.Errorf("with one voter: %v, want 1", got)
	}
	if got := minAvailable(nil, 0, false); got != 2 {
		t.Errorf("with an unknown number of voters: %v, want the configured 2", got)
	}
	if got := minAvailable(Thresholds{"min_available_nodes": 5}, 3, true); got != 3 {
		t.Errorf("with three voters: %v, want the maximum of 3", got)
	}

	names := func(t Thresholds) (all []string) {
		for _, e := range t.Effective(3, true) {
			all = append(all, e.Name)
		}
		return all
	}
	if slices.Contains(names(nil), "memory_bytes") {
		t.Error("memory_bytes is present, although it is not set and has no default")
	}
	if !slices.Contains(names(Thresholds{"memory_bytes": 1 << 30}), "memory_bytes") {
		t.Error("memory_bytes is set, but missing")
	}

	given := Thresholds{"watchers": 7, "memory_bytes": 1 << 30}
	for i, e := range given.Effective(3, true) {
		if e.Name != ThresholdNames()[i] {
			t.Errorf("threshold %d is %s, documented is %s", i, e.Name, ThresholdNames()[i])
		}
		if e.Name == "watchers" && e.Value != 7 {
			t.Errorf("watchers is %v, configured is 7", e.Value)
		}
	}
	if len(given) != 2 {
		t.Errorf("Effective changed what was configured: %v", given)
	}
}

// defaults returns the default thresholds.
func defaults() Thresholds {
	all := Thresholds{}
	for _, t := range Thresholds(nil).Effective(0, false) {
		all[t.Name] = t.Value
	}
	return all
}
