package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// sample has valid and invalid values of a key, in YAML and separated by bars,
// and text that every error contains.
type sample struct{ good, bad, says string }

// samples has the values for every key with a check, and for the kinds. The
// keys of a cluster have no prefix (etcd or clusters[]).
var samples = map[string]sample{
	"name":           {`x | "a b" | Ünïcode | "` + strings.Repeat("n", 128) + `"`, `"" | "a\nb" | "` + strings.Repeat("n", 129) + `"`, "1 to 128 printable characters"},
	"endpoints":      {"[a:1] | [http://a:1, 'https://[::1]:2'] | [a:1, a:1]", "[a] | [a:0] | [a:70000] | ['ftp://a:1'] | ['a:1,b:1'] | ['http://u:p@a:1'] | ['http://a:1/x']", "endpoint"},
	"dns_srv":        {"example.com | _x.example.com. | localhost", "'a b' | http://a.example | -a.example | a..b", "is not a domain"},
	"metrics_urls":   {"[http://a:2381] | [http://a:2381/metrics]", "[a:2381] | ['http://u:p@a:1'] | [ftp://a:1]", ""},
	"labels":         {"{env: prod, a_b1: ''}", "{1a: x} | {a-b: x} | {__x: x} | {cluster: x} | {member: x} | {member_id: x} | {instance: x} | {job: x} | {via: x}", "label"},
	"dial_timeout":   {"10ms | 1m", "9ms | 61s | -1s | 1d", "than"},
	"db_quota_bytes": {"0 | 8589934592 | 8GiB | 512MiB", "8GB | -1 | 1.5GiB | 2048TiB", "is"},
	"data_volume": {
		`'' | job="node" | '{job="node", mountpoint=~"/a#b.*",}' | "{a='b',\n c='d'}"`,
		`' ' | '{}' | /var/lib/etcd | 'up{a="b"}' | '{__name__="up"}' | '{"up"}' | '{a="b"}[5m]' | '{a="b"} offset 5m' | '{a="b"} @ 0' | ` +
			`'{a="b"} or {c="d"}' | 'a="b"} or {c="d"' | 'sum({a="b"})' | '{a="b"} # c' | 'a="b"} #' | '{a=~"("}'`,
		"selector",
	},
	"tls.server_name":   {"etcd.example.com", "'a b' | https://a", "is not a domain"},
	"thresholds.number": {"0.1 | 100 | 1e3", "0 | -1 | .nan | .inf | 1e16", "is no"},
	"thresholds.ratio":  {"0 | 0.05 | 1", "-0.1 | .nan | .inf", "is no"},
	"thresholds.seconds": {
		"0.05 | 30 | 100ms | 14d", "0 | -1s | .nan | .inf", "is no",
	},
	"thresholds.memory_bytes":           {"1 | 8GiB", "0 | 8G | -1 | 0KiB", "is"},
	"thresholds.min_available_nodes":    {"1 | 1000", "0 | 1001", "is not between 1 and 1000"},
	"thresholds.min_disk_space_percent": {"0 | 12.5 | 99", "-1 | 100 | .nan", "is no"},
	// At 0, the alert would always fire.
	"thresholds.db_quota_ratio_warning":  {"0.05 | 0.95", "0 | -0.1 | .nan | .inf", "is no"},
	"thresholds.keys_fall_ratio":         {"0.05 | 1", "0 | -0.1 | .nan | .inf", "is no"},
	"thresholds.db_quota_ratio_critical": {"0.8 | 1", "0 | -0.1 | .nan | .inf", "is no"},

	"prometheus.cluster_label":  {"etcd_cluster | namespace", "'' | a-b | __a | job | member | inf", "label"},
	"monitoring.exporter_group": {"'' | monitoring/etcd-monitor", "[a]", ""},
	"prometheus.keep_labels":    {"[] | [team, namespace]", "[a.b] | [le] | [cluster] | [a, a]", ""},
	"prometheus.custom_rules":   {"{} | {EtcdMemberDown: {for: 15m}}", "{EtcdMemberDwon: {}}", "did you mean"},
	"prometheus.helper_alerts":  {"true | false | watchdog", "maybe", "is not one of"},
	"prometheus.etcd_selector":  {`'' | job="etcd" | '{a=~"b.*", c!=""}'`, `etcd | job=etcd | a=~"(" | __name__="up"`, ""},

	"maintenance.defragment.min_quota_share": {"0 | 1", "1.5 | -1", "is not between 0 and 1"},
	"maintenance.defragment.hours":           {"'' | 22:00-05:30 | '00:00-06:00'", "22-6 | 25:00-01:00 | 01:00-01:00", ""},
	"maintenance.defragment.pause":           {"0s | 1h", "-1s | 61m", "than"},
	"backup.s3.endpoint":                     {"https://minio.example:9000 | http://localhost:9000/", "minio:9000 | https://minio/bucket | https://k:s@minio", ""},
	"backup.s3.path_style":                   {"auto | true | false", "maybe", "is not one of"},
	"default_cluster":                        {"default", "x | ''", "there is no cluster"},
	"api.port":                               {"1 | 65535", "0 | 65536 | -1", "is not between 1 and 65535"},
	"api.host":                               {"127.0.0.1 | '::1' | localhost | a.example | ''", "'[::1]' | '127.0.0.1:80' | http://a | a b | '12' | 256.1.1.1", "is not a host"},
	"api.external_url":                       {"http://a | https://a.example:8443/etcd/ | http://a/é/ü | ''", "a.example | ftp://a | 'http://u:p@a' | 'http://a/?x=1' | 'http://a#x' | /etcd | http://a/b c | 'http://a/{b' | http://a/b%20c | http://a/b%2Fc | http://a//b | http://a/../b | http://a/b/. | 'http://a:65536'", ""},
	"api.telemetry_path":                     {"/metrics | /-/metrics | /debug/metrics | /apis | /v1.0/my_stats", "'' | metrics | / | // | /a/ | /a/../sd | /a b | '/{a}' | '/a?b' | /%73d | /é | /api/v2 | /health", "a path like /metrics"},
	"api.timeout":                            {"30s", "999ms | 61m", "than"},
	"api.max_concurrent":                     {"256", "0 | 100001", "is not between"},
	"api.rate_limit.requests_per_minute":     {"1", "0 | 1000001", "is not between"},
	"api.rate_limit.burst":                   {"1", "0 | 1000001", "is not between"},
	"api.cors.allowed_origins":               {"['*'] | [https://a]", "['']", "is empty"},
	"api.cors.allowed_methods":               {"[GET, DELETE]", "[get] | [TRACE]", "is not one of"},
	"api.cors.allowed_headers":               {"[X-A]", "['']", "is empty"},
	"api.auth.reading":                       {"everybody | authenticated | bound", "nobody | ''", "is not one of"},
	"api.auth.bindings[].role":               {"viewer | operator | admin", "root | ''", "is not one of"},
	"api.auth.bindings[].users":              {"[oidc:ann, 'token:a:b']", "[ann] | ['oidc:'] | ['ldap:ann']", "does not start with an authentication method"},
	"api.auth.bindings[].groups":             {"[oidc:sre]", "[sre] | ['']", "does not start with an authentication method"},
	"api.auth.bindings[].clusters":           {"[default]", "['']", "is empty"},
	"api.auth.bindings[].labels":             {"{env: prod}", "{1a: x}", "label"},
	"api.auth.username_claim":                {"email", "''", "is empty"},
	"api.auth.groups_claim":                  {"realm_access.roles", "''", "is empty"},
	"api.auth.leeway":                        {"0s | 1m", "-1s | 6m", "than"},
	"api.auth.max_lifetime":                  {"1m | 90d", "1s | 2y", "than"},
	"api.auth.oidc.issuer_url":               {"https://a/realms/x | http://localhost:5556/dex", "a | 'https://u:p@a' | http://a | file:///x", ""},
	"api.auth.oidc.algorithms":               {"[RS256, EdDSA]", "[none] | [HS256] | [rs256] | ['']", "is not one of"},
	"api.auth.oidc.scopes":                   {"[openid, groups]", "['']", "is empty"},
	"api.auth.oidc.session":                  {"1m | 7d", "1s | 8d", "than"},
	"api.auth.jwt.algorithms":                {"[ES256]", "[none] | [HS256]", "is not one of"},
	"api.auth.introspection.url":             {"https://a/x", "a | http://a/x", ""},
	"monitoring.health_check_interval":       {"1s | 1h | 1m30s", "999ms | 61m | 0s | -1s", "than"},
	"monitoring.metrics_interval":            {"1s | 1h", "999ms | 61m", "than"},
	"monitoring.watch_interval":              {"5s", "999ms | 61m", "than"},
	"monitoring.collector_timeout":           {"0s | 1h", "-1s | 61m", "than"},
	"monitoring.hash_interval":               {"10s | 7d", "9s | 8d", "than"},
	"monitoring.probe.samples":               {"0 | 100", "-1 | 101", "is not between 0 and 100"},
	"monitoring.probe.key_prefix":            {"/x | x/ | /registry2", "'' | / | /registry | /registry/x | /registry/", "overlaps with"},
	"monitoring.history.max_points":          {"10 | 100000", "9 | 100001", "is not between"},
	"monitoring.history.leader_changes":      {"1 | 10000", "0 | 10001", "is not between"},
	"monitoring.history.alerts":              {"1000", "0", "is not between"},
	"monitoring.history.events":              {"1000", "0", "is not between"},
	"monitoring.watch.prefixes":              {"[]", "['']", "is empty"},
	"platform":                               {"k3s | kubeadm", "K3s | ''", "is not one of"},
	"logging.level":                          {"debug | info | warn | error", "Debug | trace | ''", "is not one of"},
	"logging.format":                         {"logfmt | json", "xml", "is not one of"},
	"logging.output":                         {"stdout | stderr | file", "syslog", ""},
	"logging.file.path":                      {"/var/log/x", "''", "is empty"},
	"logging.file.max_size_mb":               {"1", "0", "is not between"},
	"logging.file.max_backups":               {"0", "-1", "is not between"},
	"logging.file.max_age_days":              {"0", "-1", "is not between"},
	"alertmanager.urls":                      {"[]", "[a] | ['http://u:p@a']", ""},
	"alerts.dedup_window":                    {"5m", "1ms | 25h", "than"},
	"alerts.repeat_interval":                 {"4h", "1s | 31d", "than"},
	"alerts.no_paging":                       {"[default]", `[""]`, "empty"},
	"alerts.email.smtp_port":                 {"25", "0 | 65536", "is not between"},
	"alerts.email.from":                      {"a@b | ''", "a | '@b' | a@ | 'a b@c'", "is not an address"},
	"alerts.email.to":                        {"[a@b]", "[''] | [a] | ['a@b, c@d']", ""},
	"alerts.slack.webhook_url":               {"https://hooks.example.com/x", "hooks.example.com/x", ""},
	"alerts.webhook.url":                     {"https://a/x", "a/x", ""},
	"alerts.routes.critical":                 {"[]", "[sms]", "is not one of"},
	"alerts.routes.warning":                  {"[]", "[sms]", "is not one of"},
	"alerts.routes.info":                     {"[]", "[sms]", "is not one of"},
	"benchmark.interval":                     {"1h", "59s | 31d", "than"},
	"benchmark.pushgateway.url":              {"http://a:9091", "a:9091 | 'http://u:p@a'", ""},
	"benchmark.pushgateway.job":              {"x", "''", "is empty"},
	"benchmark.default.type":                 {"write | txn", "all", "is not one of"},
	"benchmark.default.connections":          {"1", "0", "is not between"},
	"benchmark.default.clients":              {"1", "0", "is not between"},
	"benchmark.default.key_size":             {"16", "15 | 4097", "is not between"},
	"benchmark.default.value_size":           {"0", "-1", "is not between"},
	"benchmark.default.total_operations":     {"1", "0", "is not between"},
	"benchmark.default.duration":             {"0s | 1m", "-1s | 8d", "than"},
	"benchmark.default.key_prefix":           {"/x", "'' | /registry | /kubernetes.io/pods", "overlaps with"},
	"benchmark.default.rate_limit":           {"0", "-1", "is not between"},
	"benchmark.default.read_ratio":           {"0 | 1", "1.5 | -1", "is not between 0 and 1"},
	"benchmark.default.range_size":           {"1", "0", "is not between"},
	"benchmark.default.txn_ops":              {"1", "0 | 129", "is not between"},
	"benchmark.slo.read_throughput":          {"0", "-1 | .nan", "is no"},
	"benchmark.slo.write_throughput":         {"0", "-1 | .nan", "is no"},
	"benchmark.slo.p99_latency_ms":           {"0.5", "-1", "is not between"},
	"benchmark.slo.max_error_rate":           {"0", "33.3", "write 0.333 for 33.3%"},
	"benchmark.max_api_operations":           {"1", "0", "is not between"},
	"storage.type":                           {"timescaledb", "mysql", "is not one of"},
	"storage.postgresql.host":                {"a", "''", "is empty"},
	"storage.postgresql.port":                {"1", "0", "is not between"},
	"storage.postgresql.database":            {"a", "''", "is empty"},
	"storage.postgresql.user":                {"a", "''", "is empty"},
	"storage.postgresql.ssl_mode":            {"verify-full", "on", "is not one of"},
	"storage.postgresql.max_connections":     {"1", "0", "is not between"},
	"storage.retention.metrics":              {"90d | 1y2w", "1m | 101y", "than"},
	"storage.retention.alerts":               {"30d", "1m", "than"},
	"storage.retention.events":               {"30d", "1m", "than"},
	"storage.rollups":                        {"[1m, 1h] | [1h, 1m] | [7s, 14s]", "[1] | [x] | [1ms] | [7s, 1m] | [1500ms]", ""},
	"storage.batch.size":                     {"1", "0", "is not between"},
	"storage.batch.flush_interval":           {"1s", "1ms", "than"},
	"remediation.cooldown":                   {"1m", "1s", "than"},
	"remediation.policies[].name":            {"nospace", "''", "is empty"},
	"remediation.policies[].trigger":         {"nospace", "''", "is empty"},
	"remediation.policies[].action":          {"repair_nospace", "''", "is empty"},
	"remediation.policies[].mode":            {"off | plan | approve | act", "maybe", "is not one of"},
	"remediation.policies[].max_per_day":     {"1 | 24", "0 | 25", "is not between"},
	"remediation.policies[].hours":           {"'' | 22:00-05:30", "22-6", ""},
	"remediation.policies[].clusters":        {"[default]", "['']", "is empty"},
	"remediation.policies[].labels":          {"{env: prod}", "{1a: x}", "label"},
	"backup.max_age":                         {"24h | 3600", "0 | -1s", "is no"},
	"features.multi_cluster":                 {"auto | true | false", "maybe", "is not one of"},
	"kind boolean":                           {"true | false", "", ""},
	"kind whole number":                      {"7", "99999999999999999999 | 0x10", "is not an integer"},
	"kind number":                            {"7 | 0.5", "", ""},
	"kind duration":                          {"1s | 1h30m | 1d", "5 | 1.5 | 1x | '' | 300y", ""},
	"kind text":                              {"x | '12' | ''", "", ""},
	"kind file":                              {"''", "\"a\\nb\"", "is not a file name"},
	"kind secret":                            {"x | '12'", "", ""},
	"kind list of texts":                     {"[] | [a] | [a, b]", "", ""},
	"kind mapping of texts":                  {"{} | {a: b}", "", ""},
	"kind mapping of secrets":                {"{} | {a: b}", "", ""},
	"kind size":                              {"1 | 1KiB", "x", "is not a size"},
	"kind seconds":                           {"1 | 1s", "1x", "is not a duration"},
	"kind word":                              {"x", "", ""},
	"storage.prometheus.url":                 {"http://a:9090 | ''", "a:9090 | 'http://u:p@a'", ""},
	"storage.retention.audit":                {"1y", "1m", "than"},
	"storage.retention.benchmarks":           {"1y", "1m", "than"},
	"storage.retention.backups":              {"1y", "1m", "than"},
}

