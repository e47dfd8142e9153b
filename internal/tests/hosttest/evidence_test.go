package hosttest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// etcd rejects a log format before it opens its log file, which therefore ends with the last shutdown.
func TestLogFileDoesNotHideStandardError(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for _, l := range []layout{variables, staticPod} {
		m := usual(t, l)
		m.set("log-outputs", "stderr,"+dataDir+"/etcd.log")
		m.write()
		m.comesUp()
		m.stop()

		m.set("log-format", "text")
		m.start()
		etcdtest.Eventually(t, time.Minute, "etcd ends", m.ended)
		m.expect(diagnose, 4, "Member node-a fails to start", "unknown log format", "!SIGTERM")
	}
}

func TestUnreadableJournalDoesNotDiscreditLogFile(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, variables)
	m.set("log-outputs", dataDir+"/etcd.log")
	m.write()
	m.comesUp()
	m.stop()

	m.Run("echo 'exit 1' >>/usr/bin/journalctl")
	m.expect(diagnose, 4, "SIGTERM", "Part of the log of node-a could not be read: journalctl")
}

func TestFlagsAreCheckedAgainstNewlyInstalledBinary(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, variables)
	m.place(etcdtest.Binary(t, "3.5"), "/run/old/etcd")
	m.Write(unitFile, "[Service]\nExecStart=/usr/local/sbin/etcd --data-dir=/run/data --enable-v2=false\n")
	m.launch("chmod +x /run/old/etcd; /run/old/etcd --data-dir=/run/data --enable-v2=false", "2379")

	m.expect(diagnose, 3, "will fail at its next start: etcd 3.6 has no flag --enable-v2")
}

func TestFullWALDiskIsFound(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, variables)
	m.Run("mkdir /run/wal; mount -t tmpfs -o size=1m,uid=990,mode=700 none /run/wal")
	m.set("wal-dir", "/run/wal/etcd")
	m.write()
	m.expect(diagnose, 4, "cannot start: /run/wal, which holds /run/wal/etcd, is full")

	m.start()
	if m.serves() {
		t.Error("etcd has started")
	}
}

// etcd keeps the partial copy of a defragmentation, so the disk stays full until somebody deletes it.
func TestPrintedStepFreesTheDiskAfterAFailedDefragmentation(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, variables)
	m.Run(remount)
	m.write()
	m.comesUp()
	m.Run("for key in $(seq 8); do head -c 1000000 /dev/zero | " + m.client(time.Minute) + "put $key; done")
	m.Run("mount -o remount,size=$(($(du -sk " + dataDir + " | cut -f1) + 4000))k " + dataDir)

	defragment := "etcd-monitor ctl defrag --local --allow-outage --min-gain=0 --min-quota-share=0 --yes"
	m.expect(defragment, 1, "does not fit on its disk", "nothing was changed")
	m.expect(defragment+" --ignore-disk-space", 1, "delete member/snap/db.tmp.*")

	deleteCopies := host.DeletePartialCopies(dataDir)
	m.expect(diagnose, 3, "[out_of_disk_space]", deleteCopies)
	copies := dataDir + "/member/snap/db.tmp.*"
	m.Run("(flock 9 && " + deleteCopies + ") 9<" + copies + " && test -e " + copies) // A running defragmentation holds this lock.
	m.Run(deleteCopies + " && test ! -e " + copies)

	m.Run("mount -o remount,size=1g " + dataDir)
	m.expect(defragment, 0)
	m.expect(diagnose, 0)
}

// etcd tries only once to reserve its next WAL file, and exits when it needs the file, even if there is room by then.
func TestMemberWithoutSpareWALNeedsARestart(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, variables)
	m.comesUpAndWrites(0)

	// tmpfs refuses at once what exceeds its size. A reservation that merely does not fit fills it for a moment, in which
	// another write can end etcd.
	m.Run("truncate -s 1M " + dataDir + "/member/wal/*.wal")
	m.Run(remount + "mount -o remount,size=50m " + dataDir)
	m.comesUp()
	m.expect(diagnose, 3, "the next WAL file needs 64 MB")

	m.Run("mount -o remount,size=1g " + dataDir)
	m.expect(diagnose, 3, "etcd does not try again", "systemctl restart etcd")

	m.stop()
	m.comesUp()
	m.expect(diagnose, 0)
}

func TestWALDiskInClosedDirectoryIsNotCalledUnmounted(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const wal = dataDir + "/member/wal"
	m := usual(t, variables)
	m.Run("mkdir -p " + wal + "; chown -R etcd " + dataDir + "; chmod 700 " + dataDir + "; echo none " + wal + " tmpfs defaults 0 0 >/etc/fstab")
	m.expect(diagnose, 4, "which is not mounted")

	m.Run("mount -t tmpfs -o uid=990 none " + wal)
	m.expect(asBob+diagnose+" || true", 0, "node-a", "!which is not mounted")
}

func TestCopiesStayOutsideDataDirWithTrailingSlash(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, variables)
	m.set("data-dir", dataDir+"/")
	m.write()
	m.comesUp()
	m.Run("etcd-monitor ctl --local snapshot save /run/b.db")

	plan := m.expect("etcd-monitor ctl --local snapshot restore /run/b.db", 0, "!"+dataDir+"//")
	m.expect(m.stepIn(plan, step.Prepare)+"\n"+m.stepIn(plan, step.Swap)+" --dry-run", 0, dataDir+".old", "!"+dataDir+"/.old", "!"+dataDir+"//")
}

func TestUnitOfProxyIsNoMember(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, variables)
	for _, command := range []string{"/usr/local/sbin/etcd gateway start", "/bin/sh -c 'exec etcd grpc-proxy start'", "/usr/local/sbin/etcd $ARGS"} {
		m.Write(unitFile, "[Service]\nEnvironment='ARGS=gateway start'\nExecStart="+command+"\n")
		m.expect(diagnose, 4, "No member was found on this host")
	}
}

func TestReplacementNamesMemberInsteadOfContainer(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, staticPod)
	m.Run("rm " + manifest + "; mkdir -p /run/data/member/{wal,snap}; yes | head -c 99999 >/run/data/member/snap/db")

	const docker = "/var/lib/docker/containers/0f3a/"
	m.Write(docker+"config.v2.json", `{"Name":"/store","Path":"etcd","State":{"Restarting":true,"ExitCode":1}}`)
	const failedStart = "etcd --data-dir=/run/data --initial-advertise-peer-urls=http://" + Address + ":2380 " +
		"--name=%s --initial-cluster=%[1]s=http://" + Address + ":2380,b=http://127.0.0.1:3380,c=http://127.0.0.1:4380 2>&1 || true"
	for configured, name := range map[string]string{"db-1": "db-1", "default": "NAME"} {
		var log strings.Builder
		for line := range strings.Lines(m.Run(fmt.Sprintf(failedStart, configured))) {
			fmt.Fprintf(&log, `{"log":%q,"stream":"stderr","time":"2026-03-04T11:12:13Z"}`+"\n", line)
		}
		m.Write(docker+"0f3a-json.log", log.String())
		m.expect(diagnose, 4, "member replace "+name+" "+name+" --peer-urls=http://"+Address+":2380")
	}
}
