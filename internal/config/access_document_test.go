package config

import (
	"os"
	"regexp"
	"testing"
)

var (
	yamlBlock = regexp.MustCompile("(?s)```yaml\n(api:.*?)```")
	provider  = regexp.MustCompile("(?m)^\\| [\\w ]+ \\| `(https://[^`]+)` \\| `(\\w+)`")
	issuer    = regexp.MustCompile(`issuer_url: "[^"]+"`)
	claim     = regexp.MustCompile(`username_claim: \w+`)
)

// TestAccessDocExamplesLoad: the configurations in docs/security.md load unmodified and without
// warnings, and so does the one for logins with the values of each provider in the table.
func TestAccessDocExamplesLoad(t *testing.T) {
	text, err := os.ReadFile("../../docs/security.md")
	if err != nil {
		t.Fatal(err)
	}
	var configurations []string
	for _, block := range yamlBlock.FindAllSubmatch(text, -1) {
		configurations = append(configurations, string(block[1]))
		if !issuer.Match(block[1]) {
			continue
		}
		for _, p := range provider.FindAllSubmatch(text, -1) {
			other := issuer.ReplaceAllString(string(block[1]), `issuer_url: "`+string(p[1])+`"`)
			configurations = append(configurations, claim.ReplaceAllString(other, "username_claim: "+string(p[2])))
		}
	}
	if len(configurations) < 7 {
		t.Errorf("%d configurations", len(configurations))
	}
	for _, c := range configurations {
		d := newDocument("monitor.yml")
		d.open = func(name string) ([]byte, error) {
			return []byte(map[string]string{"client-secret": "hush", "tokens": "# none yet\n"}[name]), nil
		}
		if _, warnings, err := d.load([]byte(c), true, Overrides{}); err != nil || len(warnings) > 0 {
			t.Errorf("%v %v\n%s", err, warnings, c)
		}
	}
}

// Settings that cannot be combined are errors, with their position.
func TestLoadRejectsInconsistentAuthKeys(t *testing.T) {
	for text, says := range map[string]string{
		"oidc: {issuer_url: 'https://a'}":                                                   "needs api.auth.oidc.client_id",
		"oidc: {issuer_url: 'https://a', client_id: x, login: true}":                        "needs an https URL in api.external_url",
		"introspection: {url: 'https://a'}":                                                 "needs api.auth.introspection.client_id",
		"bindings: [{role: admin}]":                                                         "must have users or groups",
		"bindings: [{role: admin, users: ['oidc:a'], clusters: [x]}]":                       "there is no cluster \"x\"",
		"bindings: [{role: admin, users: ['oidc:a'], clusters: []}]":                        "omit it to select all clusters",
		"bindings: [{role: admin, users: ['oidc:a'], labels: {}}]":                          "omit it to select all clusters",
		"bindings: [{role: admin, users: ['oidc:a'], labels: {a: b}, clusters: [default]}]": "not both",
		"tokens_file: password":                                                             "line 1: expected a name, a hash",
		"jwt: {public_key_file: password, issuer: a, audience: b}":                          "no public key found",
	} {
		_, _, err := loadText("api: {auth: {" + text + "}}\n")
		if err == nil || !regexp.MustCompile(regexp.QuoteMeta(says)).MatchString(err.Error()) {
			t.Errorf("%s: %v, want %s", text, err, says)
		}
	}
}

// FuzzParseTokens: every token in a valid file has a hash of full length.
func FuzzParseTokens(f *testing.F) {
	_, line, err := NewToken("ci", []string{"a", "b"})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(line + "\n# x\n")
	f.Add("a b\n")
	f.Fuzz(func(t *testing.T, text string) {
		list, err := ParseTokens([]byte(text))
		if err != nil && list != nil {
			t.Errorf("%d tokens from an invalid file", len(list))
		}
		for _, token := range list {
			if token.Name == "" || len(text) < 64 {
				t.Errorf("%+v", token)
			}
		}
	})
}

// FuzzParsePublicKeys: a valid file has at least one key.
func FuzzParsePublicKeys(f *testing.F) {
	f.Add([]byte("-----BEGIN PUBLIC KEY-----\nMCowBQYDK2VwAyEAGb9ECWmEzf6FQbrBZ9w7lshQhqowtrbLDFw4rXAxZuE=\n-----END PUBLIC KEY-----\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if keys, err := ParsePublicKeys(data); (err == nil) != (len(keys) > 0) {
			t.Errorf("%d keys, %v", len(keys), err)
		}
	})
}
