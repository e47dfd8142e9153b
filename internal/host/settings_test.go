package host

import (
	"strings"
	"testing"
)

func settingsOf(args, environment, file string) Settings {
	words := func(text string) (all []Word) {
		for i, field := range strings.Fields(text) {
			all = append(all, Word{Text: field, Origin: Origin{File: "here", Line: i + 1}})
		}
		return all
	}

	s := NewSettings(words(args), words(environment))
	keys, _ := Keys("file", []byte(file))
	s.All = append(s.All, keys...)
	return s
}

func TestSettingsGetFollowsEtcdPrecedence(t *testing.T) {
	for _, c := range []struct{ args, environment, file, flag, want string }{
		{"", "", "", "data-dir", "default.etcd at etcd's default"},
		{"-name a", "", "", "data-dir", "a.etcd at etcd's default"},
		{"--name=a --auto-tls --name b", "", "", "name", "b at here:3"},
		{"", "ETCD_NAME=a ETCD_NAME=", "", "name", "default at etcd's default"},
		{"", "ETCD_name=a", "", "name", "default at etcd's default"},
		{"--name=a", "ETCD_CONFIG_FILE=f", "\nName: b", "name", "b at file:2"},
		{"--config-file f --name=a", "", "name:", "name", "default at etcd's default"},
		{"--config-file f", "", "cert-file: a", "cert-file", " at etcd's default"},
		{"--config-file f", "", "peer-transport-security:\n  auto-tls: yes", "peer-auto-tls", "true at file:2"},
	} {
		if s := settingsOf(c.args, c.environment, c.file).Get(c.flag); s.Value.String()+" at "+s.Origin.String() != c.want {
			t.Errorf("%+v: %s at %v", c, s.Value, s.Origin)
		}
	}
}

func TestCanAppendKeys(t *testing.T) {
	for text, want := range map[string]bool{
		"":                        true,
		"name: a":                 true,
		"---\r\nname: a\r\n# end": true,
		"peer-transport-security:\n  auto-tls: true\n": true,
		`{"name": "a"}`:     false,
		"{\n  name: a\n}\n": false,
		"  name: a\n":       false,
		"name: a\n...\n":    false,
		"name: a\n---\n":    false,
	} {
		if got := CanAppendKeys([]byte(text)); got != want {
			t.Errorf("%q: got %t", text, got)
		}
	}
}

func FuzzSettings(f *testing.F) {
	f.Add("--config-file f --name", "ETCD_NAME=a", "name: &a b\nclient-transport-security: {cert-file: *a}\ninitial-cluster: a=http://[::1]:1,b")

	f.Fuzz(func(t *testing.T, args, environment, file string) {
		s := settingsOf(args, environment, file)
		seen := map[string]bool{}
		for _, used := range s.Used() {
			seen[used.Name] = true
			s.URLs(used.Name)
		}
		for _, given := range s.All {
			if _, counts := s.Lookup(given.Name); counts != seen[given.Name] {
				t.Errorf("Used and Lookup differ on %v", given)
			}
		}
		(&Member{Settings: s, Connection: Connection{Endpoint: "http://127.0.0.1:1"}}).peerEndpoints()
	})
}
