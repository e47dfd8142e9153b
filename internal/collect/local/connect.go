package local

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// keyPair holds the paths of a certificate and its private key.
type keyPair struct {
	cert, key   string
	memberPaths bool // the paths are as the member sees them, not host paths
}

// findConnection fills in c.Connection: an endpoint of the member, a CA that verifies its certificate, and a client
// certificate that it accepts.
func (m *machine) findConnection(c *candidate, r networkInfo) {
	s := c.InUse()
	certFile := c.resolvePath(s.Value("cert-file"))
	if host.UsesAutoTLS(s) {
		certFile = c.resolvePath(filepath.Join(s.Value("data-dir"), "fixtures/client/cert.pem"))
	}

	// If the member runs as root, it has already opened the TLS files named in its arguments. Reading them
	// gives nothing away, so the permissions of the users who wrote those arguments are not checked.
	authors := c.authors
	if _, fromFile := s.ConfigFile(); c.process != nil && c.process.user.ID == 0 && !fromFile {
		authors = nil
	}
	c.mayRead = func(path string) bool {
		return c.isSandboxed() || m.denialReason(authors, requiredAccess{path, readAccess}) == ""
	}
	chain := c.certificates(certFile)

	endpoint, serverName, ok := m.endpoint(c, r, chain)
	if !ok {
		return
	}
	c.Connection.Endpoint, c.Connection.ServerName = endpoint.String(), serverName

	// If --listen-client-http-urls is set, the client port does not serve metrics.
	if !c.Foreign && len(s.URLs("listen-client-http-urls")) > 0 {
		if urls := m.dialURLs(c, r, slices.Concat(s.URLs("listen-metrics-urls"), s.URLs("listen-client-http-urls"))); len(urls) > 0 && !urls[0].Unix() {
			c.Connection.MetricsURL = urls[0].String()
		}
	}
	if !endpoint.TLS() {
		c.findTLSFilesForPeers(certFile, chain)
		return
	}

	// If no CA is found, trust the server certificate directly. That is enough to verify this one member.
	authority := c.findCAFile(certFile, chain)
	if authority == "" && len(chain) > 0 {
		authority = certFile
	}
	c.useAuthority(authority, chain)
	if trusted := c.resolvePath(s.Value("trusted-ca-file")); trusted != "" || s.On("client-cert-auth") {
		p, accepted := c.clientPair(certFile, c.certificates(trusted))
		c.Connection.Cert, c.Connection.Key, c.Connection.NoCertificate = c.pinFile(p.cert), c.pinFile(p.key), !accepted
	}
}

// findTLSFilesForPeers finds TLS files for a member that is reached over plain HTTP, because the other members may
// require TLS. If the member has no certificate for serving clients, its peer certificate is the best guess.
func (c *candidate) findTLSFilesForPeers(certFile string, chain []*x509.Certificate) {
	if len(chain) == 0 {
		certFile = c.resolvePath(c.InUse().Value("peer-cert-file"))
		chain = c.certificates(certFile)
	}

	authority := c.findCAFile(certFile, chain)
	trusted := cmp.Or(c.resolvePath(c.InUse().Value("trusted-ca-file")), authority)
	if p, accepted := c.clientPair(certFile, c.certificates(trusted)); accepted {
		c.Connection.Cert, c.Connection.Key = c.pinFile(p.cert), c.pinFile(p.key)
	}
	c.useAuthority(authority, chain)
	c.Connection.Denied = "" // This member is reachable without TLS files.
}

// resolvePath translates a path in the member's settings into a path that this process can open. It returns "" if
// there is none.
func (c *candidate) resolvePath(name string) string {
	if name == "" {
		return ""
	}
	path, _ := c.toHostPath(name)
	return path
}

// read returns the contents of a certificate or key file, or nil if the file cannot or must not be read.
func (c *candidate) read(path string) []byte {
	if !c.mayRead(path) {
		return nil
	}

	text, err := readFile(path)
	if errors.Is(err, fs.ErrPermission) && !c.isSandboxed() && c.Connection.Denied == "" {
		c.Connection.Denied = path
	}
	return text
}