// sampleOf is the sample of a key.
func sampleOf(t *testing.T, k *key) sample {
	t.Helper()
	path := strings.TrimPrefix(strings.TrimPrefix(k.path, "etcd."), "clusters[].")
	path = strings.Replace(strings.TrimPrefix(path, "monitoring."), nativeLimitsKey, "thresholds", 1)
	if !strings.HasPrefix(path, "thresholds.") && strings.HasPrefix(k.path, "monitoring.") {
		path = k.path
	}
	if s, ok := samples[path]; ok {
		return s
	}
	if strings.HasPrefix(path, "thresholds.") {
		switch {
		case k.kind == kindSeconds:
			return samples["thresholds.seconds"]
		case fmt.Sprintf("%p", k.check) == fmt.Sprintf("%p", check(checkRatio)):
			return samples["thresholds.ratio"]
		}
		return samples["thresholds.number"]
	}
	if k.check != nil {
		t.Errorf("%s has a check, but no example of a valid and an invalid value: add one to samples in keys_test.go", k.path)
	}
	s, ok := samples["kind "+k.kind.name]
	if !ok {
		t.Errorf("%s is a %s: add examples of that kind to samples in keys_test.go", k.path, k.kind.name)
	}
	return s
}

func (s sample) goods() []string { return split(s.good) }
func (s sample) bads() []string  { return split(s.bad) }

