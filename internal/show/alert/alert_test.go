package alert

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode/utf8"
)

var epoch = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// counted records the calls of a Receiver to its Counts.
type counted struct {
	mu            sync.Mutex
	notifications map[string]int
	alerts        map[bool]int
	leftOut       uint64
}

func (c *counted) Notification(result string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.notifications[result]++
}

func (c *counted) Alert(firing bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.alerts[firing]++
}

func (c *counted) LeftOut(n uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leftOut += n
}

// receiver is a Receiver with a fixed clock and a readable log.
type receiver struct {
	*Receiver
	t   *testing.T
	now time.Time
	log bytes.Buffer
	*counted
}

func newReceiver(t *testing.T, alter ...func(*Options)) *receiver {
	r := &receiver{t: t, now: epoch, counted: &counted{notifications: map[string]int{}, alerts: map[bool]int{}}}
	o := Options{
		Logger: slog.New(slog.NewTextHandler(&r.log, nil)), Console: true, Counts: r.counted,
		Authorize: func(*http.Request) (int, string) { return 0, "" }, Now: func() time.Time { return r.now },
	}
	for _, f := range alter {
		f(&o)
	}
	r.Receiver = New(o)
	return r
}

// post sends a body and returns the status code.
func (r *receiver) post(body io.Reader, header ...string) int {
	r.t.Helper()
	req := httptest.NewRequest(http.MethodPost, "/api/v1/alerts/webhook", body)
	req.Header.Set("Content-Type", "application/json")
	for i := 0; i+1 < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}
	rec := httptest.NewRecorder()
	r.ServeHTTP(rec, req)
	return rec.Code
}

// sends delivers alerts, which must be accepted.
func (r *receiver) sends(alerts ...map[string]any) {
	r.t.Helper()
	body, err := json.Marshal(map[string]any{"version": "4", "receiver": "webhook", "alerts": alerts})
	if err != nil {
		r.t.Fatal(err)
	}
	if code := r.post(bytes.NewReader(body)); code != http.StatusAccepted {
		r.t.Fatalf("status %d", code)
	}
}

func firing(name string, since time.Time) map[string]any {
	return map[string]any{
		"status": "firing", "labels": map[string]string{"alertname": name, "cluster": "prod", "severity": "critical"},
		"annotations": map[string]string{"summary": name + " it is"}, "startsAt": since, "endsAt": time.Time{},
	}
}

func resolved(name string, since, until time.Time) map[string]any {
	a := firing(name, since)
	a["status"], a["endsAt"] = "resolved", until
	return a
}

// seen returns the changes, oldest first; resolved alerts begin with "-".
func (r *receiver) seen() []string {
	list := []string{}
	for _, a := range r.Changes() {
		word := a.Labels["alertname"]
		if !a.Firing {
			word = "-" + word
		}
		list = append(list, word)
	}
	slices.Reverse(list)
	return list
}

func (r *receiver) expect(want string) {
	r.t.Helper()
	if got := strings.Join(r.seen(), " "); got != want {
		r.t.Errorf("changes %q, want %q", got, want)
	}
	if lines := strings.Count(r.log.String(), "\n"); lines != len(r.seen()) {
		r.t.Errorf("%d lines logged for %d changes:\n%s", lines, len(r.seen()), r.log.String())
	}
}

// Repeated notifications cause one change and late ones none. An alert that
// fires again is a new change.
func TestReceiverIgnoresRepeatedAndLateAlerts(t *testing.T) {
	a, b := epoch.Add(-10*time.Minute), epoch.Add(-5*time.Minute)
	for name, c := range map[string]struct {
		sent []map[string]any
		want string
	}{
		"begins and ends":               {[]map[string]any{firing("A", a), resolved("A", a, b)}, "A -A"},
		"repeats":                       {[]map[string]any{firing("A", a), firing("A", a), resolved("A", a, b), resolved("A", a, b)}, "A -A"},
		"two alerts":                    {[]map[string]any{firing("A", a), firing("B", a), resolved("A", a, b)}, "A B -A"},
		"fires again":                   {[]map[string]any{firing("A", a), resolved("A", a, b), firing("A", b)}, "A -A A"},
		"the end was missed":            {[]map[string]any{firing("A", a), firing("A", b), resolved("A", b, epoch)}, "A -A"},
		"the beginning was missed":      {[]map[string]any{resolved("A", a, b)}, "-A"},
		"delayed until after the end":   {[]map[string]any{firing("A", a), resolved("A", a, b), firing("A", a)}, "A -A"},
		"the end of an earlier time":    {[]map[string]any{firing("A", a), resolved("A", a, b), firing("A", b), resolved("A", a, b)}, "A -A A"},
		"another exporter began before": {[]map[string]any{firing("A", b), firing("A", a), resolved("A", b, epoch)}, "A -A"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newReceiver(t)
			for _, one := range c.sent {
				r.sends(one)
				r.now = r.now.Add(time.Second)
			}
			r.expect(c.want)
		})
	}
}

