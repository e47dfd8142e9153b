package config

import (
	"slices"
	"strings"
	"testing"
)

func TestParseEndpoints(t *testing.T) {
	for _, tt := range []struct {
		name   string
		list   []string
		secure bool
		want   []string
	}{
		{"host and port", []string{"etcd-0:2379"}, false, []string{"http://etcd-0:2379"}},
		{"host and port, with certificates", []string{"etcd-0:2379"}, true, []string{"https://etcd-0:2379"}},
		{"a scheme takes precedence", []string{"http://etcd-0:2379"}, true, []string{"http://etcd-0:2379"}},
		{"https", []string{"https://etcd-0:2379"}, false, []string{"https://etcd-0:2379"}},
		{"as on a command line", []string{"a:2379,b:2379, c:2379"}, false, []string{"http://a:2379", "http://b:2379", "http://c:2379"}},
		{"as in a file", []string{"a:2379", "b:2379"}, false, []string{"http://a:2379", "http://b:2379"}},
		{"too many commas", []string{",a:2379,,", ""}, false, []string{"http://a:2379"}},
		{"duplicates", []string{"a:2379", "http://A:2379/", "HTTP://a:02379"}, false, []string{"http://a:2379"}},
		{"http and https are different endpoints", []string{"http://a:2379", "https://a:2379"}, false, []string{"http://a:2379", "https://a:2379"}},
		{"upper case", []string{"HTTPS://Etcd.Example:2379"}, false, []string{"https://etcd.example:2379"}},
		{"an underscore, as in compose", []string{"etcd_0:2379"}, false, []string{"http://etcd_0:2379"}},
		{"beyond ASCII", []string{"bücher.example:2379"}, false, []string{"http://bücher.example:2379"}},
		{"IPv4", []string{"10.0.0.1:2379"}, false, []string{"http://10.0.0.1:2379"}},
		{"IPv6", []string{"[::1]:2379"}, false, []string{"http://[::1]:2379"}},
		{"IPv6 in two spellings", []string{"[2001:DB8::1]:2379", "http://[2001:db8:0:0::1]:2379"}, false, []string{"http://[2001:db8::1]:2379"}},
		{"IPv6 with a zone", []string{"http://[fe80::1%25eth0]:2379"}, false, []string{"http://[fe80::1%25eth0]:2379"}},
		{"this host", []string{":2379", "http://:2380", "localhost:2379"}, false, []string{"http://localhost:2379", "http://localhost:2380"}},
		{"a socket", []string{"unix:///run/etcd/../etcd.sock", "unixs:/run/a:1"}, false, []string{"unix:///run/etcd.sock", "unixs:///run/a:1"}},
		{"a socket whose name ends with a space", []string{"unix:/run/a /"}, false, []string{"unix:///run/a "}},
		{"the first port", []string{"a:1"}, false, []string{"http://a:1"}},
		{"the last port", []string{"a:65535"}, false, []string{"http://a:65535"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got, err := ParseEndpoints(tt.list, tt.secure)
			if err != nil || !slices.Equal(got, tt.want) {
				t.Errorf("%q gives %q, %v; want %q", tt.list, got, err, tt.want)
			}
		})
	}
}

func TestParseInvalidEndpoints(t *testing.T) {
	for _, tt := range []struct {
		name, endpoint, says string
	}{
		{"nothing", "", "no endpoint given"},
		{"commas only", " , ,", "no endpoint given"},
		{"the host is missing", "http://", "the host is missing"},
		{"no port", "etcd-0", "port"},
		{"no port in a URL", "https://etcd-0", "2379"},
		{"an empty port", "etcd-0:", "port"},
		{"port 0", "etcd-0:0", "port"},
		{"a port too high", "etcd-0:65536", "port"},
		{"a port far too high", "etcd-0:99999999999999999999", "port"},
		{"a negative port", "etcd-0:-1", "is not a URL"},
		{"a port in words", "etcd-0:client", "is not a URL"},
		{"two ports", "localhost:2379:1", "localhost:2379:1"},
		{"IPv6 without brackets", "::1:2379", "must be in brackets, such as [::1]:2379"},
		{"IPv6 without brackets in a URL", "https://2001:db8::1:2379/", "such as [2001:db8::1]:2379"},
		{"a whole IPv6 address without brackets", "2001:db8:0:0:0:0:0:1:12379", "such as [2001:db8:0:0:0:0:0:1]:12379"},
		{"IPv6 without brackets and port", "fd00::a", "such as [fd00::a]:2379"},
		{"IPv6 with a zone, without brackets", "fe80::1%eth0:2379", "such as [fe80::1%25eth0]:2379"},
		{"half a bracket", "[::1:2379", "is not a URL"},
		{"a path", "http://etcd-0:2379/v3", "only a host and a port"},
		{"a query", "http://etcd-0:2379?x=1", "only a host and a port"},
		{"a fragment", "http://etcd-0:2379#x", "only a host and a port"},
		{"a socket without a path", "unix://", "the socket path is missing"},
		{"another scheme", "ftp://etcd-0:2379", `scheme "ftp"`},
		{"a space within", "etcd 0:2379", "etcd 0:2379"},
		{"a control character", "etcd\x000:2379", "is not a URL"},
		{"an escape", "a%2Cb:2379", "is not a URL"},
		{"quotes", `"etcd-0":2379`, "not a valid host name or IP address"},
		{"a semicolon for a comma", "a:2379;b:2379", "a:2379;b:2379"},
		{"invalid UTF-8", "etcd\xff:2379", "not a valid host name or IP address"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got, err := ParseEndpoints([]string{tt.endpoint}, false)
			if err == nil {
				t.Fatalf("%q is accepted as %q", tt.endpoint, got)
			}
			if !strings.Contains(err.Error(), tt.says) {
				t.Errorf("%q: error %q, want %q", tt.endpoint, err, tt.says)
			}
		})
	}
}

