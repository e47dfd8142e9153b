package local

import (
	"encoding/binary"
	"encoding/hex"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// readNetwork reads the host's IP addresses and listening sockets.
func (m *machine) readNetwork() {
	addresses, err := net.InterfaceAddrs()
	if err != nil {
		m.note("The addresses of this host are unknown: %v.", err)
	}
	for _, a := range addresses {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil {
			m.Addresses = append(m.Addresses, prefix.Addr().Unmap())
		}
	}
	for _, family := range []string{"ipv4", "ipv6"} {
		allowed, _ := readFile("/proc/sys/net/" + family + "/ip_nonlocal_bind") // If unreadable, assume the default (off).
		m.AnyAddress = m.AnyAddress || strings.TrimSpace(string(allowed)) == "1"
	}

	m.sockets = listeningSockets("/proc/self")
}

// listeningSockets returns the listening TCP sockets in a process's network namespace, keyed by "socket:[inode]".
// process is a /proc directory.
func listeningSockets(process string) map[string]*host.Listener {
	const stateListen = "0A" // See Documentation/networking/proc_net_tcp.rst of Linux.
	sockets := map[string]*host.Listener{}
	for _, file := range []string{"/net/tcp", "/net/tcp6"} {
		for _, fields := range readTable(process+file, strings.Fields) {
			if len(fields) > 9 && fields[3] == stateListen {
				sockets["socket:["+fields[9]+"]"] = &host.Listener{Address: parseSocket(fields[1])}
			}
		}
	}
	return sockets
}

// parseSocket parses an address from /proc/net/tcp, such as 0100007F:094B. The IP address consists of 32-bit
// words in host byte order.
func parseSocket(text string) netip.AddrPort {
	words, hexPort, _ := strings.Cut(text, ":")
	raw, _ := hex.DecodeString(words) // Malformed input yields an invalid address, which matches nothing.
	for i := 0; i+4 <= len(raw); i += 4 {
		binary.NativeEndian.PutUint32(raw[i:], binary.BigEndian.Uint32(raw[i:]))
	}

	address, _ := netip.AddrFromSlice(raw)
	port, _ := strconv.ParseUint(hexPort, 16, 16)
	return netip.AddrPortFrom(address.Unmap(), uint16(port))
}

// openSockets returns the subset of sockets that the process has open.
func (p *process) openSockets(sockets map[string]*host.Listener) (its []*host.Listener) {
	descriptors, _ := os.ReadDir(p.path("fd")) // Only root can list another user's descriptors.
	for _, d := range descriptors {
		if name, _ := os.Readlink(p.path("fd/" + d.Name())); sockets[name] != nil {
			its = append(its, sockets[name])
		}
	}
	return its
}

func (m *machine) attributeSockets(p *process) {
	for _, l := range p.openSockets(m.sockets) {
		l.PID, l.Program = p.pid, cluster.SafeLabel(strings.TrimSpace(p.readProcFile("comm")))
	}
}

// identifySocketOwners identifies the processes that listen on the members' addresses. This requires scanning file
// descriptors, and a node can have a million of them, so it scans the members first and other processes only
// if necessary.
func (m *machine) identifySocketOwners() {
	for _, c := range m.candidates {
		if c.process != nil {
			m.attributeSockets(c.process)
		}
	}

	unnamed := func(l *host.Listener) bool {
		return l.PID == 0 && slices.ContainsFunc(m.Members, func(member *host.Member) bool { return member.Wants(l.Address) })
	}

	open := slices.Collect(maps.Values(m.sockets))
	if slices.ContainsFunc(open, unnamed) {
		for _, p := range allProcesses() {
			if m.attributeSockets(p); !slices.ContainsFunc(open, unnamed) {
				break
			}
		}
	}
}

// listSockets fills in the listeners of the host.
func (m *machine) listSockets() {
	for _, l := range m.sockets {
		m.Listeners = append(m.Listeners, *l)
	}
	slices.SortFunc(m.Listeners, func(a, b host.Listener) int { return a.Address.Compare(b.Address) })
}

// containerBridge matches the names of the bridge interfaces that Docker, Podman and CNI plugins create for
// local containers.
var containerBridge = lazyregexp.New(`^(docker\d|br-[0-9a-f]{12}$|(cni-)?podman\d|cni\d)`)

// networkInfo holds the sockets on which a process listens and the addresses at which it can be reached.
type networkInfo struct {
	sockets   []netip.AddrPort // empty if they are unknown
	addresses []netip.Addr     // set only if the process has its own network namespace
}

// networkInfoOf returns the sockets and addresses of a member's process. An untrusted user can assign any address
// in their own network namespace, so for such a process only addresses on a local container bridge are
// accepted.
func (m *machine) networkInfoOf(c *candidate) (r networkInfo) {
	if c.process == nil {
		return r
	}

	sockets := m.sockets
	if c.OwnNetwork {
		sockets = listeningSockets(c.process.path(""))
	}
	r.sockets = lists.Map(c.process.openSockets(sockets), func(l *host.Listener) netip.AddrPort { return l.Address })
	slices.SortFunc(r.sockets, netip.AddrPort.Compare)
	if !c.OwnNetwork {
		return r
	}

	var last netip.Addr
	for _, fields := range readTable(c.process.path("net/fib_trie"), strings.Fields) {
		if address, err := netip.ParseAddr(fields[len(fields)-1]); err == nil {
			last = address
		} else if slices.Equal(fields, []string{"/32", "host", "LOCAL"}) && !last.IsLoopback() && (!c.Foreign || isOnContainerBridge(last)) {
			r.addresses = append(r.addresses, last)
		}
	}
	return r
}

func isOnContainerBridge(address netip.Addr) bool {
	interfaces, _ := net.Interfaces() // On error, no address matches.
	for _, i := range interfaces {
		subnets, _ := i.Addrs()
		for _, subnet := range subnets {
			prefix, err := netip.ParsePrefix(subnet.String())
			if err == nil && containerBridge.MatchString(i.Name) && prefix.Contains(address) && prefix.Addr() != address {
				return true
			}
		}
	}
	return false
}
