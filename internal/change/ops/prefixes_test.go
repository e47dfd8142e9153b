package ops

import (
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// A script that deletes the first prefix of a plan must not delete more than its base prefix.
func TestJSONPlanKeepsKeyPrefixesNarrow(t *testing.T) {
	const group, count = "/registry/guard.example.io/", 3000

	for name, c := range map[string]struct{ many, other, want string }{
		"beside another name":     {many: "/jobs/run-%d", other: "/jobs/config", want: "/jobs/run- /jobs/config"},
		"beside a directory":      {many: "/jobs/run-%d", other: "/jobs/settings/a", want: "/jobs/run- /jobs/settings/"},
		"no directory of its own": {many: "/key%d", other: "/users/a", want: "/key /users/a"},
		"a deep directory":        {many: "/app/prod/reports/%d", other: "/app/prod/rules/a", want: "/app/prod/reports/ /app/prod/rules/"},
		"a custom resource":       {many: group + "reports/n%d/r", other: group + "policies/a", want: group + "reports/ " + group + "policies/"},
	} {
		value := strings.Repeat("x", 200)
		if strings.HasPrefix(c.many, group) {
			value = "k8s:enc:aescbc:v1:key1:" + value
		}
		values := map[string]string{c.other: value}
		for i := range count {
			values[fmt.Sprintf(c.many, i)] = value
		}

		read, _ := readerOf(values)
		usage, err := measureKeyUsage(t.Context(), read)
		etcdtest.OK(t, err)
		list := usage.Prefixes

		var prefixes []string
		for _, p := range list {
			prefixes = append(prefixes, p.Prefix)
		}
		if got := strings.Join(prefixes, " "); got != c.want || list[0].Keys != count {
			t.Errorf("%s: %+v, want %s with %d keys in the first", name, list, c.want, count)
		}
	}
}
