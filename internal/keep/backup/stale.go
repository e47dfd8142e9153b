package backup

import (
	"context"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// partName matches the name of a temporary file or directory. It captures the final name and the host's mark,
// if there is one.
var partName = lazyregexp.New(`^\.(.+)\.(etcd-monitor-[0-9a-f]{8}-)?\d+\.part$`)

// otherHostGrace is how long the temporary files of other hosts are spared after their last change, because
// some network file systems do not share locks.
const otherHostGrace = time.Hour

// partPattern returns the pattern for os.CreateTemp that [partName] matches.
func partPattern(base string) string { return "." + base + "." + hostMark() + "*" + partSuffix }

func hostMark() string {
	host, _ := os.Hostname() // Hosts without a name share a mark, and rely on the locks.
	return fmt.Sprintf("etcd-monitor-%08x-", crc32.ChecksumIEEE([]byte(host)))
}

// RemoveStale removes the temporary files and directories that dead processes have left in a directory, where
// the caller is about to write base. A running process locks the ones that it is using.
func RemoveStale(directory, base string) {
	entries, err := os.ReadDir(directory)
	if err != nil {
		return // The caller gets an error when it creates its file in this directory.
	}

	for _, e := range entries {
		if !mayBeStale(e, base) {
			continue
		}
		f, err := claim(filepath.Join(directory, e.Name()))
		if err != nil {
			continue
		}

		if InUse(filepath.Join(f.Name(), lockName)) {
			_ = f.Close()
			continue
		}

		finalName := partName.FindStringSubmatch(e.Name())[1]
		removeEarlyRecord(context.Background(), Directory{root: directory}, finalName)
		_ = os.RemoveAll(f.Name())
		_ = f.Close()
	}
}

// mayBeStale reports whether e is a temporary file or directory of ours that can go unless it is locked.
func mayBeStale(e fs.DirEntry, base string) bool {
	match := partName.FindStringSubmatch(e.Name())
	if match == nil || !e.Type().IsRegular() && !e.IsDir() {
		return false
	}

	switch name, mark := match[1], match[2]; {
	case name == base, mark == hostMark():
		return true
	case mark == "":
		return generatedName.MatchString(strings.TrimSuffix(name, RecordSuffix))
	}
	info, err := e.Info()
	return err == nil && time.Since(info.ModTime()) > otherHostGrace
}
