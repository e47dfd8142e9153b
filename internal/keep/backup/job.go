package backup

import (
	"bufio"
	"crypto/sha256"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// A Job identifies the command that saved a backup, so that it can tell its own backups from all others.
type Job struct {
	Keep int `json:"keep"` // the value of --keep; 0 for a backup that no job may remove
	Home
}

// A Home tells twins apart. etcd derives a cluster's ID from its peer URLs, so all clusters with the same
// loopback peer URLs, such as the default one, have one ID. Other clusters have the zero Home.
type Home struct {
	// Host is the name of the host, if the cluster was reached on loopback.
	Host string `json:"host,omitempty"`
	// Address is where a sole member was reached. On loopback, it is only a colon and the port, or a socket's path.
	Address string `json:"address,omitempty"`
	// Listener identifies the socket that answered on loopback, until its process ends. Containers that share a
	// member's network see the same socket, whatever their host names are.
	Listener string `json:"listener,omitempty"`
}

// HomeOf returns the home of the cluster that this process reaches at endpoint. members is nil if it is unknown.
func HomeOf(endpoint string, members []Member) (h Home) {
	isRemote := func(url string) bool { return !etcd.Loopback(url) }
	if slices.ContainsFunc(members, func(m Member) bool { return slices.ContainsFunc(m.PeerURLs, isRemote) }) {
		return h
	}

	network, address := etcd.Network(endpoint)
	if !isRemote(endpoint) {
		h.Host, _ = os.Hostname() // An unknown name contradicts no other.
		if _, port, err := net.SplitHostPort(address); err == nil && network == "tcp" {
			address, h.Listener = ":"+port, listenerOn(port)
		}
	}

	if len(members) <= 1 { // With several members, the next backup may come from another.
		h.Address = address
	}
	return h
}

// Differs reports whether two homes may be those of different clusters.
func (h Home) Differs(other Home) bool {
	sameProcess := h.Listener != "" && h.Listener == other.Listener
	return !sameProcess && (knownAndDifferent(h.Host, other.Host) || knownAndDifferent(h.Address, other.Address))
}

// contradicts is like Differs, but allows for a member that is reached in several ways: on loopback, by its
// IP address and by its name.
func (h Home) contradicts(other Home) bool {
	isIP := func(address string) bool {
		_, err := netip.ParseAddrPort(address)
		return err == nil
	}
	sameWay := (h.Host == "") == (other.Host == "") && isIP(h.Address) == isIP(other.Address)
	return sameWay && h.Differs(other)
}

// label returns the home for a message.
func (h Home) label() string { return h.Host + h.Address }

// home returns the home of the cluster that the backup was taken from.
func (r Record) home() Home {
	if r.Job == nil {
		return Home{}
	}
	return r.Job.Home
}

// listenerOn returns an ID for the sockets that listen on a TCP port, or "" if Linux does not list any.
func listenerOn(port string) string {
	number, portErr := strconv.ParseUint(port, 10, 16)
	boot, bootErr := os.ReadFile("/proc/sys/kernel/random/boot_id") // Inode numbers start again at each boot.
	if portErr != nil || bootErr != nil {
		return ""
	}

	inodes := slices.Concat(listeningInodes("/proc/net/tcp", number), listeningInodes("/proc/net/tcp6", number))
	if len(inodes) == 0 {
		return ""
	}
	slices.Sort(inodes)
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(boot, inodes)))
}

// listeningInodes reads the listening sockets from one of Linux's tables. It stops at the first connection,
// because a busy host has megabytes of those, and they come last.
func listeningInodes(table string, port uint64) (inodes []string) {
	const address, state, inode, listening = 1, 3, 9, "0A"

	f, err := os.Open(table)
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }()

	lines := bufio.NewScanner(f)
	lines.Scan() // the heading
	for lines.Scan() {
		fields := strings.Fields(lines.Text())
		if len(fields) <= inode || fields[state] != listening {
			break
		}
		if strings.HasSuffix(fields[address], fmt.Sprintf(":%04X", port)) {
			inodes = append(inodes, fields[inode])
		}
	}
	return inodes
}