// If Alertmanager resolved an alert because Prometheus was down, the alert fires
// again with its original start time.
func TestAlertRefiresWithOriginalStartTime(t *testing.T) {
	r := newReceiver(t)
	since := epoch.Add(-time.Hour)
	r.sends(firing("A", since))
	r.sends(resolved("A", since, epoch))
	r.now = r.now.Add(2 * time.Minute)
	r.sends(firing("A", since))
	r.expect("A -A A")
	if f := r.Firing(); len(f) != 1 || !f[0].StartsAt.Equal(since) {
		t.Errorf("firing: %v", f)
	}
}

// Alertmanager does not send the end of an alert that is muted. If the alert fires again after
// that, it is a new one.
func TestAlertRefiresAfterUnreportedResolution(t *testing.T) {
	r := newReceiver(t)
	r.sends(firing("A", epoch.Add(-time.Hour)))
	r.now = r.now.Add(2 * time.Hour)
	since := r.now.Add(-time.Minute)
	r.sends(firing("A", since))
	r.expect("A A")
	if f := r.Firing(); len(f) != 1 || !f[0].StartsAt.Equal(since) {
		t.Errorf("firing: %v", f)
	}
}

func TestReceiverKeepsOnlyLatestChanges(t *testing.T) {
	r := newReceiver(t, func(o *Options) { o.Keep = 3 })
	for i := range 5 {
		r.sends(firing(fmt.Sprint("A", i), epoch.Add(time.Duration(i)*time.Second)))
	}
	if got := fmt.Sprint(r.seen()); got != "[A2 A3 A4]" {
		t.Errorf("kept %s", got)
	}
	if f := r.Firing(); len(f) != 5 || f[0].Labels["alertname"] != "A4" || f[4].Labels["alertname"] != "A0" {
		t.Errorf("firing: %v", f)
	}
	r.sends(resolved("A0", epoch, time.Time{}))
	last := r.Changes()[0]
	if last.Firing || !last.EndsAt.Equal(epoch) || last.Annotations["summary"] != "A0 it is" || last.Receiver != "webhook" || last.Cut {
		t.Errorf("the last change: %+v", last)
	}
}

// Beyond the limit, resolved alerts are dropped first, then the oldest ones.
func TestReceiverEvictsResolvedThenOldestAlerts(t *testing.T) {
	r := newReceiver(t, func(o *Options) { o.Console = false })
	r.sends(resolved("ended", epoch, epoch))
	for i := range maxTrackedAlerts {
		r.now = r.now.Add(time.Second)
		r.sends(firing(fmt.Sprint("A", i), epoch))
	}
	if f := r.Firing(); len(f) != maxTrackedAlerts {
		t.Errorf("%d alerts firing, want %d: resolved ones are dropped first", len(f), maxTrackedAlerts)
	}
	r.now = r.now.Add(time.Second)
	r.sends(firing("new", epoch))
	f := r.Firing()
	if len(f) != maxTrackedAlerts || slices.ContainsFunc(f, func(a Alert) bool { return a.Labels["alertname"] == "A0" }) {
		t.Errorf("%d alerts firing: the oldest one was not dropped", len(f))
	}
	if r.log.Len() > 0 {
		t.Errorf("logged with the console off: %s", r.log.String())
	}
}

