package logs

import (
	"compress/gzip"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func eachLine(change func(line string) string) func([]string) string {
	return func(lines []string) string {
		var log strings.Builder
		for _, line := range lines {
			log.WriteString(change(line) + "\n")
		}
		return log.String()
	}
}

func asJSON(value any) string {
	text, _ := json.Marshal(value) // It has only strings.
	return string(text)
}

func asCSV(field string) string { return `"` + strings.ReplaceAll(field, `"`, `""`) + `"` }

// exports are ways to wrap a log. Those that are not read must be called unread.
var exports = map[string]struct {
	write func(lines []string) string
	read  bool
}{
	"CSV":                {write: eachLine(func(l string) string { return "1700000000000," + asCSV(l) }), read: true},
	"CSV, all in quotes": {write: eachLine(func(l string) string { return `"Mar 4, 2026";"";` + asCSV(l) + `;"pod"` }), read: true},
	"CSV of the CRI":     {write: eachLine(func(l string) string { return asCSV("2026-03-04T11:12:13Z stderr F " + l) }), read: true},
	"CSV of Docker":      {write: eachLine(func(l string) string { return "1," + asCSV(asJSON(map[string]string{"log": l})) }), read: true},
	"logfmt":             {write: eachLine(func(l string) string { return "stream=stderr line=" + strconv.Quote(l) }), read: true},
	"strings":            {write: eachLine(func(l string) string { return "  " + asJSON(l) + "," }), read: true},
	"an unknown field":   {write: eachLine(func(l string) string { return asJSON(map[string]string{"content": l}) }), read: true},
	"an array":           {write: func(lines []string) string { return asJSON(lines) }, read: true},
	"Loki":               {write: func(lines []string) string { return `{"data":{"result":[{"values":` + asJSON(lines) + `}]}}` }, read: true},
	"no line breaks":     {write: func(lines []string) string { return strings.Join(lines, " ") }, read: true},
	"one string":         {write: func(lines []string) string { return asJSON(map[string]string{"output": strings.Join(lines, "\n")}) }, read: true},
	"one message":        {write: func(lines []string) string { return asJSON(map[string]string{"message": strings.Join(lines, "\n")}) }, read: true},

	"HTML":        {write: eachLine(func(l string) string { return "<td>" + html.EscapeString(l) + "</td>" })},
	"backslashes": {write: eachLine(strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace)},
	"URL":         {write: eachLine(url.QueryEscape)},
	"only the warnings are changed": {write: eachLine(func(l string) string {
		if strings.Contains(l, "took too long") {
			return html.EscapeString(l)
		}
		return l
	})},
}

func linesOf(t *testing.T, name string) []string {
	t.Helper()
	r, err := gzip.NewReader(strings.NewReader(recorded(t, name)))
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSpace(string(text)), "\n")
}

func TestExportedLogIsParsedOrReportedAsUnread(t *testing.T) {
	verdict := func(r Report) string { return fmt.Sprint(ids(r), r.Victims, r.Expensive) }
	for _, release := range []string{"3.4", "3.5", "3.7"} {
		lines := linesOf(t, "starts/"+release+"-stall.log.gz")
		want := verdict(explain(t, strings.Join(lines, "\n")))

		for name, export := range exports {
			a := New(start)
			if err := a.Read("f", strings.NewReader(export.write(lines))); err != nil {
				t.Fatal(err)
			}

			r, err := a.Report()
			unread := err != nil || r.Unread != "" || r.lines().Etcd == 0
			if got := verdict(r); got != want && (export.read || !unread) {
				t.Errorf("%s, %s: got %s (%s, %v), want %s", release, name, got, r.Summary, err, want)
			}
		}
	}
}

func TestExportedEntryThatIsCutOffIsUsed(t *testing.T) {
	whole := "line=" + strconv.Quote(strings.TrimSpace(line(0, "warn", "slow fdatasync", `,"took":"2s","expected-duration":"1s"`)))

	r := explain(t, whole[:len(whole)-15]+"\n")
	if ids(r) != "slow_disk" || r.lines().CutOff != 1 {
		t.Errorf("got %s from %+v", ids(r), r.lines())
	}
}

// Each of these lines takes minutes if the work grows with the square of its length.
func TestLongLinesTakeLinearTime(t *testing.T) {
	suite.Rules(t)

	const size = 1<<20 - 100
	fill := func(piece string) string { return strings.Repeat(piece, size/2/len(piece)) }
	logs := []string{`{"` + fill("a.") + `":{` + fill(`"a":"b",`) + `"a":"b"}}`}
	for _, piece := range []string{
		`"`, `\"`, `"\"\"`, `{"a":`, "[", "2026-03-04T11:12:13", `"2026-03-04 11:12:13.000000 W | `, "2026-03-04 11:12:13.000000 W | ",
		`{"level":`, `"{\"level\":`, "etcd error ", "\x1b[", "\r", `request "`, "password=",
	} {
		logs = append(logs, fill(piece)+fill(piece), "2026-03-04 11:12:13.000000 W | "+fill(piece))
	}

	for _, log := range logs {
		began := time.Now()
		if err := New(start).Read("f", strings.NewReader(log)); err != nil || time.Since(began) > time.Minute {
			t.Errorf("%.60q: %v after %s", log, err, time.Since(began))
		}
	}
}
