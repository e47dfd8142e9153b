package drill

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// waitTimeout is the timeout for every wait and every command. It is generous because the machine may be busy.
const waitTimeout = 2 * time.Minute

// Site is the environment of a drill: a cluster with one simulated machine per member, and an operator's
// shell. The members are named m1, m2 and so on, with learners last. All machines share a working directory
// and shell variables. The cluster contains test keys, which [Site.AwaitRecovery] expects to be intact.
type Site struct {
	T       testing.TB
	Release string // such as "3.6"
	Cluster *etcdtest.Cluster
	Dir     string // the working directory

	beforeStep func(m *Machine, command string) // lets a drill make an earlier attempt at a step of a plan

	drill          Drill
	env            []string
	placeholders   map[string]string
	commandsRun    map[string]bool // commands run so far, exactly as printed
	systemd        *systemd
	exporter       *Exporter // nil until it is needed
	missingProgram string    // a required program that is not installed, or ""
	prometheus     string    // URL of Prometheus; "" until it is started
}

func newSite(t testing.TB, d Drill, release string) *Site {
	t.Helper()
	if _, _, err := openTerminal(t); err != nil {
		t.Skipf("*** NOT TESTED: drills need a terminal: %v ***", err)
	}

	s := &Site{T: t, Release: release, Dir: t.TempDir(), drill: d, placeholders: map[string]string{}, commandsRun: map[string]bool{}}
	s.Cluster = s.NewCluster()
	s.systemd = newSystemd(s)
	s.openShell()
	s.writeTestKeys()
	return s
}

// NewCluster starts another cluster with the same options as the site's, but without the test keys.
func (s *Site) NewCluster() *etcdtest.Cluster {
	s.T.Helper()
	o := s.drill.Options
	o.Names = []string{"m1", "m2", "m3", "m4", "m5", "m6"}
	if s.Release != "3.7" { // etcd 3.7 is linked into the test binary
		o.Binary = etcdtest.Binary(s.T, s.Release)
	}
	return etcdtest.New(s.T, o)
}

// MoveToNewMachines replaces all machines with new ones that have different addresses, no data and no running etcd.
func (s *Site) MoveToNewMachines() {
	s.T.Helper()
	old := s.Cluster
	s.Cluster = s.NewCluster()
	for _, member := range append(old.Members(), s.Cluster.Members()...) {
		etcdtest.OK(s.T, member.Kill())
		etcdtest.OK(s.T, os.RemoveAll(member.DataDir()))
	}
	s.exportClientEnv()
}

// openShell sets up the shell as described in the runbooks' README.
func (s *Site) openShell() {
	s.T.Helper()
	release := max(s.Release, "3.5") // etcd 3.4 has no etcdutl.
	clients, err := buildtest.RunScript(s.T.Context(), "etcd-versions.sh", "--clients", release)
	etcdtest.OK(s.T, err)
	exporter, err := buildExporter()
	etcdtest.OK(s.T, err)

	path := strings.Join([]string{exporter, clients, os.Getenv("PATH")}, string(os.PathListSeparator))
	s.env = []string{"PATH=" + path, "HOME=" + s.Dir, "TMPDIR=" + os.TempDir(), "LC_ALL=C", "ETCD_MONITOR_PLATFORM=systemd"}
	s.exportClientEnv()
}

// exportClientEnv runs the first command block in the runbooks' README. As the README instructs, it omits the TLS and
// authentication lines if the cluster does not use them.
func (s *Site) exportClientEnv() {
	s.T.Helper()
	page, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", "runbooks", "README.md"))
	etcdtest.OK(s.T, err)

	o := s.drill.Options
	applies := map[string]bool{
		"export ETCDCTL_CACERT": o.TLS.Client,
		"export ETCDCTL_CERT":   o.TLS.ClientAuth,
		"export ETCDCTL_KEY":    o.TLS.ClientAuth,
		"export ETCDCTL_USER":   o.Auth.RootPassword != "",
		"export MONITOR":        false, // $MONITOR and $PROM are set up on first use
		"export PROM":           false,
	}
	s.Set("PASSWORD", o.Auth.RootPassword)
	s.Set("https://10.0.0.1:2379,https://10.0.0.2:2379,https://10.0.0.3:2379", strings.Join(s.Cluster.Endpoints(), ","))
	for _, command := range sections(string(page))[0].blocks[0] {
		variable, _, _ := strings.Cut(command, "=")
		if needed, optional := applies[variable]; needed || !optional {
			s.Machine(1).Run(command)
		}
	}
}

// Set sets the value that replaces a placeholder, such as MEMBER_ID, in commands.
func (s *Site) Set(placeholder, value string) { s.placeholders[placeholder] = value }

// InPlaceOf makes commands refer to this machine wherever a runbook mentions the example member with the
// given number (3 stands for m3 and 10.0.0.3). Calling undo ends the substitution.
func (m *Machine) InPlaceOf(example int) (undo func()) {
	name, address := fmt.Sprintf("m%d", example), fmt.Sprintf("10.0.0.%d", example)
	m.site.Set(name, m.Name())
	m.site.Set(address, fmt.Sprintf("10.0.0.%d", m.Index()+1))
	return func() {
		delete(m.site.placeholders, name)
		delete(m.site.placeholders, address)
	}
}

// WriteFile creates a file that commands refer to, such as /etc/etcd-monitor/etcd-monitor.yml or
// monitor.yml, and returns its real path. The example addresses in it are replaced.
func (s *Site) WriteFile(name, content string) string {
	s.T.Helper()
	path := filepath.Join(s.Dir, name)
	etcdtest.OK(s.T, os.MkdirAll(filepath.Dir(path), 0o700))
	etcdtest.OK(s.T, os.WriteFile(path, []byte(s.Machine(1).replaceExamples(content)), 0o600))
	return path
}

// exporterDir contains the etcd-monitor binary, which is built once for all drills. Cleanup removes the directory.
var exporterDir string

var buildExporter = sync.OnceValues(func() (dir string, err error) {
	if exporterDir, err = os.MkdirTemp("", "drill-"); err != nil {
		return "", fmt.Errorf("create a directory for etcd-monitor: %w", err)
	}
	if err := installFakeCommands(exporterDir); err != nil {
		return "", err
	}
	return exporterDir, buildtest.Compile(context.Background(), buildtest.Exporter, filepath.Join(exporterDir, "etcd-monitor"))
})

// Cleanup removes the temporary files shared by all drills in a test binary.
func Cleanup() error { return os.RemoveAll(exporterDir) }