func split(list string) []string {
	if list == "" {
		return nil
	}
	return strings.Split(list, " | ")
}

// write returns a file that gives one key a value, and the position of the
// value.
func (k *key) write(value string) (text string, line, column int) {
	var b strings.Builder
	indent := ""
	item := false
	parts := strings.Split(k.path, ".")
	for i, part := range parts {
		name, list := strings.CutSuffix(part, "[]")
		head := indent
		if item {
			head += "- "
		}
		if i == len(parts)-1 {
			fmt.Fprintf(&b, "%s%s: %s\n", head, name, value)
			return b.String(), i + 1, len(head) + len(name) + 3
		}
		fmt.Fprintf(&b, "%s%s:\n", head, name)
		if item {
			indent += "  "
		}
		indent, item = indent+"  ", list
	}
	panic("unreachable")
}

// place returns the path of the key in such a file.
func (k *key) place() string { return strings.ReplaceAll(k.path, "[]", "[0]") }

// loadKey loads a file that gives one key a value, and returns the errors for
// the key or below it.
func loadKey(k *key, value string) []Problem {
	text, _, _ := k.write(value)
	_, _, err := loadText(text)
	var own []Problem
	if problems, ok := err.(Problems); ok { //nolint:errorlint // Load promises it
		for _, p := range problems {
			if strings.HasPrefix(p.Key, k.place()) {
				own = append(own, p)
			}
		}
	}
	return own
}

