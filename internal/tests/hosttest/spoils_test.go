package hosttest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// spoil is one thing that goes wrong on a host that worked.
type spoil struct {
	name string
	// names are what the first finding must have one of.
	names []string
	// also are findings that are true of it, although they have none of these names.
	also []check.ID
	do   func(*member)
	// fresh: the member has never started, which is when etcd reads its --initial- flags.
	fresh bool
	// byCommands: the printed commands are all that it takes. Otherwise, the steps say in words what to put back.
	byCommands bool
}

func script(text string) func(*member) { return func(m *member) { m.Run(text) } }

func changed(name, value string) func(*member) { return func(m *member) { m.set(name, value) } }

// spoils returns all that are tried: those for each setting, file and address, and those for the data.
func spoils(t *testing.T) (all []spoil) {
	for _, s := range usualSettings(t) {
		all = append(all, ofSetting(s)...)
		if strings.HasSuffix(s.name, "-urls") {
			all = append(all, ofAddress(s)...)
		}
	}
	for _, file := range []string{"ca.crt", "server.crt", "server.key", "peer.crt", "peer.key"} {
		all = append(all, ofFile(pki+file)...)
	}
	return slices.Concat(all, ofCertificate("server"), ofCertificate("peer"), ofData(), added(), ofStorage())
}

func ofSetting(s setting) []spoil {
	// In the sections for TLS, the keys have no prefix.
	names, fresh := []string{s.name, variableOf(s.name), strings.TrimPrefix(s.name, "peer-")}, s.name == "name" || strings.HasPrefix(s.name, "initial-")
	typo := s.name + "z"
	return []spoil{
		{name: s.name + " misspelt", names: names, fresh: fresh, do: func(m *member) { m.set(s.name, ""); m.set(typo, s.value) }},
		{name: s.name + " nonsense", names: names, fresh: fresh, do: changed(s.name, "8GB")},
		{name: s.name + " left out", names: names, fresh: fresh, do: changed(s.name, "")},
	}
}

func ofAddress(s setting) (all []spoil) {
	names, fresh := []string{s.name, variableOf(s.name)}, strings.HasPrefix(s.name, "initial-")
	for _, change := range [][3]string{
		{"of another host", Address, "192.0.2.99"},
		{"with a slash", s.value, s.value + "/"},
		{"without TLS", "https:", "http:"},
		{"without a port", s.value[strings.LastIndex(s.value, ":"):], ""},
	} {
		if value := strings.ReplaceAll(s.value, change[1], change[2]); value != s.value {
			all = append(all, spoil{name: s.name + " " + change[0], names: names, fresh: fresh, do: changed(s.name, value)})
		}
	}

	if strings.HasPrefix(s.name, "listen-") {
		first, _, _ := strings.Cut(s.value[strings.Index(s.value, "//")+2:], ",")
		all = append(all, spoil{name: s.name + " held", names: []string{"etcd-monitor (process"}, do: func(m *member) {
			m.Run("etcd-monitor --endpoints=127.0.0.1:1 --web.listen-address=" + first + " >/dev/null 2>&1 &")
			etcdtest.Eventually(m.t, time.Minute, "the port is held", func() bool { return strings.Contains(m.Run("ss -ltn"), first) })
		}})
	}
	return all
}

func ofFile(file string) []spoil {
	name, names := file[len(pki):], []string{file}
	return []spoil{
		{name: name + " missing", names: names, do: script("rm " + file)},
		{name: name + " empty", names: names, do: script(": >" + file)},
		{name: name + " cut off", names: names, do: script("truncate -s 100 " + file)},
		{name: name + " a directory", names: names, do: script("rm " + file + "; mkdir " + file)},
		{name: name + " only for root", names: names, byCommands: true, do: script("chown root " + file + "; chmod 600 " + file)},
		{name: name + " is the client's key", names: names, do: script("cat " + pki + "healthcheck-client.key >" + file)},
	}
}

func ofCertificate(name string) []spoil {
	names, hosts := []string{pki + name + ".crt"}, []string{"localhost", "127.0.0.1", Address}
	return []spoil{
		{name: name + " expired", names: names, also: []check.ID{check.CertificateExpired}, do: func(m *member) {
			m.issue(m.ca, name, etcdtest.Cert{Hosts: hosts, NotAfter: time.Now().Add(-time.Minute)})
		}},
		{name: name + " without the address", names: names, also: []check.ID{check.CertificateWrongName}, do: func(m *member) {
			m.issue(m.ca, name, etcdtest.Cert{Hosts: hosts[:2]})
		}},
		{name: name + " of another authority", names: names, also: []check.ID{check.CertificateOtherCA}, do: func(m *member) {
			other, err := etcdtest.NewCA(m.t.TempDir(), "other")
			etcdtest.OK(m.t, err)
			m.issue(other, name, etcdtest.Cert{Hosts: hosts})
		}},
	}
}

// remount begins a script by moving the data to a file system of its own.
const remount = "mv " + dataDir + " /run/moved; mkdir " + dataDir + "; mount -t tmpfs none " + dataDir + "; cp -a /run/moved/. " + dataDir + "; "

