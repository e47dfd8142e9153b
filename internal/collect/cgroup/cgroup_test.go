package cgroup

import (
	"fmt"
	"io/fs"
	"path"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

const (
	mountV2 = "46 36 0:42 / /cg rw shared:4 - cgroup2 cgroup2 rw,nsdelegate\n"
	mountV1 = "37 36 0:33 / /cpu rw - cgroup cgroup rw,cpu,cpuacct\n39 36 0:35 / /cpuset rw - cgroup cgroup rw,cpuset\n"

	// In these files, # stands for a number of seconds.
	statV1 = "nr_periods 90\nnr_throttled 7\nthrottled_time #000000000\nnr_bursts 0\n"
	statV2 = "usage_usec 5\nnr_throttled 7\nthrottled_usec #000000\n"
	idleV2 = "throttled_usec 0\n"
)

type files = map[string]string

// host is a file system in which a process has been throttled for some seconds.
type host struct {
	groups, mounts  string
	files           files
	seconds, opened int
}

func (h *host) Open(name string) (fs.File, error) {
	h.opened++
	all := fstest.MapFS{"proc/self/cgroup": {Data: []byte(h.groups)}, "proc/self/mountinfo": {Data: []byte(h.mounts)}}
	for file, text := range h.files {
		all[file] = &fstest.MapFile{Data: []byte(strings.ReplaceAll(text, "#", fmt.Sprint(h.seconds)))}
	}
	return all.Open(name)
}

// wantNext throttles the process for a second, and checks the next reading.
func (h *host) wantNext(t *testing.T, reader *Throttling, wantKnown bool) {
	t.Helper()
	h.seconds++
	if got, known := reader.SinceLastCall(); known != wantKnown || known && got != time.Second {
		t.Errorf("throttled for %v, known: %t, want known: %t", got, known, wantKnown)
	}
}

func TestThrottlingIsReadFromEachCgroupLayout(t *testing.T) {
	for _, c := range []struct {
		name, groups, mounts string
		files                files
		reads                int // per call; 0 if the throttling is unknown
	}{
		{name: "v2 in a namespace", groups: "0::/\n", mounts: mountV2, files: files{"cg/cpu.stat": statV2}, reads: 1},
		{name: "a hidden parent", groups: "0::/\n", mounts: mountV2, files: files{"cg/cpu.stat": idleV2, "cg/cpu.stat.local": statV2}, reads: 1},
		{
			name: "a parent counts once", groups: "0::/a/b:c\n", mounts: mountV2, reads: 1,
			files: files{"cg/a/b:c/cpu.stat.local": statV2, "cg/a/cpu.stat": statV2},
		},
		{
			name: "a parent on an old kernel", groups: "0::/a/b\n", mounts: mountV2, reads: 2,
			files: files{"cg/a/b/cpu.stat": idleV2, "cg/a/cpu.stat": statV2},
		},
		{
			name: "only the parent has the controller", groups: "0::/a/b\n", mounts: mountV2, reads: 1,
			files: files{"cg/a/b/cpu.stat.local": "", "cg/a/b/cpu.stat": "usage_usec 5\n", "cg/a/cpu.stat.local": statV2},
		},
		{name: "v1 in a namespace", groups: "1:cpu,cpuacct:/\n", mounts: mountV1, files: files{"cpu/cpu.stat": statV1}, reads: 1},
		{name: "both versions", groups: "3:cpuset:/\n1:cpu:/a\n0::/\n", mounts: mountV1 + mountV2, files: files{"cpu/a/cpu.stat": statV1}, reads: 1},
		{
			name: "a container without a namespace", groups: `1:cpu:/a\x2db`, mounts: `37 36 0:33 /a\134x2db /cpu ro - cgroup cgroup rw,cpu`,
			files: files{"cpu/cpu.stat": statV1}, reads: 1,
		},

		{name: "not Linux"},
		{name: "another group is mounted", groups: "0::/ab\n", mounts: "1 1 0:1 /a /cg ro - cgroup2 none rw", files: files{"cg/cpu.stat": statV2}},
		{name: "outside the namespace", groups: "0::/../a\n", mounts: mountV2, files: files{"cg/cpu.stat": statV2}},
		{name: "no number", groups: "0::/\n", mounts: mountV2, files: files{"cg/cpu.stat": "throttled_usec max\n"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := &host{groups: c.groups, mounts: c.mounts, files: c.files}
			reader := NewThrottling(h)
			h.wantNext(t, reader, false)

			h.opened = 0
			h.wantNext(t, reader, c.reads > 0)
			if h.opened != c.reads {
				t.Errorf("%d files were read, want %d", h.opened, c.reads)
			}
		})
	}
}

func TestThrottlingFollowsCgroupChanges(t *testing.T) {
	h := &host{groups: "0::/a\n", mounts: mountV2}
	reader := NewThrottling(h)
	h.wantNext(t, reader, false)

	// The group gets the controller. Later searches leave no gap.
	h.files = files{"cg/a/cpu.stat": statV2}
	for i := range 3 * callsPerSearch {
		h.wantNext(t, reader, i >= callsPerSearch)
	}

	// The process moves to a group that was throttled before.
	h.groups, h.files, h.seconds = "0::/b\n", files{"cg/b/cpu.stat": statV2}, 1000
	h.wantNext(t, reader, false)
	h.wantNext(t, reader, true)

	// The counter starts again.
	h.seconds = 0
	h.wantNext(t, reader, false)
	h.wantNext(t, reader, true)
}

func FuzzParseThrottled(f *testing.F) {
	f.Add("nr_throttled 1\nthrottled_time 12\n")
	f.Add("throttled_usec 9223372036854776")
	f.Fuzz(func(t *testing.T, stat string) {
		if got, known := parseThrottled(stat); got < 0 || !known && got != 0 {
			t.Errorf("got %v, known: %t", got, known)
		}
	})
}

func FuzzDirectories(f *testing.F) {
	f.Add("0::/a/b\n", mountV2)
	f.Add("1:cpu:/a\n0::/..\n", mountV1+mountV2)
	f.Fuzz(func(t *testing.T, groups, mounts string) {
		dirs := groupDirectories(groups, mounts)
		for i := 1; i < len(dirs); i++ {
			if path.Dir(dirs[i-1]) != path.Clean(dirs[i]+"/") {
				t.Errorf("%q is not a chain of parents", dirs)
			}
		}
	})
}
