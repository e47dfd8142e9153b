package main

import (
	"fmt"
	"io"
	"os"

	"github.com/etcd-monitor/etcd-monitor/internal/ops/snapshot"
)

// bump reports whether the restore must raise the revisions, as Kubernetes needs it. If that is
// unknown, it does: other programs lose only the history, but Kubernetes would use stale caches.
func (s *snapshotRestore) bump(contents snapshot.Contents, stderr io.Writer) bool {
	if s.kubernetes != "auto" {
		return s.kubernetes == "yes"
	}

	found, err := contents.Kubernetes(s.file, os.TempDir())
	if err != nil {
		// The warning is a comment, because the output may be passed to a shell.
		_, _ = fmt.Fprintf(stderr, "# etcd-monitor: warning: the commands assume that the backup belongs to Kubernetes; if it does not, add --kubernetes=no. It is unknown because of %q\n", err.Error())
		return true
	}
	return found
}
