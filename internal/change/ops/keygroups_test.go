package ops

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// readerOf serves range requests from a map, and counts the keys that it returns.
func readerOf(values map[string]string) (read rangeReader, returned *int) {
	keys := slices.Sorted(maps.Keys(values))
	returned = new(int)
	return func(_ context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
		from, _ := slices.BinarySearch(keys, string(r.GetKey()))
		to := len(keys)
		if end := string(r.GetRangeEnd()); end != "\x00" {
			to, _ = slices.BinarySearch(keys, end)
		}

		page := &pb.RangeResponse{Count: int64(to - from), More: int64(to-from) > r.GetLimit()}
		for _, key := range keys[from:min(to, from+int(r.GetLimit()))] {
			page.Kvs = append(page.Kvs, &mvccpb.KeyValue{Key: []byte(key), Value: []byte(values[key]), Version: 1})
			*returned++
		}
		return page, nil
	}, returned
}

func TestPrefixWithUnrelatedKeysIsMarkedMixed(t *testing.T) {
	const group, count = "/registry/guard.example.io/", 3000
	plain := func(string) string { return strings.Repeat("x", 200) }
	encrypted := func(key string) string { return "k8s:enc:aescbc:v1:key1:" + plain(key) }
	object := func(key string) string {
		return `{"apiVersion":"guard.example.io/v1","kind":"Report","metadata":{"name":"` + path.Base(key) + `","namespace":"shop"}}`
	}

	for name, c := range map[string]struct {
		many, other, want string
		value             func(key string) string
		mixed             bool
	}{
		"a custom resource":       {many: group + "reports/shop/r%d", other: group + "rules/a", value: object, want: group + "reports/"},
		"another prefix":          {many: "/a" + group + "reports/shop/r%d", other: "/a" + group + "rules/a", value: object, want: "/a" + group + "reports/"},
		"encrypted objects":       {many: group + "reports/n%d/r", other: group + "policies/a", value: encrypted, want: group + "reports/"},
		"endpoints":               {many: "/registry/services/endpoints/a/%d", other: "/registry/services/specs/a/b", value: encrypted, want: "/registry/services/endpoints/"},
		"a deep directory":        {many: "/app/prod/reports/%d", other: "/app/prod/rules/a", value: plain, want: "/app/prod/reports/"},
		"a key above":             {many: "/app/prod/reports/%d", other: "/app/prod/config", value: plain, want: "/app/prod/reports/"},
		"a longer name":           {many: "/jobs/%d", other: "/jobs-archive/1", value: plain, want: "/jobs/"},
		"a directory below":       {many: "/jobs/run-%d", other: "/jobs/settings/a", value: plain, want: "/jobs/", mixed: true},
		"the same initial":        {many: "/jobs/report-%d", other: "/jobs/rules/a", value: plain, want: "/jobs/", mixed: true},
		"the same word":           {many: "/jobs/report-%d", other: "/jobs/report-templates/a", value: plain, want: "/jobs/", mixed: true},
		"another name before":     {many: "/jobs/run-%d", other: "/jobs/config", value: plain, want: "/jobs/", mixed: true},
		"another name after":      {many: "/jobs/report-%d", other: "/jobs/rules", value: plain, want: "/jobs/", mixed: true},
		"numbered names":          {many: "/jobs/run-%d", other: "/users/a", value: plain, want: "/jobs/"},
		"a directory for each":    {many: "/app/jobs/%d/state", other: "/app/users/a", value: plain, want: "/app/jobs/", mixed: true},
		"no directory of its own": {many: "/key%d", other: "/users/a", value: plain, want: "/key", mixed: true},
	} {
		values := map[string]string{c.other: "keep"}
		for i := range count {
			key := fmt.Sprintf(c.many, i)
			values[key] = c.value(key)
		}

		read, _ := readerOf(values)
		usage, err := measureKeyUsage(t.Context(), read)
		etcdtest.OK(t, err)

		got := usage.KeyGroups[0]
		if got.Name != c.want || got.Mixed != c.mixed || got.Keys < count || got.Keys > count+1 {
			t.Errorf("%s: the largest is %+v, want %s", name, got, c.want)
		}
	}
}
