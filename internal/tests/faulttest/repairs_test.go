package faulttest

import (
	"os"
	"path/filepath"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func undo(r *rig) { r.undo() }

// restartExporter starts the first exporter again at its address, with other flags.
func (r *rig) restartExporter(flags ...string) {
	_ = r.exporters[0].kill() // it may be dead already
	startExporter(r.T, r.exporters[0].address, flags...)
}

func watchAllMembers(r *rig) { r.restartExporter(r.allEndpoints()) }

func givePassword(r *rig) {
	file := filepath.Join(r.TempDir(), "password")
	etcdtest.OK(r, os.WriteFile(file, []byte("root"), 0o600))
	r.restartExporter(r.allEndpoints(), "--username=root", "--password-file="+file)
}

// renewCertificates needs no restart of the members, because etcd reads its files for each connection.
func renewCertificates(r *rig) {
	old, err := filepath.Glob(filepath.Join(filepath.Dir(r.CA().File), "server-*.crt"))
	if err != nil || len(old) != 1 {
		r.Fatalf("the members' certificate: %v, %v", old, err)
	}

	pair, err := r.CA().Issue(etcdtest.Cert{Name: "server", Hosts: []string{"127.0.0.1"}, NotAfter: nextYear()})
	etcdtest.OK(r, err)
	etcdtest.OK(r, os.Rename(pair.CertFile, old[0]))
	etcdtest.OK(r, os.Rename(pair.KeyFile, strings.TrimSuffix(old[0], ".crt")+".key"))
	r.restartExporter(credentials(r, nextYear())...)
}

func removeUnstarted(r *rig) {
	_, err := r.Client(r.T).MemberRemove(r.ctx, r.Unstarted()[0])
	etcdtest.OK(r, err)
}

// freeSpace deletes what has filled the database, and gives the space back.
func freeSpace(r *rig) {
	_, err := r.Client(r.T).Delete(r.ctx, "etcdtest/", clientv3.WithPrefix())
	etcdtest.OK(r, err)
	compact(r)
	defragment(r)
	etcdtest.OK(r, r.DisarmNoSpace(r.ctx))
}

func compact(r *rig) {
	cl := r.Client(r.T)
	now, err := cl.Get(r.ctx, "one")
	etcdtest.OK(r, err)
	_, err = cl.Compact(r.ctx, now.Header.Revision, clientv3.WithCompactPhysical())
	etcdtest.OK(r, err)
	r.wait(interval) // only one member has answered that it is done
}

func defragment(r *rig) {
	cl := r.Client(r.T)
	for _, endpoint := range r.Endpoints() {
		_, err := cl.Defragment(r.ctx, endpoint)
		etcdtest.OK(r, err)
	}
}
