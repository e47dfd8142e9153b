package backup

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"
)

func TestTakenAt(t *testing.T) {
	seen := time.Date(2026, 5, 20, 12, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct{ file, want time.Time }{
		"etcd.db":                               {day, day},
		"from-the-future.db":                    {seen.AddDate(1, 0, 0), seen},
		"etcd-20260501T030000.db":               {seen, day},            // copied with a new time
		"etcd-2026-05-01_03:00:00.db.gz":        {time.Unix(0, 0), day}, // a file system without times
		"2026-05-01_03-00-00/snapshot.db":       {seen, seen},           // only names of files count
		"etcd-snapshot-node1-1777604400":        {seen, day},
		"on-demand-node1-1777604400.zip":        {seen, day},
		"etcd-1777604400123.db":                 {seen, day},
		"etcd-2026-05-01_0500.db":               {day, day}, // another time zone
		"prod-20240115-monday.db":               {day, day}, // the date belongs to the cluster
		"prod-20240115-0930-2026-05-01.db":      {day, day}, // and so does the time of day
		"etcd-snapshot-2027-05-01_0300.db":      {day, day}, // cannot be right
		"etcd-snapshot-n-1700000000-1999999999": {day, day},
		"revision-1000000007.db":                {day, day},
		"account-111122223333.db":               {day, day},
	} {
		if got := TakenAt(File{Name: name, Time: c.file}, seen); !got.Equal(c.want) {
			t.Errorf("%s, changed %s: %s, want %s", name, c.file, got, c.want)
		}
	}
}

// The names that tools give, with all that the name of a node or cluster may hold.
func TestTakenAtParsesNamesOfBackupTools(t *testing.T) {
	tools := map[string]struct {
		name  func(node string, at time.Time) string
		exact bool
	}{
		"k3s":  {func(node string, at time.Time) string { return fmt.Sprintf("etcd-snapshot-%s-%d", node, at.Unix()) }, true},
		"RKE2": {func(node string, at time.Time) string { return fmt.Sprintf("on-demand-%s-%d.zip", node, at.Unix()) }, true},
		"Gardener": {func(node string, at time.Time) string {
			return fmt.Sprintf("%s/v2/Full-00000000-20240312-%d.gz.final", node, at.Unix())
		}, true},
		"Talos": {func(node string, at time.Time) string { return node + "-" + at.Format(time.RFC3339) + ".snap.zst.age" }, true},
		"Talos, CET": {func(node string, at time.Time) string {
			return node + "-" + at.In(time.FixedZone("", 3600)).Format(time.RFC3339) + ".snap"
		}, true},
		"Talos, EST": {func(node string, at time.Time) string {
			return node + "-" + at.In(time.FixedZone("", -5*3600)).Format(time.RFC3339) + ".snap"
		}, true},
		"ours": {func(node string, at time.Time) string { return node + at.Format("-20060102T150405.000Z") + ".db" }, true},
		"OpenShift": {func(node string, at time.Time) string {
			return node + at.Format("/snapshot_2006-01-02_150405") + "__POSSIBLY_DIRTY__.db"
		}, false},
		"kubespray": {func(node string, at time.Time) string {
			return node + at.Format("/etcd-2006-01-02_15:04:05") + "/snapshot.db"
		}, false},
	}
	nodes := []string{"birch", "birch-20240312", "birch-20240312-0930", "ip-10-20-11-12", "n-1700000000", "2024-03-12T09:30:00Z", "cp-2020"}
	for tool, c := range tools {
		for _, node := range nodes {
			// From the second of these times, Unix times begin like a time of day.
			for _, taken := range []time.Time{day.Add(7 * time.Second), time.Unix(1_800_123_456, 0).UTC()} {
				copies := []time.Duration{0, 30 * 24 * time.Hour}
				if c.exact {
					copies = append(copies, 10*time.Hour)
				}
				for _, later := range copies {
					f := File{Name: c.name(node, taken), Time: taken.Add(later)}
					if got := TakenAt(f, f.Time.Add(time.Minute)); !got.Equal(taken) {
						t.Errorf("%s: %s, copied %s later: %s, want %s", tool, f.Name, later, got, taken)
					}
				}
			}
		}
	}
}

// Earlier versions recorded the date of the node.
func TestTimeInNameOverridesWrongRecordTime(t *testing.T) {
	file := filepath.Join(t.TempDir(), fmt.Sprint("etcd-snapshot-birch-20240312-0930-", day.Unix()))
	put(t, file, 1, day)
	record(t, file, Record{TakenAt: time.Date(2024, 3, 12, 9, 30, 0, 0, time.UTC), Size: 1})

	state, err := new(Finder).Scan(t.Context(), At(filepath.Dir(file)), Owner{})
	if err != nil || !state.Last.Equal(day) {
		t.Errorf("%+v, %v", state, err)
	}
	if r, err := Describe(t.Context(), file); err != nil || !r.TakenAt.Equal(day) {
		t.Errorf("%+v, %v", r, err)
	}
}

func FuzzTakenAt(f *testing.F) {
	f.Add("etcd-snapshot-birch-20240312-0930-1777604400.zip")
	f.Add("a/etcd-2026-05-01_03:00:00/b-2026-05-01T03:00:00+01:00")
	f.Fuzz(func(t *testing.T, name string) {
		if got := TakenAt(File{Name: name, Time: day}, day.Add(time.Hour)); got.Before(earliestBackupTime) || got.After(day.Add(time.Hour)) {
			t.Errorf("%q: %s", name, got)
		}
	})
}