func ofData() (all []spoil) {
	const db, log = dataDir + "/member/snap/db", dataDir + "/member/wal/*.wal"
	names := []string{dataDir}
	for _, file := range []string{"", "/member", "/member/snap", "/member/snap/db", "/member/wal", "/member/wal/*.wal"} {
		all = append(all,
			spoil{name: "data" + file + " of root", names: names, byCommands: true, do: script("chown root:root " + dataDir + file)},
			spoil{name: "data" + file + " not writable", names: names, byCommands: true, do: script("chmod a-w " + dataDir + file)})
	}

	overwrite := func(file, blocks string) func(*member) {
		return script("for f in " + file + "; do yes | dd of=$f conv=notrunc iflag=fullblock status=none " + blocks + "; done")
	}
	return append(all,
		spoil{name: "directory of the certificates closed", names: []string{pki[:len(pki)-1]}, byCommands: true, do: script("chown root " + pki + "; chmod 700 " + pki)},
		spoil{name: "data missing", names: names, byCommands: true, do: script("rm -r " + dataDir)},
		spoil{name: "data is a file", names: names, do: script("rm -r " + dataDir + "; touch " + dataDir)},
		spoil{name: "data emptied by a plan", names: []string{"member is a file"}, do: script("rm -r " + dataDir + "/member; touch " + dataDir + "/member")},
		spoil{name: "data read-only", names: names, byCommands: true, do: script(remount + "mount -o remount,ro " + dataDir)},
		spoil{
			name: "disk full", names: names, also: []check.ID{check.DiskFull, check.OutOfDiskSpace, check.ErrorSurvived},
			do: script(remount + "mount -o remount,size=$(du -sk " + dataDir + " | cut -f1)k " + dataDir),
		},
		spoil{name: "db locked", names: names, do: script("flock " + db + " sleep 1000 >/dev/null 2>&1 & until ! flock -n " + db + " true; do :; done")},
		spoil{name: "db missing", names: names, do: script("rm " + db)},
		spoil{name: "db cut off", names: names, do: script("truncate -s 10000 " + db)},
		spoil{name: "db without its first pages", names: names, do: overwrite(db, "bs=4096 count=2")},
		spoil{name: "db with other pages overwritten", names: names, do: overwrite(db, "bs=4096 seek=2 count=6")},
		spoil{name: "log overwritten at its start", names: names, do: overwrite(log, "bs=16 count=1")},
		spoil{name: "log overwritten within", names: names, do: overwrite(log, "bs=1 seek=200 count=8")},
		spoil{name: "log empty", names: names, do: script("truncate -s 0 " + log)},
		spoil{name: "log missing", names: names, do: script("rm " + log)},
	)
}

// ofStorage needs a disk with limits, or data with a history.
func ofStorage() []spoil {
	names := []string{dataDir}
	full := []check.ID{check.DiskFull, check.OutOfDiskSpace, check.ErrorSurvived}
	afterSnapshot := func(command string) func(*member) {
		return func(m *member) {
			m.set("snapshot-count", "2")
			m.comesUpAndWrites(4)
			m.Run(command)
		}
	}

	return []spoil{
		{name: "disk too small for a log", names: names, also: full, fresh: true, do: script(remount + "mount -o remount,size=50m " + dataDir)},
		{
			name: "disk without inodes", names: names, also: full,
			do: script(remount + "mount -o remount,nr_inodes=$(find " + dataDir + " | wc -l) " + dataDir),
		},
		{name: "disk not mounted", names: names, do: script("echo /dev/sdz " + dataDir + " ext4 defaults 0 0 >>/etc/fstab")},
		{name: "db missing after a snapshot", names: names, do: afterSnapshot("rm " + dataDir + "/member/snap/db")},
		{name: "db older than a snapshot", names: names, do: afterSnapshot("cat /run/private/data/member/snap/db >" + dataDir + "/member/snap/db")},
		{name: "data without its snapshots", names: names, do: afterSnapshot("rm -f " + dataDir + "/member/snap/*.snap")},
	}
}

// comesUpAndWrites leaves the member stopped, and without a log of that run.
func (m *member) comesUpAndWrites(writes int) {
	m.write()
	m.comesUp()
	for range writes {
		m.Run(m.client(time.Minute) + "put key value")
	}

	m.stop()
	m.Run("rm -f " + Journal + " " + podLogs + "/*")
}

// added are settings that people copy from elsewhere.
func added() (all []spoil) {
	inLog := map[string][]check.ID{"log-outputs": {check.LoggingInvalid}, "wal-dir": {check.WriteFailed}}
	for _, s := range []setting{
		{"enable-v2", "true"},
		{"experimental-initial-corrupt-check", "true"},
		{"feature-gates", "InitialCorruptCheck=true"},
		{"feature-gates", "NoSuchGate=true"},
		{"auto-compaction-mode", "hourly"},
		{"auto-compaction-retention", "8"},
		{"tls-min-version", "1.2"},
		{"cipher-suites", "AES256-SHA"},
		{"heartbeat-interval", "500"},
		{"election-timeout", "60000"},
		{"log-outputs", "/var/log/etcd/etcd.log"},
		{"wal-dir", "/proc/wal"},
		{"grpc-keepalive-interval", "2h"},
		{"discovery-srv", "example.invalid"},
		{"auth-token", "jwt"},
		{"listen-metrics-urls", "http://0.0.0.0:2380"},
	} {
		names := []string{s.name, variableOf(s.name)}
		all = append(all, spoil{name: s.name + " is " + s.value, names: names, also: inLog[s.name], do: changed(s.name, s.value)})
	}
	return all
}
