package local

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// outline has each word with its line.
func outline(words []host.Word) string {
	var all []string
	for _, w := range words {
		all = append(all, fmt.Sprintf("%d:%s", w.Origin.Line, w.Text))
	}
	return strings.Join(all, "|")
}

func commandOf(text string) []host.Word {
	u := &unit{name: "etcd@a", service: map[string][]host.Word{}}
	u.parse("unit", text)
	return (&machine{systemdEnv: newEnvironment()}).serviceOf(u).command
}

func TestUnitExecStartIsSplitAndExpanded(t *testing.T) {
	for text, want := range map[string]string{
		"[Service]\nExecStart=-/bin/etcd --a \\\n  # a comment\n  --b 'c d' \\\n\n":                    "2:/bin/etcd|2:--a|4:--b|4:c d",
		"[Service]\r\nExecStart=a\r\nExecStart=\r\nExecStart = b --name=%i-%p 100%%\r\n":               "4:b|4:--name=a-etcd|4:100%",
		"[Service]\nEnvironment=\"A=--x 1\" B=2\nExecStart=e $A ${A} --b=${B} --c=$B ${NONE} $NONE $$": "3:e|2:--x|2:1|2:--x 1|2:--b=2|3:--c=$B|3:|3:$",
		"[Unit]\nExecStart=a\n": "",
	} {
		if got := outline(commandOf(text)); got != want {
			t.Errorf("%q:\n got %s\nwant %s", text, got, want)
		}
	}
}

func TestParseEnvironmentFile(t *testing.T) {
	all, flaws := parseEnvironment("file", "# A=1\n B = \"2 3\" \r\nC=4 # five\nD='6\n7'\nE=8,\\\n9\nexport ETCD_F=1\nG=\"a\\\"b\"\nH=\n")
	if want := "2:B=2 3|3:C=4 # five|4:D=6\n7|6:E=8,9|9:G=a\"b|10:H="; outline(all) != want || len(flaws) != 1 || flaws[0].Origin.Line != 8 {
		t.Errorf("%q and %v, want %q and line 8", outline(all), flaws, want)
	}
}

func TestEtcdIsDetectedInCommandsAndScripts(t *testing.T) {
	for _, c := range []struct {
		command []string
		name    string // "" if it runs no member, "?" if it is only known later
	}{
		{[]string{"/opt/etcd-3.5.9", "--name", "a"}, "a"},
		{[]string{"etcd", "grpc-proxy", "start"}, ""},
		{[]string{"etcd-monitor"}, ""},
		{[]string{"docker", "run", "etcd"}, ""},
		{[]string{"env", "ETCD_NAME=b", "ionice", "-c2", "/bin/etcd"}, "b"},
		{[]string{"sh", "-ec", "export N=c; exec etcd --name=$N 2>&1 >log"}, "c"},
		{[]string{"sh", "-c", "etcd --name=$(hostname)"}, "?"},
		{[]string{"sh", "-c", ". /etc/variables\netcd"}, "?"},
		{[]string{"sh", "-c", "etcd 1>/dev/null --name 'a $B' 2>&1 | tee log"}, "a $B"},
		{[]string{"sh", "-c", "N=a; if true; then N=b; fi; etcd --name $N"}, "?"},
		{[]string{"sh", "-c", "cat <<END\netcd\nEND"}, "?"},
		{[]string{"bash", "-lc", "etcd"}, "?"},
		{[]string{"sh", "-c", "etcd --name=a \"$@\""}, "?"},
		{[]string{"sh", "-c", "# etcd\necho etcd"}, ""},
	} {
		var command []host.Word
		for _, text := range c.command {
			command = append(command, host.Word{Text: text, Origin: host.Origin{File: "file", Line: 1}})
		}

		got := ""
		if l, ok := findEtcdInvocation(command, newEnvironment()); ok {
			got = map[bool]string{true: "?", false: l.settings.Value("name")}[l.settings.Get("name").Value.Unknown() || l.settings.Presumed]
		}
		if got != c.name {
			t.Errorf("%q has the name %q, want %q", c.command, got, c.name)
		}
	}
}

func FuzzDefinitions(f *testing.F) {
	f.Add("[Service]\nEnvironment=A=1\nExecStart=/bin/sh -c \"etcd --name=\\\"${A}\\\" \\\n $B\"\n")
	f.Add("A=\"1\n\\\n'\nexport ETCD_B=2")
	f.Add("command: [etcd, --name=$(A)]\nenv: [{name: A, value: 1}]\nvolumeMounts: [{name: a}]\n")
	f.Add("0100007F:094B")
	f.Add("[Service]\nExecStart=etcd \\\n$")

	f.Fuzz(func(t *testing.T, text string) {
		if strings.Contains(text, "EnvironmentFile") {
			t.Skip("it would read the files of this machine")
		}
		environment, _ := parseEnvironment("file", text)
		lines := strings.Count(text, "\n") + 1
		if words := commandOf(text); slices.ContainsFunc(words, func(w host.Word) bool { return w.Origin.Line < 1 || w.Origin.Line > lines+1 }) {
			t.Errorf("%q is not within %d lines", outline(words), lines)
		}

		findEtcdInvocation(commandOf(text), newEnvironment(environment...))
		etcdInScript(host.Word{Text: text, Origin: host.Origin{File: "file"}}, newEnvironment(environment...))
		parseSocket(text)
		unwrapK0sLines([]byte(text))
		if top, err := host.ParseYAML("file", []byte(text)); err == nil {
			new(candidate).readContainer(top)
			new(candidate).readVolumes(top, top)
		}
	})
}
