package config

import (
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// spelled is a configuration file, as values in YAML by the paths of the table. A list of sections has one element.
type spelled map[string]string

// with returns a copy that also has the keys in text: path=value, separated by spaces.
func (s spelled) with(text string) spelled {
	more := spelled{}
	maps.Copy(more, s)
	for pair := range strings.FieldsSeq(text) {
		path, value, _ := strings.Cut(pair, "=")
		more[path] = value
	}
	return more
}

func (s spelled) String() string {
	var parts []string
	sections := map[string]spelled{}
	for path, value := range s {
		name, rest, nested := strings.Cut(path, ".")
		if !nested {
			parts = append(parts, name+": "+value)
			continue
		}
		if sections[name] == nil {
			sections[name] = spelled{}
		}
		sections[name][rest] = value
	}

	for name, section := range sections {
		text := section.String()
		if list, is := strings.CutSuffix(name, "[]"); is {
			name, text = list, "["+text+"]"
		}
		parts = append(parts, name+": "+text)
	}
	slices.Sort(parts)
	return "{" + strings.Join(parts, ", ") + "}"
}

// loader returns a function that loads configurations whose files exist, in any directory.
func loader(t *testing.T) func(spelled, Overrides) (*File, []Warning, error) {
	t.Helper()
	cert, key := pair(t, "ca", time.Now().AddDate(1, 0, 0))
	_, token, err := NewToken("ci", nil)
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{"cert.pem": cert, "key.pem": key, "secret": "hunter2", "tokens": token, "targets.yml": "[{targets: ['a:1']}]"}

	return func(s spelled, o Overrides) (*File, []Warning, error) {
		d := newDocument("monitor.yml")
		d.open = func(name string) ([]byte, error) { return []byte(files[filepath.Base(name)]), nil }
		return d.load([]byte(s.String()), true, o)
	}
}

var (
	// featuresOff has every feature off.
	featuresOff = spelled{}.with("monitoring.probe.enabled=false etcd.operations.enabled=false")
	// featuresOn has every feature on.
	featuresOn = spelled{}.with(`etcd.endpoints=[https://a:1] etcd.labels={"env":"prod"} etcd.tls.cert_file=cert.pem etcd.tls.key_file=key.pem
		etcd.auth.username=u etcd.auth.password_file=secret etcd.operations.cert_file=cert.pem etcd.operations.key_file=key.pem
		etcd.operations.username=u etcd.operations.password_file=secret etcd.discover_members=true
		api.external_url=https://a api.enable_admin=true api.rate_limit.enabled=true api.cors.enabled=true api.cors.allowed_origins=[https://b]
		api.auth.reading=bound api.auth.bindings[].role=operator api.auth.bindings[].users=[oidc:bob] api.auth.oidc.issuer_url=https://b api.auth.oidc.client_id=c api.auth.oidc.login=true
		api.auth.jwt.public_key_file=cert.pem api.auth.jwt.issuer=i api.auth.jwt.audience=a api.auth.introspection.url=https://b
		api.auth.introspection.client_id=c api.auth.introspection.client_secret_file=secret api.auth.introspection.audience=a
		monitoring.probe.write=true logging.output=file
		alerts.email.enabled=true alerts.email.smtp_server=s alerts.email.from=c@d alerts.email.to=[c@d] alerts.email.username=u alerts.email.password_file=secret
		alerts.slack.enabled=true alerts.slack.webhook_url=https://b alerts.pagerduty.enabled=true alerts.pagerduty.integration_key=k
		alerts.webhook.enabled=true alerts.webhook.url=https://b
		benchmark.enabled=true benchmark.slo.enforce=true benchmark.pushgateway.url=https://b benchmark.pushgateway.username=u
		benchmark.pushgateway.cert_file=cert.pem benchmark.pushgateway.key_file=key.pem backup.directory=s3://bucket/a
		storage.enabled=true storage.postgresql.ssl_mode=verify-full storage.prometheus.url=https://b storage.prometheus.username=u
		remediation.enabled=true remediation.dry_run=false remediation.policies[].name=database`)
	// alternatives has the keys that cannot be combined with those of featuresOn.
	alternatives = spelled{}.with(`etcd.auth.username=u etcd.auth.password=p storage.prometheus.url=https://b
		alerts.email.enabled=true alerts.email.smtp_server=localhost alerts.email.from=c@d alerts.email.to=[c@d] alerts.email.username=u alerts.email.password=p
		alerts.slack.enabled=true alerts.slack.webhook_url_file=f alerts.pagerduty.enabled=true alerts.pagerduty.integration_key_file=f`)
)

// candidates returns values of which some are valid for a key.
func candidates(k *key) []string {
	// For these keys, the general values below cause a warning of their own.
	switch {
	case k.path == "alerts.repeat_interval":
		return []string{"2h"}
	case k.path == noPagingKey:
		return []string{"[default]"}
	case k.path == "alerts.email.smtp_server", strings.HasPrefix(k.path, "alerts.") && strings.HasSuffix(k.path, "_file"):
		return []string{"name"}
	}

	byKind := map[*kind]string{
		kindBool: "true false", kindInt: "20 2000", kindNumber: "0.85 0.9", kindSize: "1GiB", kindDuration: "20s 2m 2h", kindSeconds: "0.2 3d",
		kindFile: "x/cert.pem x/key.pem x/secret x/tokens x/targets.yml", kindLocation: "/backups", kindSecret: "https://x", kindWord: "false act",
		kindMap: `{"env":"prod"} {"a":"b"}`, kindSecrets: `{"a":"b"}`, kindCustomRules: `{"EtcdMemberDown":{"for":"15m"}}`,
		kindList: "[https://x:1] [oidc:ann] [default] [a@b] [PUT] [ES256] [openid] [1h] [console] []",
		kindText: "https://x x.example a@b /x 22:00-05:30 debug json stdout write timescaledb require authenticated admin nospace defragment default k3s " +
			`job="a"`,
	}
	values := strings.Fields(byKind[k.kind])
	if lastSegment(k.path) == "when" {
		values = []string{"for 1h"}
	}
	return values
}

// results returns all that a program can get from a configuration, except for the list of its keys.
func results(f *File) map[string]any {
	all := map[string]any{}
	for method, call := range reflect.ValueOf(f).Methods() {
		if call.Type().NumIn() == 0 && !slices.Contains([]string{"Values", "Ignored", "Unusable"}, method.Name) {
			all[method.Name] = call.Call(nil)[0].Interface()
		}
	}
	return all
}

// onlyChecks are the keys that change no result, with the reason.
var onlyChecks = map[string]string{
	"features.multi_cluster": "it rejects a file with several clusters",
	"default_cluster":        "it can only name the first cluster here",
}

// besideSwitches are the keys that have an effect although the switch of a section around them is
// off, with the reason.
var besideSwitches = map[string]string{
	"etcd.tls.":                 "they turn it on",
	"storage.path":              "storage.enabled is about PostgreSQL",
	"storage.prometheus.url":    "storage.enabled is about PostgreSQL",
	"benchmark.default.":        "the command benchmark uses them",
	"benchmark.slo.":            "the command benchmark uses them",
	"benchmark.pushgateway.url": "the command benchmark uses it",
	"benchmark.pushgateway.job": "it also applies to --pushgateway.url",
	"remediation.cooldown":      "remedies test uses it",
	"remediation.policies[].":   "remedies test uses them",
}

// switched reports whether a section around the key has a key that turns it on.
func switched(k *key) bool {
	for prefix := range besideSwitches {
		if strings.HasPrefix(k.path, prefix) {
			return false
		}
	}
	for section := k.path; strings.Contains(section, "."); {
		section = strings.TrimSuffix(section, "."+lastSegment(section))
		for _, name := range []string{"enabled", "url", "issuer_url", "public_key_file"} {
			if s := byPath[section+"."+name]; s != nil && s != k {
				return true
			}
		}
	}
	return false
}

// TestEveryKeyHasAnEffectOrAWarning sets each key, with all features off and on. It must change
// what the program gets from the configuration, or be warned of. A key of a feature that is off
// must be warned of, and no key may always be.
func TestEveryKeyHasAnEffectOrAWarning(t *testing.T) {
	load := loader(t)
	bases := []spelled{featuresOff, featuresOn, alternatives}
	before := lists.MapNonNil(bases, func(base spelled) *File {
		f, _, err := load(base, Overrides{})
		if err != nil {
			t.Fatal(err)
		}
		return f
	})

	for _, k := range keys {
		if k.kind == kindSection || k.kind == kindSectionList || strings.HasPrefix(k.path, "clusters[].") || onlyChecks[k.path] != "" {
			continue
		}
		works := false
		for i, base := range bases {
			valid, changes, warns := try(load, base, before[i], k)
			works = works || changes && !warns
			fulfilled := k.path == "features.backup_monitoring" // without backups, none are monitored, as false asks for
			if valid && !changes && !warns && !fulfilled {
				t.Errorf("%s changes nothing in %s, and there is no warning: give it needs", k.path, base)
			}
			if valid && !warns && i == 0 && switched(k) {
				t.Errorf("%s is accepted in silence while its feature is off: give it needs", k.path)
			}
		}
		if !works {
			t.Errorf("%s has no effect without a warning, even with all features on", k.path)
		}
	}
}

// try sets a key to values other than its present one, until one has a consequence.
func try(load func(spelled, Overrides) (*File, []Warning, error), base spelled, before *File, k *key) (valid, changes, warns bool) {
	path := strings.ReplaceAll(k.path, "[]", "[0]")
	for _, value := range candidates(k) {
		file := base.with("")
		file[k.path] = value
		f, warnings, err := load(file, Overrides{})
		nameless := strings.Contains(joined(warnings), "the policy has no name")
		if err != nil || nameless || reflect.DeepEqual(f.c.doc.settings[path].value, before.c.doc.settings[path].value) {
			continue
		}
		changes = !reflect.DeepEqual(results(f), results(before))
		warns = slices.ContainsFunc(f.Ignored(), func(w Warning) bool { return w.Key == path })
		if valid = true; changes || warns {
			break
		}
	}
	return valid, changes, warns
}

// TestUnmetPreconditionsCauseWarnings checks the warnings for keys that another key overrides, or that
// require another key to have a certain value.
func TestUnmetPreconditionsCauseWarnings(t *testing.T) {
	load := loader(t)
	for text, want := range map[string]string{
		"etcd.endpoints=[http://a:1] etcd.tls.server_name=a":                                       "etcd.tls.server_name: has no effect: all endpoints are http",
		"etcd.endpoints=[http://a:1] etcd.tls.enabled=false":                                       "",
		"clusters[].name=a clusters[].endpoints=[http://a:1] clusters[].tls.enabled=true":          "clusters[0].tls.enabled: has no effect: all endpoints are http",
		"monitoring.watch_interval=1m":                                                             "monitoring.health_check_interval is shorter",
		"monitoring.hash_interval=1h":                                                              "it needs --collector.hash",
		"monitoring.thresholds.max_pending_proposals=5":                                            "it needs --collector.thresholds",
		"monitoring.thresholds.min_available_nodes=1":                                              "",
		"logging.file.max_backups=1":                                                               "logging.output is stderr, not file",
		"api.cors.enabled=true":                                                                    "it needs api.cors.allowed_origins",
		"api.cors.enabled=true api.cors.allowed_origins=[https://a/]":                              "can never match",
		"api.cors.enabled=true api.cors.allowed_origins=[https://a:443]":                           "can never match",
		"api.cors.enabled=true api.cors.allowed_origins=[http://a:8443]":                           "",
		"api.auth.bindings[].role=admin api.auth.bindings[].users=[token:ci]":                      "it needs api.auth.tokens_file",
		"alerts.webhook.url=https://a":                                                             "alerts.webhook.enabled is false",
		"alerts.webhook.url=https://a alerts.webhook.enabled=false":                                "",
		"benchmark.default.duration=1m benchmark.default.total_operations=5":                       "benchmark.default.duration overrides it",
		"backup.directory=/b backup.s3.region=r":                                                   "the backups are in a directory",
		"backup.directory=/b etcd.backups=/c":                                                      "every cluster overrides it",
		"storage.enabled=true storage.postgresql.dsn_file=secret storage.postgresql.port=1":        "storage.postgresql.dsn_file overrides it",
		"storage.enabled=true storage.postgresql.ssl_root_cert=cert.pem":                           "storage.postgresql.ssl_mode is prefer",
		`remediation.policies=[{"name":"nospace"},{"name":"b","trigger":"nospace"}]`:               `the earlier policy "nospace"`,
		`remediation.policies[].name=nospace remediation.policies[].labels={"environment":"none"}`: "selects no cluster",
	} {
		_, warnings, err := load(spelled{}.with(text), Overrides{Collectors: map[string]bool{"hash": false, "thresholds": false}})
		if got := joined(warnings); err != nil || len(warnings) != boolToInt(want != "") || !strings.Contains(got, want) {
			t.Errorf("%s: %v\n%s\nwant %q", text, err, got, want)
		}
	}

	for _, base := range []spelled{featuresOff, featuresOn} {
		if _, warnings, err := load(base, Overrides{}); err != nil || len(warnings) > 0 {
			t.Errorf("%s: %s", base, fmt.Sprint(err, warnings))
		}
	}
}
