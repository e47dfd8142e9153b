package local

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// maxFileSize is the largest file that is read, in bytes. It is far more than any unit, manifest or certificate
// chain needs.
const maxFileSize = 1 << 20

var errNotRegular = errors.New("not a regular file")

// open opens a regular file for reading. It checks the file type first, because opening a device can have
// side effects. It starts no goroutine, because that would not run as the calling thread's user.
func open(path string) (*os.File, fs.FileInfo, error) {
	if info, err := os.Stat(path); err != nil {
		return nil, nil, err
	} else if !info.Mode().IsRegular() {
		return nil, nil, errNotRegular
	}

	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, nil, err
	}
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return nil, nil, errors.Join(errNotRegular, err, f.Close())
	}
	return f, info, nil
}

func readFile(path string) ([]byte, error) { return readAtMost(path, maxFileSize) }

func readAtMost(path string, limit int64) ([]byte, error) {
	f, _, err := open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()

	text, err := io.ReadAll(io.LimitReader(f, limit+1))
	if int64(len(text)) > limit {
		return nil, fmt.Errorf("the file is larger than %d MiB", limit>>20)
	}
	return text, err
}

// readDefinition reads a file that may define a member. ok is false if the file cannot be read, in which case
// the reason is recorded unless the file is simply missing.
func (m *machine) readDefinition(path string) (text string, ok bool) {
	content, err := m.readCheckingSymlinks(path)
	m.recordReadError(path, err)
	return string(content), err == nil
}

// readCheckingSymlinks reads a file, but refuses to follow a user's symlink to a file which that user is not
// allowed to read.
func (m *machine) readCheckingSymlinks(path string) ([]byte, error) {
	if why := m.denialReason(nil, requiredAccess{path, readAccess}); why != "" {
		return nil, errors.New(why)
	}
	return readFile(path)
}

// recordReadError records why a file or directory that may describe a member was not read.
func (m *machine) recordReadError(path string, err error) {
	switch {
	case err == nil, errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ENOTDIR):
	case !errors.Is(err, fs.ErrPermission):
		m.note("%s was not read: %v.", path, textfile.Reason(err))
	case !slices.Contains(m.Denied, path):
		m.Denied = append(m.Denied, path)
	}
}

// accounts holds the users and groups from /etc/passwd and /etc/group. Package os/user is avoided because it
// may load shared libraries, which is unsafe for a thread inside an untrusted root directory.
type accounts struct {
	users  []host.User
	groups map[string]int
	// complete is true if no directory service provides additional users.
	complete bool
}

func readAccounts() accounts {
	a := accounts{groups: map[string]int{}, complete: true}
	fieldsOf := func(line string) []string { return strings.Split(line, ":") }
	groupsOf := map[string][]int{}
	for _, fields := range readTable("/etc/group", fieldsOf) {
		if len(fields) < 4 {
			continue
		}
		a.groups[fields[0]] = parseNumber(fields[2])
		for name := range strings.SplitSeq(fields[3], ",") {
			groupsOf[name] = append(groupsOf[name], a.groups[fields[0]])
		}
	}

	for _, fields := range readTable("/etc/passwd", fieldsOf) {
		if len(fields) > 3 {
			a.users = append(a.users, host.User{Name: fields[0], ID: parseNumber(fields[2]), Group: parseNumber(fields[3]), Groups: groupsOf[fields[0]]})
		}
	}

	for _, fields := range readTable("/etc/nsswitch.conf", strings.Fields) {
		remote := func(source string) bool { return source != "files" && source != "systemd" && source != "compat" }
		a.complete = a.complete && (fields[0] != "passwd:" || !slices.ContainsFunc(fields[1:], remote))
	}
	return a
}

// user looks up an account by name or numeric ID.
func (a accounts) user(name string) (_ host.User, ok bool) {
	id, err := strconv.Atoi(name)
	for _, u := range a.users {
		if u.Name == name || err == nil && u.ID == id {
			return u, true
		}
	}
	return host.User{ID: id, Group: id, Name: name}, err == nil
}

func (a accounts) withID(id int) host.User {
	u, _ := a.user(strconv.Itoa(id)) // A numeric ID always resolves.
	return u
}

func (a accounts) name(id int) string { return a.withID(id).Name }

// readTable splits each line of a system file into fields, skipping comments and blank lines. It returns nil if
// the file cannot be read.
func readTable(path string, split func(string) []string) (rows [][]string) {
	const limit = 64 << 20 // The socket table of a busy host is megabytes long.
	text, _ := readAtMost(path, limit)
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			rows = append(rows, split(line))
		}
	}
	return rows
}

// parseNumber parses an integer. For invalid input it returns -1, which is never a valid UID or PID.
func parseNumber(text string) int {
	n, err := strconv.Atoi(text)
	if err != nil {
		return -1
	}
	return n
}
