package explain

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/logs"
)

var start = time.Date(2026, 3, 4, 11, 12, 0, 0, time.UTC)

func explain(t testing.TB, inputs ...string) logs.Report {
	t.Helper()
	a := logs.New(start)
	for i, log := range inputs {
		if err := a.Read(fmt.Sprintf("f%d.log", i), strings.NewReader(log)); err != nil {
			t.Fatal(err)
		}
	}
	r, err := a.Report()
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func ids(r logs.Report) string {
	var all []string
	for _, f := range r.Findings {
		all = append(all, string(f.ID))
	}
	return strings.Join(all, " ")
}

// line returns a line of zap that was written some seconds after start.
func line(second float64, level, message, fields string) string {
	at := start.Add(time.Duration(second * float64(time.Second))).Format(time.RFC3339Nano)
	return fmt.Sprintf(`{"level":%q,"ts":%q,"caller":"etcdserver/util.go:1","msg":%q%s}`+"\n", level, at, message, fields)
}

func slowRead(second float64, key string, took time.Duration, size int) string {
	return line(second, "warn", "apply request took too long",
		fmt.Sprintf(`,"took":%q,"request":%q,"response":"range_response_count:1 size:%d"`, took, fmt.Sprintf("key:%q ", key), size))
}

func TestKeysAreEscapedInTextAndMarkdown(t *testing.T) {
	r := explain(t, slowRead(0, "/\x1b[2J\n\u202e<b>|`x`/", 2*time.Second, 9<<20))
	for format, want := range map[string]string{"text": `/\u001b[2J\u000a\u202e<b>|`, "markdown": "&lt;b&gt;\\|\\`x"} {
		var out strings.Builder
		if err := Write(&out, format, r); err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("%s lacks %s: %v\n%s", format, want, err, &out)
		}
	}
}

func FuzzExplain(f *testing.F) {
	f.Add(slowRead(0, "/registry/a.b/\x1b[2J", time.Second, 9<<20))
	f.Add("[pod/\u202e/c] " + line(0, "fatal", "x", `,"local-member-id":"ab","error":"\u001b"`))
	f.Add(line(0, "info", "trace[1] put", `,"detail":"{key:\u001b; req_size:9; }","duration":"1s","steps":["'a' (duration: 1s)"]`))
	f.Add(line(0, "info", "raft.node: a changed leader from b to c at term 2", "") + line(0, "warn", "request stats", `,"remote":"\u009b:1"`))
	f.Add(`2026-03-04 11:12:13.000000 W | etcdserver: request "header:<> put:<key:\"a\" >" with result "size:4" took too long (1s)`)
	f.Add("2026-03-04T11:12:13Z stderr P {\"log\":\"<3>Mar 04 11:12:13 h \n2026-03-04T11:12:13Z stderr F etcd[1]: panic: x\"}")
	f.Add("2026-03-04T11:12:13.000+0100\twarn\twal/wal.go:1\tslow fdatasync\t{\"took\": \"2s\"}\n{\"MESSAGE\":[104,105]}")

	f.Fuzz(func(t *testing.T, log string) {
		a := logs.New(start)
		if err := a.Read("f", strings.NewReader(log)); err != nil {
			return
		}
		r, err := a.Report()
		if err != nil {
			return
		}

		controls := func(c rune) bool { return unicode.IsControl(c) && c != '\n' || unicode.Is(unicode.Bidi_Control, c) }
		for _, format := range Formats {
			var out bytes.Buffer
			err := Write(&out, format, r)
			if text := out.Bytes(); err != nil || !utf8.Valid(text) || bytes.ContainsFunc(text, controls) || format == "json" && !json.Valid(text) {
				t.Fatalf("%s: %v: %q", format, err, text)
			}
		}
	})
}