func (c *candidate) certificates(path string) []*x509.Certificate {
	return certificatesIn(c.read(path))
}

// endpoint chooses the URL at which to connect to the member. It prefers addresses that the certificate
// covers, and among those loopback, which does not depend on the network.
func (m *machine) endpoint(c *candidate, r networkInfo, chain []*x509.Certificate) (_ host.URL, serverName string, ok bool) {
	s := c.InUse()
	listen := m.dialURLs(c, r, s.URLs("listen-client-urls"))
	if len(listen) == 0 { // The settings are unknown or differ from those of the process.
		listen = m.dialURLs(c, r, guessClientURLs(s, r, len(chain) > 0))
	}
	if len(listen) == 0 {
		return host.URL{}, "", false
	}

	covered := func(u host.URL) bool { return !u.TLS() || len(chain) > 0 && chain[0].VerifyHostname(u.Host) == nil }
	for _, u := range listen {
		if covered(u) {
			return u, "", true
		}
		if byName := (host.URL{Scheme: u.Scheme, Host: "localhost", Port: u.Port}); u.Host == "127.0.0.1" && covered(byName) {
			return byName, "", true
		}
	}

	// The certificate may be valid only for an advertised host name. A name chosen by an untrusted user
	// could point anywhere, so it is used only to verify the certificate at the local address.
	for _, u := range s.URLs("advertise-client-urls") {
		if _, isAddress := u.Socket(); u.TLS() && covered(u) && (!isAddress || c.OwnNetwork) {
			if c.isSandboxed() || c.Author != "" {
				return listen[0], u.Host, true
			}
			return u, "", true
		}
	}
	return listen[0], "", true
}

// guessClientURLs returns URLs for the process's listening sockets, except the ports for peers, metrics and
// --listen-client-http-urls.
func guessClientURLs(s host.Settings, r networkInfo, encrypted bool) (urls []host.URL) {
	taken := slices.Concat(s.URLs("listen-peer-urls"), s.URLs("listen-metrics-urls"), s.URLs("listen-client-http-urls"))
	for _, socket := range r.sockets {
		u := host.URL{Scheme: "http", Host: socket.Addr().String(), Port: strconv.Itoa(int(socket.Port()))}
		if encrypted {
			u.Scheme = "https"
		}
		if !slices.ContainsFunc(taken, func(other host.URL) bool { return other.Port == u.Port }) && u.Port != "2380" {
			urls = append(urls, u)
		}
	}
	return urls
}

// dialURLs converts listen URLs into URLs to connect to, with loopback addresses first. None of them points
// to another host.
func (m *machine) dialURLs(c *candidate, r networkInfo, listen []host.URL) (urls []host.URL) {
	var sockets []host.URL
	for _, u := range listen {
		if u.Unix() && !c.isSandboxed() && c.resolvePath(u.Host) != "" && m.mayAccessFor(c, c.resolvePath(u.Host), writeAccess) {
			sockets = append(sockets, host.URL{Scheme: u.Scheme, Host: c.resolvePath(u.Host)})
		}

		socket, ok := u.Socket()
		holds := slices.ContainsFunc(r.sockets, func(held netip.AddrPort) bool { return host.AddressesOverlap(held, socket) })
		if !ok || !holds && (c.Foreign || c.Process != nil && c.Process.FileChanged && len(r.sockets) > 0) {
			continue
		}

		candidates := r.addresses
		if !c.OwnNetwork {
			candidates = append([]netip.Addr{netip.MustParseAddr("127.0.0.1")}, m.Addresses...)
			if m.Has(socket.Addr()) && !socket.Addr().IsUnspecified() {
				candidates = []netip.Addr{socket.Addr()}
			}
		}
		for _, address := range candidates {
			if socket.Addr() == address || socket.Addr().IsUnspecified() && !address.IsLinkLocalUnicast() {
				urls = append(urls, host.URL{Scheme: u.Scheme, Host: address.String(), Port: u.Port})
			}
		}
	}

	isLoopback := func(u host.URL) bool {
		socket, _ := u.Socket()
		return socket.Addr().IsLoopback()
	}
	loopback := lists.Filter(urls, isLoopback)
	return slices.Concat(loopback, slices.DeleteFunc(urls, isLoopback), sockets)
}

