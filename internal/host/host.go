// Package host models the etcd members found on this machine and resolves their settings as etcd does. It
// performs no I/O: package local collects the data, and package check evaluates it.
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

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Host is the result of inspecting this machine.
type Host struct {
	Members []*Member
	// Others are the members that do not belong to the cluster being checked. See [Host.Clusters].
	Others []*Member
	// Containers lists the etcd containers that keep restarting or have just exited, and that have no unit or
	// manifest.
	Containers []Container

	// NoEtcd is a sentence explaining that a platform is installed here but does not store its data in a local etcd.
	NoEtcd string
	// Denied lists the files that may belong to a member but that we lack permission to read.
	Denied []string
	// Notes describe what else was not inspected, and why.
	Notes []string

	Addresses []netip.Addr // empty if they are unknown
	// AnyAddress is true if the kernel lets programs bind to addresses that the host does not have.
	AnyAddress bool
	Listeners  []Listener
	// DefaultSilent is true if no etcd responds at the default endpoint, with or without TLS. It is set by
	// the code that selects a cluster.
	DefaultSilent bool
}

// Container is an etcd container with no running process. Its log is the only source of further details.
type Container struct {
	Name    string
	State   string // what happened to the container, as a sentence without its subject
	Log     Log
	ShowLog string // the command that prints the log
	// Member is the display name of the missing cluster member that ran in this container, or "" if the
	// container is unrelated to the cluster. It is set by the code that reads the log.
	Member string
}

// Listener is a listening TCP socket in the host's network namespace.
type Listener struct {
	Address netip.AddrPort
	PID     int // 0 if it is unknown
	Program string
}

// User is a user account on the host.
type User struct {
	ID, Group int
	Groups    []int
	Name      string // the numeric ID if the account has no name
}

// Member is an etcd member on this host, whether or not it is running.
type Member struct {
	// Notes are sentences describing what could not be checked for this member.
	Notes []string

	Site platform.Site
	// Definition is the path of the unit, manifest or file that starts the member, or "" if only a process was found.
	Definition string
	// Twins lists any additional manifests that define the same pod.
	Twins []string
	// Flaws lists the parts of the definition that systemd or the kubelet rejects or ignores.
	Flaws []Flaw
	// Wanted is true if the member is meant to run: its unit is enabled or has failed, or its manifest is in place.
	Wanted bool
	// State is the systemd state of the member's unit or the restart count of its container, or "" if unknown.
	State string
	// Active is true if the member's unit is running, even if no etcd process is visible.
	Active bool
	// Prepared is true if something that may create files and change their owners, such as an init container,
	// runs before etcd.
	Prepared bool
	// Generated is true if the platform regenerates the settings at each start. Outdated is true if the
	// source of those settings has changed since the last start.
	Generated, Outdated bool

	// Foreign is true for another user's process that no trusted unit or manifest defines. Its settings are
	// untrusted: they must never cause us to suggest a command, contact another host, or read a file that its
	// user cannot read.
	Foreign bool
	// Author is a system user, other than the member's own, who can modify the member's settings, or "" if
	// there is none.
	Author string
	// InContainer is true if the member's paths are inside a container and no manifest maps them to host paths.
	InContainer bool
	// OwnNetwork is true if the member has its own network namespace, so its addresses and ports are not the host's.
	OwnNetwork bool

	User     cluster.Opt[User]
	Version  string   // such as 3.6.4, or 3.4 if the patch version is unknown; "" if unknown
	Settings Settings // the settings for its next start
	Process  *Process // nil if it is not running

	// These fields describe leftovers from a disaster recovery.
	Forced *Leftover // --force-new-cluster; nil unless the next start would use it
	Resets []Setting // any --cluster-reset and --cluster-reset-restore-path options of k3s or RKE2
	Parked []string  // manifests of related pods that were moved aside

	Files      map[string]File // keyed by the flag that names the file
	Data       Data
	Connection Connection
	Log        Log
}

// Flaw is a fault in the definition of a member.
type Flaw struct {
	Origin Origin
	Text   string // what is wrong, as a clause for use inside a sentence
	Fatal  bool
	Mend   string // how to fix it, as a sentence; if empty, the advice is to correct the line
}

// Process is the running etcd process of a member.
type Process struct {
	PID      int
	Started  time.Time
	Settings Settings
	// Version is that of the running binary, or "" if unknown. During an upgrade, it differs from [Member.Version].
	Version string
	// FileChanged is true if the configuration file changed after the process started, so Settings may differ
	// from those in use.
	FileChanged bool
}

// Path describes a path in the member's settings, as etcd would find it.
type Path struct {
	Name   string // the path as written in the settings
	OnHost string // "" if no pod volume contains it, or if a user who controls the setting may not access it

	Missing bool
	Mode    fs.FileMode
	// Refused describes the permission that etcd's user lacks on the path, on a parent directory or on a file
	// inside it. It is nil if access is allowed.
	Refused  *Refusal
	ReadOnly bool // its volume is read-only
	// NoDirectory is true if the directory in which etcd would create the file does not exist.
	NoDirectory bool
	// Unchecked explains why the path could not be inspected. Denied is true if root could have inspected it.
	Unchecked string
	Denied    bool
}

// Refusal describes a file or directory on which etcd's user lacks a required permission.
type Refusal struct {
	User  User
	Path  string // on the host
	Owner string
	Mode  fs.FileMode
	Above bool // Path is a parent directory of the configured path
}

