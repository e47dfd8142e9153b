package promcheck

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

const oneSample = `{"status":"success","data":{"resultType":"vector","result":[{"metric":{},"value":[1,"1"]}]}}`

func TestClientReportsBadAPIResponses(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		status     int
		body, want string
	}{
		{status: 200, body: `{"warnings":["PromQL info"],` + oneSample[1:], want: "<nil>"},
		{status: 200, body: `{"warnings":["store is down"],` + oneSample[1:], want: "partial response: store is down"},
		{status: 200, body: `{"isPartial":true,` + oneSample[1:], want: "partial"},
		{status: 200, body: `{"status":"success","data":{}}`, want: "not a vector"},
		{status: 200, body: "<html>", want: "not a valid Prometheus API response"},
		{status: 400, body: "unsupported path requested", want: "does not have this endpoint"},
		{status: 401, want: "check the credentials"},
		{status: 502, body: "Bearer s3cret\nfailed", want: "502: Bearer *** failed"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(c.status)
			fmt.Fprint(w, c.body)
		}))
		client, err := Server{URL: server.URL, TokenFile: tempFile(t, "s3cret\n")}.client()
		etcdtest.OK(t, err)
		if err := (&prometheus{client: client}).pinQueryTime(t.Context()); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%d %s: %v, want %q", c.status, c.body, err, c.want)
		}
		server.Close()
	}
}

func TestClientPostsLongQueriesOverMutualTLS(t *testing.T) {
	t.Parallel()
	ca, err := etcdtest.NewCA(t.TempDir(), "ca")
	etcdtest.OK(t, err)
	own, err := ca.Issue(etcdtest.Cert{Name: "client"})
	etcdtest.OK(t, err)
	long := strings.Repeat("a", 2*maxQueryStringBytes)
	address := serveTLS(t, ca, etcdtest.Cert{Name: "a", Hosts: []string{"127.0.0.1"}}, tls.RequireAnyClientCert,
		http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.PostFormValue("query") == long {
				fmt.Fprint(w, oneSample)
			}
		}))

	for s, works := range map[Server]bool{
		{CertFile: own.CertFile, KeyFile: own.KeyFile, CAFile: ca.File}:          true,
		{CertFile: own.CertFile, KeyFile: own.KeyFile, InsecureSkipVerify: true}: true,
		{CertFile: own.CertFile, KeyFile: own.KeyFile}:                           false,
		{CAFile: ca.File}: false,
	} {
		s.URL = "https://" + address
		client, err := s.client()
		etcdtest.OK(t, err)
		if _, err := (&prometheus{client: client}).query(t.Context(), long); (err == nil) != works {
			t.Errorf("%+v: %v", s, err)
		}
	}
}

// FuzzAnswers gives one text to everything that reads an answer, and judges what comes out.
func FuzzAnswers(f *testing.F) {
	f.Add(oneSample)
	f.Add(`{"status":"success","data":{"rules":[{"name":"etcd_server:keys_fell","query":"{a='b'} > 1","lastError":"\u001b"}]}}`)
	f.Add("route: {routes: [null, {matchers: [a=b], match_re: {a: b}}]}\nreceivers: [null, {name: []}]\ninhibit_rules: [null]")
	for _, step := range []string{"{action: hashmod, modulus: 2, target_label: a}", "{action: drop, regex: null}", "null"} {
		f.Add("route: {}\nglobal: {evaluation_interval: 1m}\nalerting: {alert_relabel_configs: [" + step + "]}")
	}
	f.Add("a: &a [*a]")
	f.Fuzz(func(t *testing.T, text string) {
		all := healthyFacts(t)
		var data struct {
			Result []sample
			Rules  []loadedRule
		}
		if (&client{}).decode([]byte(text), &data) == nil {
			all.sets[ofNative].markers, all.up.value.likelyEtcd = data.Result, data.Result
		}
		all.rules.value = append(data.Rules, loadedRule{Name: "etcd_server:keys_fell", Query: text})
		all.settings, all.routing = answerOf(parsePromConfig(text)), new(answerOf(parseRouting(text)))
		all.up.value.inSameJobs[0].Value = 0
		all.targets.value = []target{{Labels: all.up.value.inSameJobs[0].Labels, LastError: text}}

		r := judge(all, nil)
		if _, err := json.Marshal(r); err != nil || textfile.Visible(r.Text()) != r.Text() {
			t.Errorf("%v: %q", err, r.Text())
		}
	})
}
