// Package host has what was seen of the etcd members on this machine, as values, and works out their
// settings as etcd does. It is pure: package local looks, and package check judges.
package host

import (
	"cmp"
	"crypto/x509"
	"io/fs"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Host is what a look at this machine has found.
type Host struct {
	Members []*Member
	// Others are members of other clusters than the one that is judged. See [Host.Clusters].
	Others []*Member
	// Containers are those of etcd that keep restarting or have just ended, and that no definition describes.
	Containers []Container

	// NoEtcd is a sentence on a platform that is installed here, and keeps its data elsewhere.
	NoEtcd string
	// Denied has the files that may belong to a member, and that our user may not read.
	Denied []string
	// Notes say what else was not looked at, and why.
	Notes []string

	Addresses []netip.Addr // empty if they are unknown
	// AnyAddress says that the kernel lets programs listen at addresses that the host does not have.
	AnyAddress bool
	Listeners  []Listener
	// DefaultSilent says that no etcd is at the default endpoint, with or without TLS. Whoever chooses a cluster sets it.
	DefaultSilent bool
}

// Container is a container of etcd without a process. Only its log says more about it.
type Container struct {
	Name    string
	State   string // follows the name in a sentence
	Log     Log
	ShowLog string // a command
	// Member is the label of the missing member that it stands for; "" if it bears on nothing. Whoever reads its log sets it.
	Member string
}

// Listener is a TCP socket that listens in the network of the host.
type Listener struct {
	Address netip.AddrPort
	PID     int // 0 if it is unknown
	Program string
}

// User is an account of the host.
type User struct {
	ID, Group int
	Groups    []int
	Name      string // or the ID, if it has none
}

// Member is an etcd of this host, whether it runs or not.
type Member struct {
	// Notes are sentences on what could not be checked of it.
	Notes []string

	Site platform.Site
	// Definition is the unit, manifest or file from which it is started; "" if there is only a process.
	Definition string
	// Twins are further manifests for the same pod.
	Twins []string
	// Flaws are what systemd or the kubelet rejects or passes over in the definition.
	Flaws []Flaw
	// Wanted says that it should run: its unit is enabled or has failed, or its manifest is in place.
	Wanted bool
	// State is what systemd says about its unit, or how often its container was restarted; "" if that is unknown.
	State string
	// Active says that its unit runs, even if we see no process of etcd.
	Active bool
	// Prepared says that something runs before etcd, which may create files and change their owners.
	Prepared bool
	// Generated says that its platform works out the settings anew at each start. Outdated says that what it
	// takes them from has changed since the last.
	Generated, Outdated bool

	// Foreign marks a process of another user that no trusted file describes. Nothing that it says may
	// lead to a command, to another host, or to a file that its user cannot read.
	Foreign bool
	// Author names a system user who can write its settings, and is not its own user; "" if there is none.
	Author string
	// InContainer says that its paths are not those of the host, and that no manifest maps them.
	InContainer bool
	// OwnNetwork says that its addresses and ports are not those of the host.
	OwnNetwork bool

	User     cluster.Opt[User]
	Version  string   // such as 3.6.4, or 3.4 if no more is known; "" if nothing is
	Settings Settings // of its next start
	Process  *Process // nil if it does not run

	// These are left over from a recovery.
	Forced *Leftover // --force-new-cluster; nil if its next start does not have that
	Resets []Setting // ClusterReset and ClusterResetPath
	Parked []string  // manifests of the pods beside it

	Files      map[string]File // by the flag that names them
	Data       Data
	Connection Connection
	Log        Log
}

// Flaw is a fault in the definition of a member.
type Flaw struct {
	Origin Origin
	Text   string // a clause
	Fatal  bool
	Mend   string // a sentence; by default, the line is to be corrected
}

// Process is a running member.
type Process struct {
	PID      int
	Started  time.Time
	Settings Settings
	// FileChanged says that its configuration file is newer than it, so Settings may not be those in use.
	FileChanged bool
}

// Path is what etcd finds at a path in its settings.
type Path struct {
	Name   string // as in the settings
	OnHost string // "" if no volume of its pod has it, or if a user who can choose the path may not use it

	Missing bool
	Mode    fs.FileMode
	// Refused is where the user of etcd lacks a permission: at the path, above it or within it.
	Refused  *Refusal
	ReadOnly bool // its volume
	// NoDirectory says that the directory is missing in which etcd would create it.
	NoDirectory bool
	// Unchecked says why the rest is unknown. Denied is set if root would know.
	Unchecked string
	Denied    bool
}

// Refusal is a file or directory that the user of etcd may not use as etcd needs it.
type Refusal struct {
	User  User
	Path  string // on the host
	Owner string
	Mode  fs.FileMode
	Above bool // it is a directory on the way
}

// File is a certificate, a key, or another file that etcd opens at its start.
type File struct {
	Path

	Certificates []*x509.Certificate
	OtherBlocks  bool // of PEM
	// Invalid says why etcd cannot use the content. A key is also tried with its certificate.
	Invalid string
}

// Data is the data directory of a member.
type Data struct {
	Path

	WALDir       string // on the host
	Disk         cluster.Opt[Disk]
	ReadOnlyDisk bool
	// NotMounted is a mount point of /etc/fstab on the way to it, at which nothing is mounted.
	NotMounted       string
	HasMember, Empty bool // it has the directory member, or nothing but that of its file system
	HasLog           bool // a write-ahead log, so that etcd ignores its --initial- flags
	LockedBy         int  // a process other than the member

	Stored cluster.Opt[Stored] // of a member that runs, at most the IDs and the members
	// Elsewhere are other directories with data of this member, if it does not run.
	Elsewhere []string
}

// Disk is the file system of a data directory.
type Disk struct {
	MountPoint, Device, Type string
	Free                     int64 // bytes that the user of etcd can use
	NoInodes                 bool
}

// Stored is what a data directory says about its member and its cluster.
type Stored struct {
	ID, ClusterID cluster.ID
	Version       string // of the cluster
	Members       []cluster.ListedMember
	Removed       bool

	// These say why etcd cannot start from the directory.
	LogDamage, DatabaseDamage, Gap string
	// Replay repairs that without a loss; nil if no such repair is known.
	Replay *Replay
}

// Connection is how we reach a member. Its files are paths on the host. Beside an endpoint without TLS, they are for its peers.
type Connection struct {
	Endpoint, MetricsURL string // "" if there is none
	CA, Cert, Key        string
	ServerName           string
	// NoCertificate says that the member asks for a client certificate, and that none that we can read fits.
	NoCertificate bool
	Denied        string // a file for TLS that only root may read
}

// Log is where a member logs. The files are on the host.
type Log struct {
	Unit  string
	Files []string // oldest first
}

// Name returns the name of the member, safe for display.
func (m *Member) Name() string {
	if m.InUse().Get("name").Value.Unknown() {
		return cluster.SafeLabel(cmp.Or(m.Site.Unit, "etcd"))
	}
	return cluster.SafeLabel(m.InUse().Value("name"))
}

// InUse returns the settings of the process if there is one, and otherwise those of the next start.
func (m *Member) InUse() Settings {
	if m.Process != nil {
		return m.Process.Settings
	}
	return m.Settings
}

// Describe says what the member is, and where it was found.
func (m *Member) Describe() string {
	if m.Definition != "" {
		return m.Name() + " (" + m.Site.Title() + ", " + m.Definition + ")"
	}

	text := m.Name() + " (process " + strconv.Itoa(m.Process.PID)
	if user, known := m.User.Get(); m.Foreign && known {
		text += " of the user " + user.Name
	}
	if m.InContainer {
		text += ", in a container"
	}
	return text + ")"
}

// Quotable reports whether its settings may appear in a report. Those of containers and of other users are
// not the administrator's words.
func (m *Member) Quotable() bool { return !m.Foreign && !m.InContainer || m.Settings.Plain() }

// GetsLogin reports whether the user's login and certificates may be sent to where its settings lead. The member's own
// user gets them anyway, but another author could let the settings of a stopped member lead to a server of its own.
func (m *Member) GetsLogin() bool { return !m.Foreign && (m.Author == "" || m.Process != nil) }

// Paths returns its files and its data directory.
func (m *Member) Paths() (all []Path) {
	for _, flag := range slices.Sorted(maps.Keys(m.Files)) {
		all = append(all, m.Files[flag].Path)
	}
	return append(all, m.Data.Path)
}

// Voters returns the size of its cluster as its data has it.
func (m *Member) Voters() cluster.Opt[int] {
	voters := slices.DeleteFunc(slices.Clone(m.Data.Stored.Or(Stored{}).Members), func(l cluster.ListedMember) bool { return l.IsLearner })
	return cluster.Opt[int]{V: len(voters), OK: len(voters) > 0}
}

// Wants reports whether the next start of the member listens at that address of the host.
func (m *Member) Wants(address netip.AddrPort) bool {
	return !m.OwnNetwork && slices.ContainsFunc(ListenFlags, func(flag string) bool {
		return slices.ContainsFunc(m.Settings.URLs(flag), func(u URL) bool {
			socket, ok := u.Socket()
			return ok && Overlap(socket, address)
		})
	})
}

// Has reports whether an address is one of this host.
func (h *Host) Has(address netip.Addr) bool {
	address = address.Unmap().WithZone("")
	return address.IsUnspecified() || address.Is4() && address.IsLoopback() || slices.Contains(h.Addresses, address)
}

// Holder returns the socket that keeps others from listening at an address.
func (h *Host) Holder(address netip.AddrPort) (Listener, bool) {
	i := slices.IndexFunc(h.Listeners, func(l Listener) bool { return Overlap(l.Address, address) })
	if i < 0 {
		return Listener{}, false
	}
	return h.Listeners[i], true
}

// Overlap reports whether two sockets cannot listen side by side. Go listens at both families for a wildcard.
func Overlap(a, b netip.AddrPort) bool {
	covers := func(wide, other netip.Addr) bool { return wide.IsUnspecified() && (wide.Is6() || other.Is4()) }
	return a.Port() == b.Port() && a.Port() != 0 && (a.Addr() == b.Addr() || covers(a.Addr(), b.Addr()) || covers(b.Addr(), a.Addr()))
}