// File is a certificate, a key or another file that etcd opens at startup.
type File struct {
	Path

	Certificates []*x509.Certificate
	OtherBlocks  bool // the file also contains PEM blocks that were not parsed as certificates
	// Invalid explains why etcd cannot use the file's content. A key is also checked against its certificate.
	Invalid string
}

// Data is the data directory of a member.
type Data struct {
	Path

	WALDir       string // on the host
	Disk         cluster.Opt[Disk]
	ReadOnlyDisk bool
	// NotMounted is a mount point from /etc/fstab that should contain the data directory but is not mounted.
	NotMounted       string
	HasMember, Empty bool // it contains "member"; it is empty apart from file system entries
	HasLog           bool // the directory has a WAL, so etcd ignores the --initial-* flags
	LockedBy         int  // the PID of another process that has locked the database, or 0

	// PartialCopies is the disk space, in bytes, of the copies that failed defragmentations have left in member/snap.
	PartialCopies int64
	// NoSpareWAL is true if the running member has failed to reserve its next WAL file. It does not try again.
	NoSpareWAL bool

	// These fields are set only if the WAL is, or should be, on a different file system from the data directory.
	WALDisk         cluster.Opt[Disk]
	ReadOnlyWALDisk bool
	WALNotMounted   string

	Stored cluster.Opt[Stored] // what was read from the directory; for a running member, only the IDs and member list
	// Elsewhere lists other directories that contain this member's data. It is set only if the member is not running.
	Elsewhere []string
}

// Disk is the file system of a data directory.
type Disk struct {
	MountPoint, Device, Type string
	Free                     int64 // bytes available to etcd's user
	NoInodes                 bool
}

// Stored is the member and cluster information read from a data directory.
type Stored struct {
	ID, ClusterID cluster.ID
	Version       string // the cluster version
	Members       []cluster.ListedMember
	Removed       bool

	// These fields explain why etcd cannot start from the directory.
	LogDamage, DatabaseDamage, Gap string
	// Replay is a repair that loses no data, or nil if none is known.
	Replay *step.Replay
}

// Connection describes how to connect to a member, using file paths on the host. If the endpoint does not use
// TLS, the TLS files are for connecting to the other members.
type Connection struct {
	Endpoint, MetricsURL string // "" if there is none
	CA, Cert, Key        string
	ServerName           string // the advertised host that the certificate covers; "" if it covers that of Endpoint
	// NoCertificate is true if the member requires a client certificate and we cannot read a suitable one.
	NoCertificate bool
	Denied        string // a TLS file that only root can read
}

// Log is the location of a member's log: a systemd unit, or files on the host.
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

// Describe returns the member's name and where the member was found.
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

// Quotable reports whether the member's settings may be quoted in a report. The settings of containers and of
// other users' processes are untrusted, so they are quoted only if [Settings.Plain] finds no free text in
// them.
func (m *Member) Quotable() bool { return !m.Foreign && !m.InContainer || m.Settings.Plain() }

// GetsLogin reports whether the user's credentials and certificates may be sent to the endpoints in the
// member's settings. They may not if the member is foreign, or if it is stopped and another user can edit its
// settings, because that user could point the endpoints at a different server.
func (m *Member) GetsLogin() bool { return !m.Foreign && (m.Author == "" || m.Process != nil) }

// Paths returns the paths of the member's files and of its data directory.
func (m *Member) Paths() (all []Path) {
	for _, flag := range slices.Sorted(maps.Keys(m.Files)) {
		all = append(all, m.Files[flag].Path)
	}
	return append(all, m.Data.Path)
}

// Voters returns the number of voting members recorded in the member's data directory.
func (m *Member) Voters() cluster.Opt[int] {
	voters := lists.Count(m.Data.Stored.Or(Stored{}).Members, func(l cluster.ListedMember) bool { return !l.IsLearner })
	return cluster.Opt[int]{V: voters, OK: voters > 0}
}

// Wants reports whether the member would listen on the given host address at its next start.
func (m *Member) Wants(address netip.AddrPort) bool {
	return !m.OwnNetwork && slices.ContainsFunc(ListenFlags, func(flag string) bool {
		return slices.ContainsFunc(m.Settings.URLs(flag), func(u URL) bool {
			socket, ok := u.Socket()
			return ok && AddressesOverlap(socket, address)
		})
	})
}

// Has reports whether an address belongs to this host.
func (h *Host) Has(address netip.Addr) bool {
	address = address.Unmap().WithZone("")
	return address.IsUnspecified() || address.Is4() && address.IsLoopback() || slices.Contains(h.Addresses, address)
}

// Holder returns the listener that occupies an address, if there is one.
func (h *Host) Holder(address netip.AddrPort) (Listener, bool) {
	return lists.Find(h.Listeners, func(l Listener) bool {
		// The kernel lists a socket for both families as [::], so a listener at 0.0.0.0 leaves IPv6 addresses free.
		otherFamily := l.Address.Addr().Is4() && address.Addr().Is6() && !address.Addr().IsUnspecified()
		return !otherFamily && AddressesOverlap(l.Address, address)
	})
}

// AddressesOverlap reports whether two listen addresses conflict. For a wildcard address, Go listens on both IPv4 and IPv6.
func AddressesOverlap(a, b netip.AddrPort) bool {
	covers := func(wide, other netip.Addr) bool { return wide.IsUnspecified() && other.IsValid() }
	return a.Port() == b.Port() && a.Port() != 0 && (a.Addr() == b.Addr() || covers(a.Addr(), b.Addr()) || covers(b.Addr(), a.Addr()))
}