func TestParseEndpointsReportsAllErrors(t *testing.T) {
	_, err := ParseEndpoints([]string{"a:0,good:2379,b:70000", "ftp://c:1"}, false)
	for _, want := range []string{"a:0", "b:70000", "ftp://c:1"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v lacks %s", err, want)
		}
	}
}

// Secrets in endpoints are rejected and not repeated, because errors go to logs
// and terminals.
func TestUserinfoIsNeverEchoed(t *testing.T) {
	for _, endpoint := range []string{
		"http://user:hunter2@etcd-0:2379",
		"user:hunter2@etcd-0:2379",
		"http://hunter2@etcd-0:2379", // a token
		"http://user:hunter2@etcd-0", // and no port
		"http://user:hunter2@",
		"http://user:hun,ter2,hunter2@etcd-0:2379",
		"http://user:hunter2,@etcd-0:2379",
		"http://user:hunter2/@etcd-0:2379",
		"http://user:hunter2#@etcd-0:2379",
		"http://user:hunter2?@etcd-0:2379",
		"http://user:1@hunter2@etcd-0:2379",
		"http://user:%zzhunter2@etcd-0:2379",
		"http:///user:hunter2@etcd-0:2379",
		"ftp://user:hunter2@etcd-0:2379",
		"good:2379,http://user:hunter2@etcd-0:2379,bad:0",
	} {
		got, err := ParseEndpoints([]string{endpoint}, false)
		if err == nil {
			t.Errorf("%q is accepted as %q", endpoint, got)
			continue
		}
		if strings.Contains(err.Error(), "hunter2") || strings.Contains(err.Error(), "user:") {
			t.Errorf("%q: the error repeats the secret: %v", endpoint, err)
		}
		if !strings.Contains(err.Error(), "must not contain a user name or password") {
			t.Errorf("%q: unexpected error: %v", endpoint, err)
		}
	}
}

// FuzzParseEndpoints: accepted endpoints are canonical, and errors never repeat
// anything before an @.
func FuzzParseEndpoints(f *testing.F) {
	for _, seed := range []string{
		"localhost:2379", "http://a:1,https://b:2", "[::1]:2379", "http://[fe80::1%25eth0]:2379",
		"u:p@h:1", "unix:///x", "http://%41:1", "a%2Cb:1", "http://a:1/", "bücher:1", "http://a:1\x00", "[::ffff:1.2.3.4]:80",
		"unix:/run/a /",
	} {
		f.Add(seed, true)
		f.Add(seed, false)
	}
	f.Fuzz(func(t *testing.T, s string, secure bool) {
		got, err := ParseEndpoints([]string{s}, secure)
		if err != nil {
			if i := strings.LastIndex(s, "@"); i >= 0 {
				if _, other := ParseEndpoints([]string{"other:secret" + s[i:]}, secure); other == nil || other.Error() != err.Error() {
					t.Errorf("%q: the error depends on a possible secret: %v", s, err)
				}
			}
			return
		}

		// A socket's name may end with a space, which only a final slash protects from being trimmed.
		endsWithSpace := slices.ContainsFunc(got, func(e string) bool { return e != strings.TrimSpace(e) })
		again, err := ParseEndpoints(got, !secure)
		if err != nil || !slices.Equal(got, again) && !endsWithSpace {
			t.Errorf("%q gives %q, and that gives %q, %v", s, got, again, err)
		}
		for _, e := range got {
			if Socket(e) == "" && (!strings.HasPrefix(e, "http://") && !strings.HasPrefix(e, "https://") || strings.ContainsAny(e, "@?# \t\n")) {
				t.Errorf("%q gives %q", s, e)
			}
		}
	})
}