// loadText loads a text as the file monitor.yml. It refers to a few valid
// files.
func loadText(text string) (*File, []Warning, error) {
	d := newDocument("monitor.yml")
	d.open = func(name string) ([]byte, error) {
		if data, ok := goodFiles[name]; ok {
			return []byte(data), nil
		}
		return nil, errNoFile
	}
	return d.load([]byte(text), true, Overrides{})
}

var (
	errNoFile = fmt.Errorf("no such file or directory")
	goodFiles = map[string]string{"password": "hunter2\n", "targets.yml": "- targets: [a:1]\n"}
)

func leaves() []*key {
	return slices.DeleteFunc(slices.Clone(keys), func(k *key) bool { return k.kind == kindSection || k.kind == kindSectionList })
}

// TestEveryKeyAcceptsValidValues: every key accepts its valid values.
func TestEveryKeyAcceptsValidValues(t *testing.T) {
	for _, k := range leaves() {
		for _, value := range sampleOf(t, k).goods() {
			own := loadKey(k, value)
			var messages []string
			for _, p := range own {
				// Conflicts with other keys are tested elsewhere.
				if !strings.Contains(p.Message, "needs") && !strings.HasPrefix(p.Message, "another") && !strings.Contains(p.Message, "is above") && !strings.Contains(p.Message, "is below") {
					messages = append(messages, p.Message)
				}
			}
			if len(messages) > 0 {
				t.Errorf("%s: %s is rejected: %v", k.path, value, messages)
			}
		}
	}
}

