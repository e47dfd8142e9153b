// Package local looks at this machine for members of etcd: at processes, units, static pods and the files
// of distributions. It changes nothing, and runs only journalctl, and systemctl show and show-environment.
//
// It usually runs as root, so it is careful whom it believes. A definition counts only if nobody but root,
// system users and its own user can write it, and leads only to files that these users may use themselves
// (trust.go). A process counts only if it is root's or matches a definition (processes.go). Any other is
// looked at with the rights of its user, from within its own root directory (identity_linux.go).
package local

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

const (
	// lookLimit bounds each stage of a look. It is meant for a file system that does not answer. A stage computes
	// for only some hundredths of a second, but on an overloaded host it waits many seconds for a processor.
	lookLimit = 20 * time.Second
	// systemdLimit bounds each question to systemd. It is shorter, because the look goes on without the answer.
	systemdLimit = 3 * time.Second
	// maxStrangers bounds the work that other users can cause by starting processes.
	maxStrangers = 8
	// clockSlack covers the ticks in which the kernel counts the start of a process.
	clockSlack = 100 * time.Millisecond
)

// machine is one look at the host.
type machine struct {
	host.Host

	accounts  accounts
	manager   *environment // of systemd, for all units
	units     []*unit
	processes []*process
	found     []*candidate
	sockets   map[string]*host.Listener
}

// candidate is a member, with what is needed to look at its files.
type candidate struct {
	host.Member

	program string   // the binary of its next start, if that is on the host
	image   string   // of its pod
	dir     string   // its working directory
	volumes []volume // nil if it has the files of the host
	// provided are the directories in which something may create files or change their owners before each start.
	provided []string
	// apart says that it may have other files or permissions than we see, also while it runs.
	apart bool
	// authors are the users, besides root and us, who can write its settings.
	authors []host.User
	// lends reports whether we may read a file to connect to it.
	lends func(path string) bool
	// clientPairs are the client certificates that its platform has for this purpose.
	clientPairs []pair
	process     *process
	// written has the places from which its platform takes the keys of a file that it generates.
	written map[string]host.Origin
}

// Look returns what this machine has of etcd.
func Look(ctx context.Context) *host.Host {
	if runtime.GOOS != "linux" {
		return &host.Host{Notes: []string{"This host was not inspected: host inspection works only on Linux."}}
	}

	here, changed := lookOnce(ctx)
	if changed {
		here, _ = lookOnce(ctx) // A member in a crash loop may never hold still, so this one has to do.
	}
	return here
}

// lookOnce also reports whether a process of etcd has started or exited meanwhile.
func lookOnce(ctx context.Context) (_ *host.Host, changed bool) {
	manager := managerEnvironment(ctx)
	m, err := within(ctx, lookLimit, func() (*machine, error) { return survey(manager), nil })
	if err != nil {
		return &host.Host{Notes: []string{fmt.Sprintf("This host was not inspected: %v.", err)}}, false
	}

	var all sync.WaitGroup
	m.Members = make([]*host.Member, len(m.found))
	failures := make([]error, len(m.found))
	for i, c := range m.found {
		all.Go(func() { m.Members[i], failures[i] = m.inspect(ctx, *c) })
	}
	all.Wait()

	m.nameHolders()
	changed = m.recheck(ctx)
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

// survey finds the members, and reads their definitions.
func survey(manager *environment) *machine {
	m := &machine{manager: manager, accounts: readAccounts()}
	m.processes = readProcesses(m.accounts)
	m.readNetwork()

	m.units = slices.DeleteFunc(m.readUnits(), m.overreaches)
	m.findStaticPods()
	m.findDistributions()
	for _, u := range m.units {
		m.findInUnit(u)
	}
	m.findProcesses()
	m.findParkedManifest()
	m.findEndedContainers()

	// The first keeps the configured name of the cluster, so it should be the one at the usual port.
	rank := func(c *candidate) string {
		if c.AtUsualPort() {
			return ""
		}
		return cmp.Or(c.Definition, "~")
	}
	slices.SortStableFunc(m.found, func(a, b *candidate) int { return cmp.Compare(rank(a), rank(b)) })
	return m
}

func (m *machine) note(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(m.Notes, text) {
		m.Notes = append(m.Notes, text)
	}
}

// inspect returns the member with its files, its data and the way to it. It works on a copy, because an
// access that blocks is left behind.
func (m *machine) inspect(ctx context.Context, c candidate) (*host.Member, error) {
	plain := c.Member
	state := unitState(ctx, c.Site.Unit)
	inSystemd := m.askSystemd(ctx, c.Site.Unit, state.outdated)

	member, err := within(ctx, lookLimit, func() (*host.Member, error) {
		if c.process != nil {
			c.followProcess()
		}

		reach := m.reachOf(&c)
		look := func() {
			m.readConfigFiles(&c)
			c.noteUnknown()
			c.findForced(plain.Settings, inSystemd)
			m.inspectFiles(&c)
			m.inspectData(ctx, &c)
			m.connect(&c, reach)
		}
		if !c.confined() {
			look()
			c.findVersion()
			c.findLog(func(file string) bool { return m.mayLend(&c, file, toRead) })
			c.findParkedPods()
			return &c.Member, nil
		}

		c.findInDocker()
		return &c.Member, asUser(c.process.user, c.process.path("root"), c.process.path("cwd"), look)
	})
	if err != nil {
		return &plain, err
	}

	member.State = cmp.Or(member.State, state.text)
	member.Active = state.active
	member.Wanted = member.Wanted || state.tried
	return member, nil
}

// within returns the result of a function that only reads, unless that takes too long. Nothing can end an
// access to a file system that does not answer, so the function then stays behind.
func within[T any](ctx context.Context, limit time.Duration, read func() (T, error)) (none T, _ error) {
	type result struct {
		value T
		err   error
	}
	if ctx.Err() != nil {
		return none, context.Cause(ctx)
	}

	done := make(chan result, 1)
	go func() {
		value, err := read()
		done <- result{value, err}
	}()

	select {
	case r := <-done:
		return r.value, r.err
	case <-time.After(limit):
		return none, fmt.Errorf("reading files took longer than %s", limit)
	case <-ctx.Done():
		return none, context.Cause(ctx)
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
