package host

import (
	"errors"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpproxy"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// ListenFlags are the flags that set etcd's listen addresses, in the order in which etcd opens the listeners.
var ListenFlags = []string{"listen-peer-urls", "listen-client-urls", "listen-client-http-urls", "listen-metrics-urls"}

// URL is a parsed URL from etcd's settings.
type URL struct {
	Scheme, Host, Port string // Host is a path for a Unix socket
}

// ParseURL parses a URL by the rules of NewURLs in etcd's client/pkg/types/urls.go. Its error text is worded
// to follow the URL in a sentence.
func ParseURL(text string) (URL, error) {
	u, err := url.Parse(strings.TrimSpace(text))
	switch {
	case err != nil:
		return URL{}, errors.New("is not a URL of the form https://HOST:PORT")
	case u.Scheme == "unix", u.Scheme == "unixs":
		return URL{Scheme: u.Scheme, Host: u.Host + u.Path}, nil
	case u.Scheme != "http" && u.Scheme != "https":
		return URL{}, errors.New("does not begin with http:// or https://")
	case u.Path != "":
		return URL{}, errors.New("has a path or a trailing slash")
	}

	name, port, err := net.SplitHostPort(u.Host)
	if err != nil {
		return URL{}, errors.New("lacks its port, or lacks the brackets around an IPv6 address")
	}
	return URL{Scheme: u.Scheme, Host: name, Port: port}, nil
}

func (u URL) String() string {
	if u.Unix() {
		return u.Scheme + "://" + u.Host
	}
	return u.Scheme + "://" + net.JoinHostPort(u.Host, u.Port)
}

// Unix reports whether the URL names a Unix socket.
func (u URL) Unix() bool { return strings.HasPrefix(u.Scheme, "unix") }

// TLS reports whether connections are encrypted.
func (u URL) TLS() bool { return strings.HasSuffix(u.Scheme, "s") }

// Socket returns the address at which etcd listens for the URL; ok is false for a host name or a Unix socket.
func (u URL) Socket() (_ netip.AddrPort, ok bool) {
	name := u.Host
	if name == "localhost" {
		name = "127.0.0.1"
	}

	address, err := netip.ParseAddr(name)
	port, portErr := strconv.ParseUint(u.Port, 10, 16)
	return netip.AddrPortFrom(address.Unmap(), uint16(port)), err == nil && portErr == nil
}

// URLs returns the valid URLs of a setting.
func (s Settings) URLs(name string) (all []URL) {
	for text := range strings.SplitSeq(s.Value(name), ",") {
		if u, err := ParseURL(text); err == nil && !slices.Contains(all, u) {
			all = append(all, u)
		}
	}
	return all
}

// ServesTLS reports whether any URL in the named settings uses TLS.
func (s Settings) ServesTLS(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return slices.ContainsFunc(s.URLs(name), URL.TLS) })
}

// MayReplaceDefaultURL reports whether etcd advertises the address of the host's default route, if there is one,
// in place of the value of a flag. See UpdateDefaultClusterFromName in etcd's server/embed/config.go.
func MayReplaceDefaultURL(s Settings, advertiseFlag string) bool {
	_, side, _ := strings.Cut(advertiseFlag, "advertise-")
	listen := s.URLs("listen-" + side)
	return s.Get(advertiseFlag).Value.Is(defaults[advertiseFlag]) && len(listen) > 0 && listen[0].Host == "0.0.0.0"
}

// InitialCluster returns the unparsed peer URLs in --initial-cluster, keyed by member name.
func (s Settings) InitialCluster() map[string][]string {
	members := map[string][]string{}
	for entry := range strings.SplitSeq(s.Value("initial-cluster"), ",") {
		if name, address, _ := strings.Cut(entry, "="); entry != "" {
			members[name] = append(members[name], address)
		}
	}
	return members
}

// URLStrings returns the URLs as sorted strings.
func URLStrings(urls []URL) []string {
	texts := lists.Map(urls, URL.String)
	slices.Sort(texts)
	return texts
}

// ProxyFor reports whether etcd would send requests to the peer through a proxy. It returns the name and
// origin of the responsible variable, but not its value.
func (s Settings) ProxyFor(peer URL) (_ Word, proxied bool) {
	variable := func(name string) (found Word) { // Go gives precedence to the upper-case name.
		for _, spelling := range []string{strings.ToLower(name), name} {
			for _, v := range s.Proxies {
				if strings.HasPrefix(v.Text, spelling+"=") && v.Text != spelling+"=" {
					found = v
				}
			}
		}
		return found
	}

	proxy, except := variable(strings.ToUpper(peer.Scheme)+"_PROXY"), variable("NO_PROXY")
	name, address, _ := strings.Cut(proxy.Text, "=")
	_, exceptions, _ := strings.Cut(except.Text, "=")
	if proxy.Value(address).Unknown() || except.Value(exceptions).Unknown() {
		return Word{}, false
	}

	choose := (&httpproxy.Config{HTTPProxy: address, HTTPSProxy: address, NoProxy: exceptions}).ProxyFunc()
	chosen, err := choose(&url.URL{Scheme: peer.Scheme, Host: net.JoinHostPort(peer.Host, peer.Port)})
	return Word{Text: name, Origin: proxy.Origin}, err == nil && chosen != nil
}
