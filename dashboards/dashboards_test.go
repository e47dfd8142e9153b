package dashboards

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"testing"
)

// UIDs are used in links, alert annotations and people's bookmarks, so they
// must not change.
func TestAllDashboardsHaveStableUIDs(t *testing.T) {
	all, err := All()
	if err != nil {
		t.Fatal(err)
	}
	uids := map[string]string{}
	for _, d := range all {
		uids[d.Name] = d.UID
		if d.Title == "" || d.Description == "" {
			t.Errorf("%s has no title or description", d.Name)
		}
	}
	for _, name := range []string{"fleet", "cluster", "member", "benchmark", "native", "apiserver"} {
		if uids[name] != "etcd-monitor-"+name {
			t.Errorf("the UID of %s is %q", name, uids[name])
		}
	}
	if len(uids) != 6 {
		t.Errorf("%d dashboards", len(uids))
	}
}

func TestJSONReplacesRunbookBaseURL(t *testing.T) {
	plain, err := JSON("cluster", "")
	if err != nil || !bytes.Contains(plain, []byte(RunbookBaseURL+"EtcdQuorumLost.md")) {
		t.Fatalf("no link to a runbook: %v", err)
	}
	for _, base := range []string{"https://wiki.example/runbooks", "https://wiki.example/runbooks/"} {
		moved, err := JSON("cluster", base)
		if err != nil || bytes.Contains(moved, []byte(RunbookBaseURL)) ||
			!bytes.Contains(moved, []byte(`"https://wiki.example/runbooks/EtcdQuorumLost.md"`)) {
			t.Errorf("%s: the links do not start with it: %v", base, err)
		}
	}
	if odd, err := JSON("cluster", `https://wiki.example/?a="b"&c=`); err != nil || !json.Valid(odd) {
		t.Errorf("a quoted URL breaks the JSON: %v", err)
	}
	for _, name := range []string{"none", "../dashboards", ""} {
		if _, err := JSON(name, ""); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%q: %v", name, err)
		}
	}
}

// Programs that link etcd's server export some of its metrics, as 0. They are no members.
func TestNativeDashboardVariablesListOnlyEtcdMembers(t *testing.T) {
	var d struct {
		Templating struct {
			List []struct {
				Name, Type string
				Query      any
			}
		}
	}
	if err := json.Unmarshal([]byte(text(t, "native.json")), &d); err != nil || len(d.Templating.List) < 3 {
		t.Fatalf("%d variables: %v", len(d.Templating.List), err)
	}

	for _, v := range d.Templating.List {
		if query := fmt.Sprint(v.Query); v.Type == "query" && !strings.Contains(query, "etcd_server_id") {
			t.Errorf("the variable %s does not ask for the ID of a member: %s", v.Name, query)
		}
	}
}
