package local

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// movedAsideDir matches the directories to which etcd-monitor's recovery steps move old data.
var movedAsideDir = lazyregexp.New(`\.(old|before-[a-z]+)\.\w{4}$`)

// findOtherDataDirs returns unused data directories near the member's own that belong to a member with the same
// name or peer URL. The member may have used one of them before a setting was changed.
func findOtherDataDirs(ctx context.Context, m *host.Member, mayUse func(dir string) bool) (found []string) {
	own := filepath.Clean(m.Data.OnHost)
	above := filepath.Dir(own)
	near := slices.Concat([]string{above, platform.DefaultDataDir}, filesIn(own, ""), filesIn(platform.DefaultDataDir, ""))
	for _, dir := range filesIn(above, "") {
		if strings.Contains(dir, "etcd") { // Do not touch unrelated directories, which could be hung mounts.
			near = append(near, dir)
		}
	}
	slices.Sort(near)

	self, _ := os.Stat(own) // The member's own directory may not exist.
	for _, dir := range slices.Compact(near) {
		info, err := os.Stat(dir)
		if err != nil || os.SameFile(self, info) || movedAsideDir.MatchString(dir) || lockedBy(filepath.Join(dir, "member/snap/db")) != 0 {
			continue
		}
		if !mayUse(dir) {
			continue
		}

		log := cmp.Or(m.Site.WALDir, filepath.Join(dir, "member/wal"))
		stored, err := datadir.Inspect(ctx, dir, log, datadir.Identity)
		listed := cluster.FindMember(stored.Members, stored.ID)
		if err != nil || listed.ID == 0 {
			continue
		}
		if listed.Name == m.Settings.Value("name") || slices.Contains(listed.PeerURLs, m.Settings.Value("initial-advertise-peer-urls")) {
			found = append(found, dir)
		}
	}
	return found
}
