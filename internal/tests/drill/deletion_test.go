package drill

import (
	"fmt"
	"regexp"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

const (
	saveHistory      = "EtcdKeysFell#first-save-a-snapshot"
	findDeleted      = "EtcdKeysFell#diagnosis"
	undeleteHistory  = "EtcdKeysFell#from-the-history"
	undeleteSnapshot = "EtcdKeysFell#from-your-snapshot"
	undeleteBackup   = "EtcdKeysFell#from-a-backup"
)

// catalogKeys is how many keys the drills delete.
const catalogKeys = 400

var deletionDrills = []Drill{{
	Name:    "a prefix is deleted after a benchmark",
	Follows: []string{saveHistory, findDeleted, undeleteHistory},
	Run: func(s *Site) {
		m1, exporter := s.Machine(1), openCatalog(s)
		benchmark := m1.Start("etcd-monitor benchmark read --key-space=5000 --rate=50 --duration=8s")
		exporter.Await("the benchmark's keys are most of the cluster", "/metrics", regexp.MustCompile(`member_keys\{.* [5-9]\d{3}\n`).MatchString)
		benchmark.Wait()
		exporter.Await("they are gone, and that is no fall", "/metrics", func(page string) bool {
			return noFall(page) && len(regexp.MustCompile(`member_keys\{.* \d{3}\n`).FindAllString(page, -1)) == 3
		})

		deleteCatalog(s, exporter)
		m1.Follow(saveHistory)
		m1.Inspect(findDeleted, "revision_before", "/catalog")
		m1.Follow(undeleteHistory)
		catalogIsBack(s)
	},
}, {
	Name:    "a prefix is deleted, saved and compacted",
	Follows: []string{saveHistory, findDeleted, undeleteSnapshot},
	Run: func(s *Site) {
		m1, exporter := s.Machine(1), openCatalog(s)
		revision := deleteCatalog(s, exporter)
		m1.Follow(saveHistory)
		compactPast(m1, revision)

		s.Set("REVISION", s.Find(m1.Inspect(findDeleted, "/catalog"), `"revision_before":(\d+)`))
		m1.Follow(undeleteSnapshot)
		catalogIsBack(s)
	},
}, {
	Name:    "a prefix is deleted and compacted",
	Follows: []string{saveHistory, findDeleted, undeleteBackup},
	Run: func(s *Site) {
		m1, exporter := s.Machine(1), openCatalog(s)
		compactPast(m1, deleteCatalog(s, exporter))

		m1.Follow(saveHistory)
		m1.Inspect(findDeleted, "revision_before", "/catalog")
		s.RequireOutput(m1.RunExpectingFailure("etcd-monitor ctl undelete PREFIX --prefix --dry-run"), "--from")
		m1.Follow(undeleteBackup)
		catalogIsBack(s)
	},
}}

var noFall = regexp.MustCompile(`cluster_keys_fell\{.* 0\n`).MatchString

// openCatalog creates the keys of an application and a backup, and starts the exporter.
func openCatalog(s *Site) *Exporter {
	client := s.Cluster.Client(s.T, s.Machine(1).ClientURL())
	for i := range catalogKeys {
		_, err := client.Put(s.T.Context(), fmt.Sprint("/catalog/", i), fmt.Sprint("item ", i))
		etcdtest.OK(s.T, err)
	}
	s.Set("PREFIX", "/catalog/")
	s.Machine(1).Run("ETCDCTL_ENDPOINTS=https://10.0.0.1:2379 etcdctl snapshot save backup.db")

	exporter := s.StartExporter()
	exporter.Await("the keys are counted", "/metrics", noFall)
	return exporter
}

// deleteCatalog deletes the application's keys, waits until that is reported, and returns its revision.
func deleteCatalog(s *Site, exporter *Exporter) int64 {
	answer, err := s.Cluster.Client(s.T, s.Machine(1).ClientURL()).Delete(s.T.Context(), "/catalog/", clientv3.WithPrefix())
	etcdtest.OK(s.T, err)

	exporter.Await("the alert has its metric", "/metrics", regexp.MustCompile(`cluster_keys_fell\{.* [1-9]\d*\n`).MatchString)
	exporter.Await("the page has the event", "/", regexp.MustCompile(`keys dropped from \d+ to \d+ between`).MatchString)
	return answer.Header.Revision
}

// compactPast removes the history up to and including the latest revision.
func compactPast(m *Machine, revision int64) {
	m.Run("etcdctl put after deletion", fmt.Sprint("etcdctl compact --physical ", revision+1))
}

// catalogIsBack checks that every key of the application has its value.
func catalogIsBack(s *Site) {
	answer, err := s.Cluster.Client(s.T, s.Machine(1).ClientURL()).Get(s.T.Context(), "/catalog/", clientv3.WithPrefix())
	etcdtest.OK(s.T, err)
	if len(answer.Kvs) != catalogKeys {
		s.T.Fatalf("%d of %d keys are back", len(answer.Kvs), catalogKeys)
	}

	for _, kv := range answer.Kvs {
		if want := "item " + strings.TrimPrefix(string(kv.Key), "/catalog/"); string(kv.Value) != want {
			s.T.Errorf("%s has the value %q, want %q", kv.Key, kv.Value, want)
		}
	}
	s.AwaitRecovery(3)
}
