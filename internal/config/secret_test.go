package config

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
)

// A secret cannot be printed, however it is nested.
func TestSecretIsNeverPrinted(t *testing.T) {
	const text = "hunter2"
	s := Secret(text)
	nested := Cluster{Name: "prod", Auth: Auth{Username: "monitor", Password: s}}
	for _, v := range []any{s, &s, []Secret{s}, map[string]Secret{"k": s}, nested, &nested, []Cluster{nested}} {
		for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x"} {
			if out := fmt.Sprintf(verb, v); strings.Contains(out, text) {
				t.Errorf("%s of %T reveals the secret: %s", verb, v, out)
			}
		}
		out, err := json.Marshal(v)
		if err != nil {
			t.Errorf("%T: %v", v, err)
		}
		if bytes.Contains(out, []byte(text)) {
			t.Errorf("JSON of %T reveals the secret: %s", v, out)
		}
		var log bytes.Buffer
		slog.New(slog.NewTextHandler(&log, nil)).Info("value", "v", v)
		slog.New(slog.NewJSONHandler(&log, nil)).Info("value", "v", v)
		if strings.Contains(log.String(), text) {
			t.Errorf("the log of %T reveals the secret: %s", v, log.String())
		}
	}
	for _, verb := range []string{"%x", "%X", "%d", "%c", "%t", "%20v"} { // invalid verbs too
		if out := fmt.Sprintf(verb, s); out != mask {
			t.Errorf("%s is %s", verb, out)
		}
	}
	if s.Reveal() != text {
		t.Error("Reveal does not return the secret")
	}
}

// An empty secret is masked like any other.
func TestEmptySecretIsMasked(t *testing.T) {
	if got := Secret("").String(); got != "<secret>" {
		t.Errorf("an empty secret is printed as %q", got)
	}
}

// TestNoKeyRevealsASecret puts a secret into every key: in the user info and the
// query of a URL, or as the value itself if the key is a secret; alone, together
// with errors, and with a wrong type. No output may contain the secret.
func TestNoKeyRevealsASecret(t *testing.T) {
	const secret = "canary9b74c989"
	texts := []string{
		"https://user:" + secret + "@host.example:1", "https://" + secret + "@host.example:1/", "user:" + secret + "@host.example",
		"ftp://u:x/" + secret + "#,@host", "https://host.example/?token=" + secret, "https://u:" + secret + "%zz@host.example",
		strings.Repeat("u", 100) + ":" + secret + "@host",
	}
	checked := 0
	for _, k := range leaves() {
		values := texts
		if k.kind != kindText && k.kind != kindList { // other kinds share the code that quotes values
			values = texts[:1]
		}
		if k.kind.secret {
			values = append(slices.Clone(values), secret, "0"+secret)
		}
		for i, v := range values {
			forms := []string{"'%s'\nzzz: 1\nalerts: 5", "['%s']"}
			if i == 0 {
				forms = append(forms, "'%s'", "{a: '%s'}", "{'%s': a}", "!mine '%s'", "&x '%s'", "'%s")
			}
			for _, form := range forms {
				text, _, _ := k.write(fmt.Sprintf(form, v))
				f, warnings, err := loadText(text)
				printed := fmt.Sprint(err, warnings)
				if f != nil {
					printed += fmt.Sprint(f.Values())
				}
				if strings.Contains(printed, secret) {
					t.Errorf("%s is printed:\n%s\n%.400s", k.path, text, printed)
				}
				checked++
			}
		}
		if k.flag == "" {
			continue
		}
		for _, v := range values {
			for _, o := range []Overrides{
				{Flags: map[string]string{k.flag: v}},
				{LookupEnv: func(name string) (string, bool) { return v, name == k.env() || name == k.etcdctl }},
			} {
				f, warnings, err := Load("", o)
				printed := fmt.Sprint(err, warnings)
				if f != nil {
					printed += fmt.Sprint(f.Values())
				}
				if strings.Contains(printed, secret) {
					t.Errorf("--%s prints %s: %.400s", k.flag, v, printed)
				}
			}
		}
	}
	if checked < 1000 {
		t.Errorf("only %d values were tried", checked)
	}
}
