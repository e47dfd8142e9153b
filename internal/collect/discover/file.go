package discover

import (
	"fmt"
	"os"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// targets reads the target file if it may have changed.
func (s *Source) targets() Result {
	name := s.cluster.TargetsFile
	info, err := textfile.Promptly(name, func() (os.FileInfo, error) { return os.Stat(name) })
	if err == nil && s.unchanged(info) {
		return s.last
	}
	s.info, s.read = info, time.Now()
	endpoints, err := config.ReadTargets(name, s.cluster.TLS.Enabled)
	s.last = Result{endpoints, err}
	return s.last
}

// unchanged reports whether the file is certainly the same as when it was read. If it had been
// modified just before that, it may have been modified again with the same timestamp.
func (s *Source) unchanged(info os.FileInfo) bool {
	return s.info != nil && os.SameFile(s.info, info) && s.info.Size() == info.Size() &&
		s.info.ModTime().Equal(info.ModTime()) && s.read.Sub(info.ModTime()) > fileInterval
}

// String says where the endpoints are looked up.
func (s *Source) String() string {
	if s.Kind() == File {
		return s.cluster.TargetsFile
	}
	return fmt.Sprintf("%s, %s", name(s.service(secureService), s.cluster.DNSSRV), name(s.service(plainService), s.cluster.DNSSRV))
}
