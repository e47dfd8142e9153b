// Package local finds the etcd members on this host by inspecting processes, systemd units, static pods and
// the files of Kubernetes distributions. It changes nothing. The only commands it runs are journalctl,
// systemctl show and systemctl show-environment.
//
// It usually runs as root, so it limits what it trusts. A member's definition is used only if nobody but
// root, system users and the member's own user can write it, and the files that it names are used only if
// those users can access them too (trust.go). A process is trusted only if it runs as root or matches a
// definition (processes.go). Any other process is inspected with its own user's permissions, inside its own
// root directory (identity_linux.go).
package local

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

const (
	// stageTimeout is the timeout for each stage of an inspection, in case a file system hangs. A stage needs
	// only tens of milliseconds of CPU time, but on an overloaded host it can wait many seconds to be
	// scheduled.
	stageTimeout = 20 * time.Second
	// systemdTimeout is the timeout for each systemd query. It is short, because the inspection can continue
	// without the answer.
	systemdTimeout = 3 * time.Second
	// maxSandboxedProcesses limits how many processes of other users or in containers are inspected, so that users
	// cannot cause unlimited work.
	maxSandboxedProcesses = 8
	// clockSlack allows for the kernel recording process start times in whole clock ticks.
	clockSlack = 100 * time.Millisecond
)

// machine holds the state of one inspection of the host.
type machine struct {
	host.Host

	accounts   accounts
	systemdEnv *environment // the environment that systemd passes to all units
	units      []*unit
	processes  []*process
	candidates []*candidate
	sockets    map[string]*host.Listener
}

// candidate is a discovered member, together with the details needed to inspect its files.
type candidate struct {
	host.Member

	program    string   // the binary that the next start runs, if it is on the host
	image      string   // the container image, for a static pod
	workingDir string   // its working directory
	volumes    []volume // nil if the member uses the host's file system directly
	// preparedDirs lists the directories in which files may be created or chowned before each start.
	preparedDirs []string
	// viewMayDiffer is true if the member may see different files or have different permissions than we observe, even
	// while it is running.
	viewMayDiffer bool
	// authors are the users, other than root and the current user, who can modify the member's settings.
	authors []host.User
	// mayRead reports whether a file may be read in order to connect to the member.
	mayRead func(path string) bool
	// clientPairs are the client certificates that the platform provides for connecting to the member.
	clientPairs []keyPair
	// rootlessChain is the member's certificate chain, if the file that was found to verify it has no root CA.
	rootlessChain []*x509.Certificate
	process       *process
	// keyOrigins maps each key of a generated configuration file to the place where the user set it.
	keyOrigins map[string]host.Origin
}

// Look inspects this host and returns the etcd members that it finds.
func Look(ctx context.Context) *host.Host {
	if runtime.GOOS != "linux" {
		return &host.Host{Notes: []string{"This host was not inspected: host inspection works only on Linux."}}
	}

	here, changed := lookOnce(ctx)
	if changed {
		here, _ = lookOnce(ctx) // A crash-looping member may never settle, so retry only once.
	}
	return here
}

// lookOnce inspects the host once. changed is true if an etcd process started or exited during the inspection.
func lookOnce(ctx context.Context) (_ *host.Host, changed bool) {
	manager := managerEnvironment(ctx)
	m, err := runWithTimeout(ctx, stageTimeout, func() (*machine, error) { return discoverMembers(manager), nil })
	if err != nil {
		return &host.Host{Notes: []string{fmt.Sprintf("This host was not inspected: %v.", err)}}, false
	}

	var all sync.WaitGroup
	m.Members = make([]*host.Member, len(m.candidates))
	failures := make([]error, len(m.candidates))
	for i, c := range m.candidates {
		all.Go(func() { m.Members[i], failures[i] = m.inspect(ctx, *c) })
	}
	all.Wait()

	m.identifySocketOwners()
	changed = m.recheckProcesses(ctx)
	m.listSockets()

	for i, err := range failures {
		if errors.Is(err, fs.ErrPermission) && os.Geteuid() != 0 {
			m.Denied = append(m.Denied, "the files of "+m.Members[i].Describe())
		} else if err != nil {
			m.note("The files of %s were not inspected: %v.", m.Members[i].Describe(), err)
		}
	}
	return &m.Host, changed
}

// discoverMembers finds the members, and reads their definitions.
func discoverMembers(manager *environment) *machine {
	m := &machine{systemdEnv: manager, accounts: readAccounts()}
	m.processes = readProcesses(m.accounts)
	m.readNetwork()

	m.units = slices.DeleteFunc(m.readUnits(), m.namesForbiddenEnvFile)
	m.findStaticPods()
	m.findDistributions()
	for _, u := range m.units {
		m.findInUnit(u)
	}
	m.findProcesses()
	m.findParkedManifest()
	m.findExitedContainers()

	// The first member gets the configured cluster name, so sort the member on the default port first.
	rank := func(c *candidate) string {
		if c.AtUsualPort() {
			return ""
		}
		return cmp.Or(c.Definition, "~")
	}
	slices.SortStableFunc(m.candidates, func(a, b *candidate) int { return cmp.Compare(rank(a), rank(b)) })
	return m
}

func (m *machine) note(format string, args ...any) {
	m.Notes = lists.AppendNew(m.Notes, fmt.Sprintf(format, args...))
}

// inspect returns the member with its file, data and connection details filled in. It works on a copy of c,
// because a goroutine that blocks on a file system is abandoned and may still write to it.
func (m *machine) inspect(ctx context.Context, c candidate) (*host.Member, error) {
	plain := c.Member
	state := unitState(ctx, c.Site.Unit)
	inSystemd := m.querySystemdForceFlags(ctx, c.Site.Unit, state.outdated)

	member, err := runWithTimeout(ctx, stageTimeout, func() (*host.Member, error) {
		if c.process != nil {
			c.fillFromProcess()
		}

		reach := m.networkInfoOf(&c)
		look := func() {
			m.readConfigFiles(&c)
			c.noteUnknownSettings()
			c.detectForceNewCluster(plain.Settings, inSystemd)
			m.inspectFiles(&c)
			m.inspectData(ctx, &c)
			m.findConnection(&c, reach)
		}
		if !c.isSandboxed() {
			look()
			c.preferSystemCAs()
			c.findVersion()
			c.findLog(func(file string) bool { return m.mayAccessFor(&c, file, readAccess) })
			c.findParkedPods()
			return &c.Member, nil
		}

		c.findInDocker()
		err := asUser(c.process.user, c.process.path("root"), c.process.path("cwd"), look)
		c.preferSystemCAs()
		return &c.Member, err
	})
	if err != nil {
		return &plain, err
	}

	member.State = cmp.Or(member.State, state.text)
	member.Active = state.active
	member.Wanted = member.Wanted || state.startRequested
	return member, nil
}

// runWithTimeout runs read, which must not modify any files, and returns its result or an error after the timeout. A
// call that is blocked on a hung file system cannot be interrupted, so its goroutine is abandoned.
func runWithTimeout[T any](ctx context.Context, limit time.Duration, read func() (T, error)) (none T, _ error) {
	if ctx.Err() != nil {
		return none, context.Cause(ctx)
	}

	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("reading files took longer than %s", limit))
	defer cancel()

	value, err := textfile.Await(ctx, read)
	if err != nil && ctx.Err() != nil {
		return none, context.Cause(ctx)
	}
	return value, err
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