// payload is a notification from a real Alertmanager 0.34.2.
func payload(t testing.TB) []byte {
	t.Helper()
	text, err := os.ReadFile("testdata/notification.json")
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func TestReceiverAcceptsRealAlertmanagerPayload(t *testing.T) {
	r := newReceiver(t)
	if code := r.post(bytes.NewReader(payload(t))); code != http.StatusAccepted {
		t.Fatalf("status %d", code)
	}
	r.expect("EtcdMemberDown -EtcdMemberDown")
	var sent struct {
		Alerts []struct {
			Fingerprint string
			Labels      map[string]string
		}
	}
	if err := json.Unmarshal(payload(t), &sent); err != nil {
		t.Fatal(err)
	}
	for _, a := range sent.Alerts {
		if got := fingerprint(a.Labels); got != a.Fingerprint {
			t.Errorf("fingerprint %s, Alertmanager's is %s", got, a.Fingerprint)
		}
	}
	for _, want := range []string{
		`level=WARN`, `msg="alert firing"`, `alertname=EtcdMemberDown`, `cluster=prod`, `member=m0`, `msg="alert resolved"`, `ends_at=`,
	} {
		if !strings.Contains(r.log.String(), want) {
			t.Errorf("no %s in the log:\n%s", want, r.log.String())
		}
	}
	if r.leftOut != 3 {
		t.Errorf("%d alerts left out, want 3 as in the notification", r.leftOut)
	}
}

// An invalid body is rejected with a status that is not retried. If only some
// alerts are invalid, the others are accepted.
func TestReceiverHandlesMalformedBodies(t *testing.T) {
	deep := strings.Repeat(`{"a":`, 100_000) + "1" + strings.Repeat("}", 100_000)
	wide := `{"alerts":[` + strings.Repeat(`{"status":"firing","labels":{"alertname":"A","x":"`+strings.Repeat("y", 100_000)+`"}},`, 40) + `{}]}`
	good := `{"status":"firing","labels":{"alertname":"A"},"startsAt":"2026-01-01T00:00:00Z"}`
	for name, c := range map[string]struct {
		body string
		code int
		want string // the changes
		left uint64
	}{
		"empty":            {"", 400, "", 0},
		"no JSON":          {"alerts=1", 400, "", 0},
		"a list":           {"[]", 400, "", 0},
		"null":             {"null", 400, "", 0},
		"no alerts":        {`{"version":"4"}`, 400, "", 0},
		"deep":             {deep, 400, "", 0},
		"deeply nested":    {`{"x":` + deep + `}`, 400, "", 0},
		"too large":        {`{"alerts":[],"x":"` + strings.Repeat("x", maxBodyBytes) + `"}`, 413, "", 0},
		"incomplete":       {`{"alerts":[` + good, 400, "", 0},
		"none":             {`{"alerts":[]}`, 202, "", 0},
		"another version":  {`{"version":"5","alerts":[` + good + `]}`, 202, "A", 0},
		"truncated":        {`{"truncatedAlerts":7,"alerts":[` + good + `]}`, 202, "A", 7},
		"impossible count": {`{"truncatedAlerts":18446744073709551615,"alerts":[` + good + `]}`, 202, "A", maxTruncatedAlerts},
		"negative":         {`{"truncatedAlerts":-7,"alerts":[` + good + `]}`, 400, "", 0},
		"twice in one":     {`{"alerts":[` + good + `,` + good + `]}`, 202, "A", 0},
		"one valid alert":  {`{"alerts":[null,{},1,"x",{"status":"odd","labels":{"alertname":"B"}},{"status":"firing","labels":{"alertname":""}},` + good + `]}`, 202, "A", 6},
		"an invalid time":  {`{"alerts":[{"status":"firing","labels":{"alertname":"B"},"startsAt":"yesterday"},` + good + `]}`, 202, "A", 1},
		"wrong types":      {`{"alerts":[{"status":"firing","labels":{"alertname":1}},{"status":"firing","labels":["alertname"]},` + good + `]}`, 202, "A", 2},
		"the far future":   {`{"alerts":[{"status":"firing","labels":{"alertname":"A"},"startsAt":"9999-12-31T23:59:59Z","endsAt":"0001-01-01T00:00:00Z"}]}`, 202, "A", 0},
		"large labels":     {wide, 202, "A", 1},
		"invalid UTF-8":    {"{\"alerts\":[{\"status\":\"firing\",\"labels\":{\"alertname\":\"A\",\"x\\ud800\":\"\xff\xfe\"}}]}", 202, "A", 0},
	} {
		t.Run(name, func(t *testing.T) {
			r := newReceiver(t)
			if code := r.post(strings.NewReader(c.body)); code != c.code {
				t.Errorf("status %d, want %d", code, c.code)
			}
			if got := strings.Join(r.seen(), " "); got != c.want {
				t.Errorf("changes %q, want %q", got, c.want)
			}
			if r.leftOut != c.left {
				t.Errorf("left out %d, want %d", r.leftOut, c.left)
			}
			checkKept(t, r.Receiver)
		})
	}
}

// checkKept checks the limits that hold for any input.
func checkKept(t *testing.T, r *Receiver) {
	t.Helper()
	for _, a := range append(r.Changes(), r.Firing()...) {
		size := len(a.Generator) + len(a.Receiver)
		for _, m := range []map[string]string{a.Labels, a.Annotations} {
			for k, v := range m {
				size += len(k) + len(v)
				if len(k) > maxNameBytes || len(v) > maxValueBytes || !utf8.ValidString(k) || !utf8.ValidString(v) {
					t.Errorf("kept %.50q: %.50q of %d bytes", k, v, len(v))
				}
			}
		}
		if size > maxAlertBytes {
			t.Errorf("kept %d bytes of an alert", size)
		}
		if a.Labels["alertname"] == "" || len(a.Fingerprint) != 16 || a.Firing != a.EndsAt.IsZero() {
			t.Errorf("kept %+v", a)
		}
	}
}

// Alerts that are too large are marked as cut, and the labels that identify them
// are kept first.
func TestLargeAlertsAreTruncated(t *testing.T) {
	labels := map[string]string{"alertname": "A", "cluster": "c", "zone": "z"}
	for i := range 1000 {
		labels[fmt.Sprintf("a%03d", i)] = strings.Repeat("ä", 50)
	}
	r := newReceiver(t)
	r.sends(map[string]any{"status": "firing", "labels": labels, "annotations": map[string]string{"summary": "s"}})
	a := r.Changes()[0]
	if !a.Cut || a.Labels["alertname"] != "A" || a.Labels["cluster"] != "c" || len(a.Labels) > 200 {
		t.Errorf("cut %v, %d labels", a.Cut, len(a.Labels))
	}
	checkKept(t, r.Receiver)
}

func TestReceiverChecksAuthAndContentHeaders(t *testing.T) {
	body := func() io.Reader { return strings.NewReader(`{"alerts":[]}`) }
	for name, c := range map[string]struct {
		may    int
		header []string
		code   int
		result string
	}{
		"welcome":              {0, nil, 202, resultAccepted},
		"with a charset":       {0, []string{"Content-Type", "application/json; charset=utf-8"}, 202, resultAccepted},
		"a form":               {0, []string{"Content-Type", "application/x-www-form-urlencoded"}, 415, resultMalformed},
		"compressed":           {0, []string{"Content-Encoding", "gzip"}, 415, resultMalformed},
		"a stranger":           {403, nil, 403, resultRefused},
		"no token":             {401, nil, 401, resultRefused},
		"token cannot be read": {503, nil, 503, resultBusy},
	} {
		t.Run(name, func(t *testing.T) {
			r := newReceiver(t, func(o *Options) { o.Authorize = func(*http.Request) (int, string) { return c.may, "no" } })
			for range 3 {
				if code := r.post(body(), c.header...); code != c.code {
					t.Errorf("status %d, want %d", code, c.code)
				}
			}
			if r.notifications[c.result] != 3 {
				t.Errorf("counted %v", r.notifications)
			}
			if lines := strings.Count(r.log.String(), "\n"); c.code != 202 && lines != 1 {
				t.Errorf("%d rejected requests logged within a minute", lines)
			}
		})
	}
}

// stalled is a body that does not end until the test closes a channel.
type stalled struct{ begun, end chan struct{} }

func (s stalled) Read([]byte) (int, error) {
	s.begun <- struct{}{}
	<-s.end
	return 0, io.ErrUnexpectedEOF
}

// Above the limit of concurrent requests, the next one gets 503, so that
// Alertmanager retries.
func TestReceiverReturns503AboveConcurrencyLimit(t *testing.T) {
	r := newReceiver(t)
	s := stalled{make(chan struct{}), make(chan struct{})}
	var wg sync.WaitGroup
	for range maxConcurrentRequests {
		wg.Go(func() {
			if code := r.post(s); code != http.StatusBadRequest {
				t.Errorf("status %d, want 400", code)
			}
		})
	}
	for range maxConcurrentRequests {
		<-s.begun
	}
	if code := r.post(strings.NewReader(`{"alerts":[]}`)); code != http.StatusServiceUnavailable {
		t.Errorf("status %d, want 503, the only one after which Alertmanager retries", code)
	}
	close(s.end)
	wg.Wait()
	if code := r.post(strings.NewReader(`{"alerts":[]}`)); code != http.StatusAccepted {
		t.Errorf("status %d after the other requests have ended", code)
	}
}

// For any input, the stored data is bounded and printable.
func FuzzNotification(f *testing.F) {
	f.Add(payload(f))
	f.Add([]byte(`{"alerts":[{"status":"firing","labels":{"alertname":"A"}}]}`))
	f.Add([]byte(`{"truncatedAlerts":18446744073709551615,"alerts":[null,{"status":"resolved","labels":{"alertname":"\ud800"}}]}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		r := newReceiver(t)
		switch code := r.post(bytes.NewReader(body)); code {
		case http.StatusAccepted, http.StatusBadRequest:
		default:
			t.Errorf("status %d", code)
		}
		checkKept(t, r.Receiver)
	})
}
