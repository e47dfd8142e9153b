package discover

import (
	"fmt"
	"os"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// resolveFile returns the endpoints from the target file. It rereads the file only if it may have changed,
// or after an error, because a repair of its permissions does not show as a change.
func (s *Source) resolveFile() Result {
	name := s.cluster.TargetsFile
	info, err := textfile.WithTimeout(name, func() (os.FileInfo, error) { return os.Stat(name) })
	if err == nil && s.lastResult.Err == nil && s.isFileUnchanged(info) {
		return s.lastResult
	}
	s.fileInfo, s.readAt = info, time.Now()
	endpoints, err := config.ReadTargets(name, s.cluster.TLS.Enabled)
	s.lastResult = Result{endpoints, err}
	return s.lastResult
}

// isFileUnchanged reports whether the file is certain not to have changed since it was last read. A file that was
// modified just before that read does not qualify, because a second write could have the same timestamp.
func (s *Source) isFileUnchanged(info os.FileInfo) bool {
	return s.fileInfo != nil && os.SameFile(s.fileInfo, info) && s.fileInfo.Size() == info.Size() &&
		s.fileInfo.ModTime().Equal(info.ModTime()) && s.readAt.Sub(info.ModTime()) > filePollInterval
}

// String returns the target file's path or the SRV record names.
func (s *Source) String() string {
	if s.Kind() == File {
		return s.cluster.TargetsFile
	}
	return fmt.Sprintf("%s, %s", srvRecordName(s.serviceName(secureService), s.cluster.DNSSRV), srvRecordName(s.serviceName(plainService), s.cluster.DNSSRV))
}