// maxSiblingCerts limits how many certificate files are tried. kubespray keeps three certificates per host in a
// single directory.
const maxSiblingCerts = 200

// siblingCertFiles returns the paths of the certificate files that are in the same directory as file.
func siblingCertFiles(file string) (all []string) {
	entries, _ := os.ReadDir(filepath.Dir(file)) // An unreadable directory has no candidates.
	for _, entry := range entries {
		name := entry.Name()
		if file != "" && len(all) < maxSiblingCerts && !strings.Contains(name, "key") && (filepath.Ext(name) == ".crt" || filepath.Ext(name) == ".pem") {
			all = append(all, filepath.Join(filepath.Dir(file), name))
		}
	}
	return all
}

// clientPair returns the first key pair that the member would accept, trying client certificates before the
// member's own. If none would be accepted, it returns the first pair that loads, because the running process
// may still trust an older CA.
func (c *candidate) clientPair(certFile string, trusted []*x509.Certificate) (fallback keyPair, accepted bool) {
	s := c.InUse()
	var forClients, others []keyPair
	for _, cert := range siblingCertFiles(certFile) {
		stem := strings.TrimSuffix(cert, filepath.Ext(cert))
		p := keyPair{cert: cert, key: stem + ".key"}
		if !exists(p.key) {
			p.key = stem + "-key.pem"
		}

		if isNamedForClient(cert) {
			forClients = append(forClients, p)
		} else {
			others = append(others, p)
		}
	}
	own := []keyPair{{s.Value("cert-file"), s.Value("key-file"), true}, {s.Value("peer-cert-file"), s.Value("peer-key-file"), true}}

	for _, p := range slices.Concat(c.clientPairs, forClients, own, others) {
		if p.memberPaths {
			p.cert, p.key = c.resolvePath(p.cert), c.resolvePath(p.key)
		}
		loaded, err := tls.X509KeyPair(c.read(p.cert), c.read(p.key))
		if err != nil || mayBeAuthority(loaded.Leaf, p.cert) && p.cert != certFile { // A CA's key must not be used for routine connections.
			continue
		}

		if host.AcceptsClientCert(c.certificates(p.cert), trusted, s.Value("client-cert-allowed-hostname"), time.Now()) {
			return p, true
		}
		fallback = cmp.Or(fallback, p)
	}
	return fallback, false
}

func isNamedForClient(file string) bool {
	name := filepath.Base(file)
	return strings.Contains(name, "client") || strings.HasPrefix(name, "admin")
}

// mayBeAuthority is like isAuthority, but consults the file's name for a self-signed version 1 certificate, which
// cannot say whether it belongs to a CA or to a client.
func mayBeAuthority(c *x509.Certificate, file string) bool {
	words := strings.FieldsFunc(strings.ToLower(filepath.Base(file)), func(r rune) bool { return r < 'a' || r > 'z' })
	ofClient := !c.IsCA && isNamedForClient(file) && !slices.Contains(words, "ca")
	return isAuthority(c) && !ofClient
}

// pinnedFiles holds the files that were opened by pinFile, so that they stay open until the program exits.
var pinnedFiles struct {
	sync.Mutex
	files []*os.File
}

// pinFile returns a path at which the same file can safely be opened later. For a sandboxed member, it opens the
// file now and returns its /proc/self/fd path, because the original path may not be valid on the host, and
// because the member's user could later replace it with a symlink to one of root's keys.
func (c *candidate) pinFile(path string) string {
	if !c.isSandboxed() || path == "" {
		return path
	}

	f, _, err := open(path)
	if err != nil {
		return ""
	}
	pinnedFiles.Lock()
	defer pinnedFiles.Unlock()
	pinnedFiles.files = append(pinnedFiles.files, f)
	return host.OwnFDPrefix + strconv.Itoa(int(f.Fd()))
}