// TestEveryKeyRejectsInvalidValues: invalid values are rejected, with their position.
func TestEveryKeyRejectsInvalidValues(t *testing.T) {
	for _, k := range leaves() {
		s := sampleOf(t, k)
		for _, value := range s.bads() {
			_, line, column := k.write(value)
			own := loadKey(k, value)
			if len(own) == 0 {
				t.Errorf("%s: %s is accepted", k.path, value)
				continue
			}
			p := own[0]
			if !slices.ContainsFunc(own, func(p Problem) bool {
				return strings.Contains(p.Message, s.says) || strings.Contains(p.Message, "has no unit")
			}) {
				t.Errorf("%s: %s: %v, want %q", k.path, value, own, s.says)
			}
			if p.Origin.Line != line || p.Origin.Column < column {
				t.Errorf("%s: %s: at %s, not at %d:%d", k.path, value, p.Origin, line, column)
			}
		}
	}
}

// TestEveryKeyRejectsWrongTypes gives every key values of every other type. The error has the
// expected type and the position of the value.
func TestEveryKeyRejectsWrongTypes(t *testing.T) {
	types := map[string]string{
		"!!str": "text", "!!bool": "true", "!!int": "12", "!!float": "1.5", "!!null": "null", "!!timestamp": "2026-01-02",
		"list": "[[x]]", "mapping": "{x: {y: z}}", "tag": "!mine x", "anchor": "&a x", "number list": "[1]", "number map": "{a: 1}",
	}
	for _, k := range keys {
		for name, value := range types {
			if slices.Contains(k.kind.tags, name) && k.kind != kindList && k.kind != kindMap && k.kind != kindSecrets {
				continue // the right one
			}
			_, line, column := k.write(value)
			own := loadKey(k, value)
			if len(own) == 0 {
				t.Errorf("%s: %s (%s) is accepted", k.path, value, name)
				continue
			}
			p := own[0]
			says := "expected "
			if k.kind == kindSection && strings.HasPrefix(value, "{") {
				says = "unknown key"
			} else if name == "anchor" {
				says = noAliasesMessage
			}
			if !strings.Contains(p.Message, says) {
				t.Errorf("%s: %s: %s", k.path, value, p.Message)
			}
			if p.Origin.Line != line || p.Origin.Column < column {
				t.Errorf("%s: %s: at %s, not at %d:%d", k.path, value, p.Origin, line, column)
			}
		}
	}
}

