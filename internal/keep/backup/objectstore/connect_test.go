package objectstore

import (
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/s3test"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// proxy forwards requests to the server after it has changed them.
func proxy(t *testing.T, to string, change func(http.Header)) http.Handler {
	t.Helper()
	u, err := url.Parse(to)
	etcdtest.OK(t, err)
	return &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(u)
		r.Out.Host = r.In.Host // it is signed
		change(r.Out.Header)
	}}
}

// The answers of a real server name the cause.
func TestListErrorsNameTheCause(t *testing.T) {
	suite.Integration(t)
	server := s3test.Start(t, "etcd")
	anHourAgo := httptest.NewServer(proxy(t, server.URL, func(h http.Header) {
		h.Set("X-Amz-Date", time.Now().Add(-time.Hour).UTC().Format("20060102T150405Z"))
	}))
	defer anHourAgo.Close()
	for _, c := range []struct{ address, endpoint, id, secret, want string }{
		{"s3://etcd", server.URL, s3test.AccessKey, "other", "secret access key is wrong"},
		{"s3://etcd", server.URL, "other", "other", "does not recognise the access key"},
		{"s3://nowhere", server.URL, s3test.AccessKey, s3test.SecretKey, "bucket does not exist"},
		{"s3://etcd", anHourAgo.URL, s3test.AccessKey, s3test.SecretKey, "clock skew between this machine"},
	} {
		t.Setenv("AWS_ACCESS_KEY_ID", c.id)
		t.Setenv("AWS_SECRET_ACCESS_KEY", c.secret)
		_, err := at(t, c.address, config.ObjectStore{Endpoint: c.endpoint}).List(t.Context())
		if err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), c.address) {
			t.Errorf("want %q: %v", c.want, err)
		}
	}
}

// Answers that the test server cannot give, as Amazon S3 documents them.
func TestS3ErrorCodesAreExplained(t *testing.T) {
	for code, want := range map[string]string{
		"ExpiredToken": "the session has expired", "InvalidToken": "session token", "AccessDenied": "do not allow this",
		"SomethingNew": "(SomethingNew: what the store says)",
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusForbidden)
			fmt.Fprintf(w, "<Error><Code>%s</Code><Message>what the store says</Message></Error>", code)
		}))
		s3test.SetAWSEnv(t, server.URL)
		_, err := at(t, "s3://etcd", config.ObjectStore{}).List(t.Context())
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", code, err)
		}
		server.Close()
	}
}

func TestEveryErrorQuotesTheStoreWithoutSecrets(t *testing.T) {
	impatient(t)
	const token = "session/token+1="
	for _, code := range append(slices.Collect(maps.Keys(explanations)), "AccessDenied", "NoSuchKey", "InvalidObjectState", "ObjectLocked", "SlowDown", "New") {
		p := served(t, func(w http.ResponseWriter, r *http.Request) {
			echo := []string{r.Header.Get("Authorization"), s3test.SecretKey, token, url.QueryEscape(token)}
			w.WriteHeader(http.StatusForbidden)
			fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%s\n\u009b lacks kms:Decrypt. AWS4-HMAC-SHA256\n20260101T000000Z\nscope</Message></Error>",
				code, strings.Join(echo, " "))
		})
		t.Setenv("AWS_SESSION_TOKEN", token)

		_, listErr := p.List(t.Context())
		_, readErr := p.Open(t.Context(), "a.db")
		for _, err := range []error{listErr, readErr, p.Put(t.Context(), "a.db", strings.NewReader("x"), 1)} {
			text := fmt.Sprint(err)
			if !strings.Contains(text, "("+code+": ") || !strings.Contains(text, "lacks kms:Decrypt") {
				t.Errorf("%s: the reason is missing: %q", code, text)
			}
			for _, hidden := range []string{s3test.AccessKey, s3test.SecretKey, token, url.QueryEscape(token), "Signature=", "20260101T", "\n", "\u009b"} {
				if strings.Contains(text, hidden) {
					t.Errorf("%s: %q is in %q", code, hidden, text)
				}
			}
		}
	}
}

// A presigned URL has the same host as a request, and needs no network.
func TestConfiguredAmazonEndpointIsKept(t *testing.T) {
	s3test.SetAWSEnv(t, "http://127.0.0.1:1")
	t.Setenv("AWS_ENDPOINT_URL", "")
	host := func(bucket, endpoint, region string) string {
		p := at(t, "s3://"+bucket, config.ObjectStore{Endpoint: endpoint, Region: region, PathStyle: "true"})
		u, err := p.client.PresignedGetObject(t.Context(), bucket, "a.db", time.Minute, nil)
		etcdtest.OK(t, err)
		return u.Host
	}

	regional := []string{
		"s3.eu-west-1.amazonaws.com", "s3.dualstack.eu-west-1.amazonaws.com", "s3-fips.eu-west-1.amazonaws.com",
		"s3-fips.dualstack.eu-west-1.amazonaws.com", "bucket.vpce-1a-2b.s3.eu-west-1.vpce.amazonaws.com",
	}
	others := []string{"s3-eu-west-1.amazonaws.com", "s3.eu-west-1.amazonaws.com:8443"}
	for bucket, endpoints := range map[string][]string{"etcd": slices.Concat(regional, others), "etcd.example": regional} {
		for _, want := range endpoints {
			if got := host(bucket, "https://"+want, "eu-west-1"); got != want {
				t.Errorf("%s: %s, want %s", bucket, got, want)
			}
		}
	}

	for _, c := range []struct{ endpoint, region, want string }{
		{endpoint: "s3.amazonaws.com", region: "us-east-1", want: "s3.amazonaws.com"},
		{endpoint: "s3.xx-new-1.amazonaws.com", want: "s3.xx-new-1.amazonaws.com"},
		{endpoint: "s3.cn-north-1.amazonaws.com.cn", region: "cn-north-1", want: "s3.cn-north-1.amazonaws.com.cn"},

		// These would only answer with a redirect.
		{endpoint: "s3.amazonaws.com", region: "eu-west-1", want: "s3.eu-west-1.amazonaws.com"},
		{endpoint: "s3.us-east-2.amazonaws.com", region: "eu-west-1", want: "s3.eu-west-1.amazonaws.com"},
	} {
		if got := host("etcd", "https://"+c.endpoint, c.region); got != c.want {
			t.Errorf("%s in %q: %s, want %s", c.endpoint, c.region, got, c.want)
		}
	}

	if got := host("etcd", "", "eu-west-1"); got != "s3.dualstack.eu-west-1.amazonaws.com" {
		t.Errorf("without an endpoint: %s", got)
	}
	t.Setenv("AWS_ENDPOINT_URL_S3", "https://"+regional[0])
	if got := host("etcd", "", "eu-west-1"); got != regional[0] {
		t.Errorf("with AWS_ENDPOINT_URL_S3: %s", got)
	}
}

