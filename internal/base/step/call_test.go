package step

import (
	"reflect"
	"strings"
	"testing"
)

var hostileNames = []string{
	`it's "$HOME" \u0027 \`, "a'\nexit 1\n", "`exit 1` $(exit 1) !! %s", "\x00\x1b[2J\r\t\x7f", "a\u202eb\u0085\u2028\U000e0001",
	"\xff\xc3'", `{"base64":"YQ=="}`, "../../a b", "節點", strings.Repeat("a", 300),
}

// stepWith returns a step that has name in each kind of field.
func stepWith(name string) Step {
	return Step{
		Do: Prepare, Site: Site{DataDir: name}, Commands: []string{name}, Replay: &Replay{LastLog: name, Record: []byte(name)},
		Machines: Machines{Own: []Member{{Name: name, IDs: []ID{1<<64 - 1}}}}, Expected: Expected{Keys: new(0)},
	}
}

func TestParseRefusesWhatItMightMisread(t *testing.T) {
	for data, want := range map[string]string{
		`{"format":2,"do":"stop","guard":true}`:                  "needs the version",
		`{"format":2,"do":"stop","site":{"guard":true}}`:         "needs the version",
		`{"format":2,"do":"stop","do":"start"}`:                  "needs the version",
		`{"format":2,"do":"stop"`:                                "incomplete",
		`{"format":2,"member":{"ids":["x"]}}`:                    "incomplete",
		`{"format":1,"survivor":{"method":"start"},"do":"stop"}`: "has format 1",
		`{"do":"stop"}`: "has format 0",
	} {
		if s, err := Parse(data); err == nil || !strings.Contains(err.Error(), want) || s.Do != "" {
			t.Errorf("%s: %+v, %v", data, s, err)
		}
	}
}

func TestOnlyCallsDependOnTheCommandBefore(t *testing.T) {
	for command, want := range map[string]string{
		Step{Do: Stop, File: "ctl step "}.Call(): `etcd-monitor ctl step --after=$? '{"format":2,"do":"stop","file":"ctl step "}'`,
		"echo etcd-monitor ctl step x":           "echo etcd-monitor ctl step x",
	} {
		if got := AfterSuccess(command); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func dataOf(s Step) string { return strings.Trim(s.word(), "'") }

// FuzzParse checks that a name survives printing, and that whatever Parse accepts is printed as the same step.
func FuzzParse(f *testing.F) {
	for _, name := range hostileNames {
		f.Add(name)
		f.Add(dataOf(stepWith(name)))
	}

	f.Fuzz(func(t *testing.T, text string) {
		named := Step{Do: Renew, File: text}
		data := dataOf(named)
		if got, err := Parse(data); err != nil || !reflect.DeepEqual(got, named) || strings.ContainsAny(data, "'\n") {
			t.Errorf("%s: %+v, %v", data, got, err)
		}

		s, err := Parse(text)
		if err != nil {
			return
		}
		if again, err := Parse(dataOf(s)); err != nil || again.Call() != s.Call() {
			t.Errorf("%s has become %s: %v", s.Call(), again.Call(), err)
		}
	})
}