// TestUnknownKeyErrorSuggestsSimilarKey checks that the error for a misspelled key suggests the correct key.
func TestUnknownKeyErrorSuggestsSimilarKey(t *testing.T) {
	for _, k := range keys {
		typo := *k
		typo.path += "x"
		text, _, _ := typo.write("x")
		_, _, err := loadText(text)
		want := fmt.Sprintf("unknown key (did you mean %q?)", strings.TrimSuffix(lastSegment(k.path), "[]"))
		if err == nil || !strings.Contains(err.Error(), typo.place()+": "+want) {
			t.Errorf("%s: %v, want %s", typo.path, err, want)
		}
	}
	for text, want := range map[string]string{
		"endpoints: [a:1]":                     `unknown key (did you mean "etcd.endpoints"?)`,
		"etcd: {ca_file: x}":                   `unknown key (did you mean "tls.ca_file"?)`,
		"etcd: {cacert: x}":                    `unknown key`,
		"etcd: {auth: {user: x}}":              `unknown key (did you mean "username"?)`,
		"clusters: [{password_file: x}]":       `unknown key (did you mean "auth.password_file"?)`,
		"monitoring: {max_latency_ms: 1}":      `unknown key (did you mean "thresholds.max_latency_ms"?)`,
		"api: {auth: {jwt: {leeway: 1s}}}":     `unknown key (did you mean "api.auth.leeway"?)`,
		"<<: {a: b}":                           `unknown key`,
		strings.Repeat("k", 5000) + ": 1":      `unknown key`,
		"\"etcd\\nprod: bad\": 1":              `monitor.yml:1:1: "etcd\nprod: bad": unknown key`,
		"etcd: {\"tls\\u001b[31m\": 1}":        `"etcd.tls\x1b[31m": unknown key`,
		"? [a, b]\n: c":                        "a key must be a plain string",
		"etcd: {tls: {enabled: yes}}":          "expected true or false",
		"etcd: {tls: {enabled: on}}":           "expected true or false",
		"api: {port: '8080'}":                  `expected an integer, got "8080"`,
		"logging: {level: }":                   "logging.level: expected a string, got nothing",
		"etcd: {name: 007}":                    `expected a string, got "007" without quotes`,
		"etcd: {auth: {password: 0123}}":       "expected a string, got a number",
		"logging: {level: infos}":              `(did you mean "info"?)`,
		"features: {grafana_dashboards: True}": "",
	} {
		_, _, err := loadText(text)
		if got := fmt.Sprint(err); !strings.Contains(got, want) || want == "" && err != nil {
			t.Errorf("%.60s: %.300s, want %s", text, got, want)
		}
	}
}

// TestHoursExcludeEndAndCanSpanMidnight: the end is excluded, and the hours may span midnight.
func TestHoursExcludeEndAndCanSpanMidnight(t *testing.T) {
	at := func(clock string) time.Time {
		v, err := time.Parse("15:04", clock)
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
	for hours, want := range map[string]string{"": "++++", "22:00-05:30": "+--+", "05:30-22:00": "-++-"} {
		h, err := ParseHours(hours)
		if err != nil || h.String() != hours {
			t.Errorf("%q is parsed as %q, %v", hours, h, err)
		}
		got := ""
		for _, clock := range []string{"05:29", "05:30", "21:59", "22:00"} {
			if h.Contains(at(clock)) {
				got += "+"
			} else {
				got += "-"
			}
		}
		if got != want {
			t.Errorf("%q: %s, want %s", hours, got, want)
		}
	}
}
