package logs

import (
	"strings"
	"testing"
)

func TestLogWithoutIDIsMergedIntoMatchingMember(t *testing.T) {
	const pod = "/var/log/pods/kube-system_etcd-a_0f3a/etcd/"
	a, b := begins("a", "3.7.3"), begins("b", "3.7.3")
	id := func(id string) string { return line(0, "info", "x", `,"local-member-id":"`+id+`"`) }

	for name, c := range map[string]struct {
		files, logs [2]string
		members     int
		doubt       bool
	}{
		"one name":             {files: [2]string{"x", "y"}, logs: [2]string{a, a}, members: 1},
		"the first has an ID":  {files: [2]string{"x", "y"}, logs: [2]string{a + id("aa"), a}, members: 1},
		"the second has an ID": {files: [2]string{"x", "y"}, logs: [2]string{a, a + id("aa")}, members: 1},
		"one pod":              {files: [2]string{pod + "0.log", pod + "1.log"}, members: 1},
		"a rotated file":       {files: [2]string{"etcd.log.1", "etcd.log"}, logs: [2]string{id("aa")}, members: 1},
		"two names":            {files: [2]string{"etcd.log.1", "etcd.log"}, logs: [2]string{a, b}, members: 2},
		"two IDs":              {files: [2]string{"x", "y"}, logs: [2]string{id("aa"), id("bb")}, members: 2},
		"nothing is known":     {files: [2]string{"1.log", "2.log"}, members: 2, doubt: true},
	} {
		analysis := New(start)
		for i, file := range c.files {
			if err := analysis.Read(file, strings.NewReader(c.logs[i]+damaged)); err != nil {
				t.Fatal(err)
			}
		}
		r, err := analysis.Report()
		if err != nil {
			t.Fatal(err)
		}

		doubt := strings.Contains(strings.Join(r.Notes, " "), "may be from the same member")
		if len(r.Members) != c.members || len(r.Findings) != c.members || doubt != c.doubt {
			t.Errorf("%s: got %+v, %s, %q", name, r.Members, ids(r), r.Notes)
		}
	}
}