// A redirect must not get signed requests or a backup.
func TestRedirectsAreNotFollowed(t *testing.T) {
	followed := false
	elsewhere := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { followed = true }))
	defer elsewhere.Close()
	for _, code := range []int{http.StatusMovedPermanently, http.StatusFound, http.StatusTemporaryRedirect, http.StatusPermanentRedirect} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, elsewhere.URL, code) }))
		s3test.SetAWSEnv(t, server.URL)
		p := at(t, "s3://etcd", config.ObjectStore{})
		_, err := p.List(t.Context())
		if err == nil || !strings.Contains(err.Error(), "another endpoint") {
			t.Errorf("%d: %v", code, err)
		}
		if err := p.Put(t.Context(), "x", strings.NewReader("x"), 1); err == nil || followed {
			t.Errorf("%d: %v, followed %t", code, err, followed)
		}
		server.Close()
	}
}

// The store's certificate may come from an own CA.
func TestCustomCAIsTrusted(t *testing.T) {
	suite.Integration(t)
	server := s3test.Start(t, "etcd")
	secure := httptest.NewTLSServer(proxy(t, server.URL, func(http.Header) {}))
	defer secure.Close()
	file := filepath.Join(t.TempDir(), "ca.pem")
	etcdtest.OK(t, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw}), 0o600))
	c := config.ObjectStore{Endpoint: secure.URL}
	if _, err := at(t, "s3://etcd", c).List(t.Context()); err == nil || !strings.Contains(err.Error(), "certificate") {
		t.Errorf("without the CA: %v", err)
	}
	c.CAFile = file
	put(t, at(t, "s3://etcd", c), "a.db")
	c.CAFile = ""
	t.Setenv("AWS_CA_BUNDLE", file)
	if got := names(t, at(t, "s3://etcd", c)); len(got) != 1 {
		t.Errorf("with AWS_CA_BUNDLE: %v", got)
	}
}

// Keys that are renewed in the file are used by the next request.
func TestRotatedCredentialsFileIsReread(t *testing.T) {
	suite.Integration(t)
	server := s3test.Start(t, "etcd")
	s3test.SetAWSEnv(t, "")
	file := filepath.Join(t.TempDir(), "credentials")
	etcdtest.OK(t, os.WriteFile(file, []byte("[east]\naws_access_key_id = first\naws_secret_access_key = first\n"), 0o600))
	p := at(t, "s3://etcd", config.ObjectStore{Endpoint: server.URL, CredentialsFile: file, Profile: "east"})
	for _, c := range []struct{ secret, want string }{{"old", "secret access key is wrong"}, {s3test.SecretKey, "<nil>"}} {
		etcdtest.OK(t, os.WriteFile(file, fmt.Appendf(nil, "[east]\naws_access_key_id = %s\naws_secret_access_key = %s\n", s3test.AccessKey, c.secret), 0o600))
		if _, err := p.List(t.Context()); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: %v", c.secret, err)
		}
	}
}

// A profile alone leads to the store, with its CA and the keys of its role.
func TestProfileProvidesEndpointCAAndRole(t *testing.T) {
	suite.Integration(t)
	server := s3test.Start(t, "etcd")
	store := proxy(t, server.URL, func(http.Header) {})
	secure := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/" {
			store.ServeHTTP(w, r)
			return
		}
		fmt.Fprintf(w, "<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>%s</AccessKeyId><SecretAccessKey>%s</SecretAccessKey>"+
			"</Credentials></AssumeRoleResult></AssumeRoleResponse>", s3test.AccessKey, s3test.SecretKey)
	}))
	defer secure.Close()

	dir := t.TempDir()
	ca, file := filepath.Join(dir, "ca.pem"), filepath.Join(dir, "config")
	etcdtest.OK(t, os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw}), 0o600))
	etcdtest.OK(t, os.WriteFile(file, fmt.Appendf(nil, "[profile keeper]\nendpoint_url = %s\nca_bundle = %s\nrole_arn = keeper\nsource_profile = person\n"+
		"[profile person]\naws_access_key_id = person\naws_secret_access_key = other\n", secure.URL, ca), 0o600))
	s3test.SetAWSEnv(t, "")
	t.Setenv("AWS_CONFIG_FILE", file)
	t.Setenv("AWS_PROFILE", "keeper")

	p := at(t, "s3://etcd", config.ObjectStore{})
	if got := p.client.EndpointURL().String(); got != secure.URL {
		t.Fatalf("endpoint %s", got)
	}
	put(t, p, "a.db")
	if got := names(t, p); len(got) != 1 {
		t.Errorf("objects: %v", got)
	}
}
