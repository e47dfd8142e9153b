package config

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// ParseEndpoints parses a list of endpoints. Each is a host:port, an http or https URL, or a Unix
// socket (see Socket). A bare :port refers to localhost. Endpoints without a scheme use https if
// secure is set, and http otherwise.
//
// The results are canonical (scheme://host:port, or unix:// with an absolute path) and have no
// duplicates. Credentials, paths and invalid ports are errors: secrets do not belong on a command
// line, and a typo should not look like a cluster that is down.
func ParseEndpoints(list []string, secure bool) ([]string, error) {
	var out []string
	var errs []error
	for _, entry := range list {
		if i := strings.LastIndex(entry, "@"); i >= 0 {
			// Mask everything before the last @, and do so before splitting the entry at commas, because a
			// password may contain a comma.
			errs = append(errs, fmt.Errorf("endpoint %s: endpoints must not contain a user name or password", Quote(mask+entry[i:])))
			continue
		}

		for e := range strings.SplitSeq(entry, ",") {
			e = strings.TrimSpace(e)
			if e == "" {
				continue
			}
			u, err := parseEndpoint(e, secure)
			if err != nil {
				errs = append(errs, err)
				continue
			}
			out = lists.AppendNew(out, u)
		}
	}

	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	if len(out) == 0 {
		return nil, errors.New("no endpoint given")
	}
	return out, nil
}

// Socket returns the socket path in a canonical unix or unixs URL. It returns "" for any other URL.
func Socket(canonical string) string {
	scheme, path, _ := strings.Cut(canonical, "://")
	if scheme != "unix" && scheme != "unixs" {
		return ""
	}
	return path
}

// parseSocket parses the forms that etcd's client accepts: unix:path, unix://path, and the
// same with unixs for TLS.
func parseSocket(e string) (string, error) {
	scheme, path, _ := strings.Cut(e, ":")
	path = strings.TrimPrefix(path, "//")
	if path == "" {
		return "", fmt.Errorf("endpoint %s: the socket path is missing", Quote(e))
	}
	path, err := filepath.Abs(path)
	if err != nil {
		return "", fmt.Errorf("endpoint %s: %w", Quote(e), err)
	}
	return scheme + "://" + path, nil
}

func parseEndpoint(e string, secure bool) (string, error) {
	if strings.HasPrefix(e, "unix:") || strings.HasPrefix(e, "unixs:") {
		return parseSocket(e)
	}

	raw := e
	if address, port := splitUnbracketedIPv6(e); address != "" {
		return "", fmt.Errorf("endpoint %s: an IPv6 address must be in brackets, such as [%s]:%s",
			Quote(raw), strings.ReplaceAll(address, "%", "%25"), port)
	}
	if !strings.Contains(e, "://") {
		scheme := "http"
		if secure {
			scheme = "https"
		}
		e = scheme + "://" + e
	}

	u, err := url.Parse(e)
	if err != nil {
		return "", fmt.Errorf("endpoint %s is not a URL", Quote(raw))
	}
	host, ok := canonicalHost(u.Hostname())
	if strings.HasPrefix(u.Host, ":") && u.Port() != "" {
		host = "localhost" // same behaviour as etcdctl
	}

	switch {
	case u.Scheme != "http" && u.Scheme != "https":
		return "", fmt.Errorf("endpoint %s: scheme %q is not supported: use http, https or unix", Quote(raw), u.Scheme)
	case host == "":
		return "", fmt.Errorf("endpoint %s: the host is missing", Quote(raw))
	case !ok:
		return "", fmt.Errorf("endpoint %s: %q is not a valid host name or IP address", Quote(raw), host)
	case u.Path != "" && u.Path != "/" || u.RawQuery != "" || u.Fragment != "":
		return "", fmt.Errorf("endpoint %s: only a host and a port are allowed", Quote(raw))
	}

	port, err := strconv.ParseUint(u.Port(), 10, 16)
	if err != nil || port == 0 {
		return "", fmt.Errorf("endpoint %s: port %q is not between 1 and 65535 (etcd's client port is usually 2379)", Quote(raw), u.Port())
	}

	host = strings.ReplaceAll(host, "%", "%25") // escape the % before an IPv6 zone
	return u.Scheme + "://" + net.JoinHostPort(host, strconv.FormatUint(port, 10)), nil
}

// splitUnbracketedIPv6 splits an endpoint whose IPv6 address lacks brackets into address and port. It returns
// empty strings for any other endpoint. The last group is ambiguous: it is treated as the port if it is a
// well-known etcd port or if the address would otherwise have too many groups.
func splitUnbracketedIPv6(e string) (address, port string) {
	if _, rest, ok := strings.Cut(e, "://"); ok {
		e = rest
	}
	e, _, _ = strings.Cut(e, "/")
	if strings.Count(e, ":") < 2 {
		return "", ""
	}
	i := strings.LastIndexByte(e, ':')
	whole, err := netip.ParseAddr(e)
	if _, bad := netip.ParseAddr(e[:i]); bad == nil && (err != nil || slices.Contains([]string{"2379", "2381", "4001"}, e[i+1:])) {
		return e[:i], e[i+1:]
	}
	if err != nil {
		return "", ""
	}
	return whole.String(), "2379"
}

// canonicalHost returns a host name in lower case, or an IP address in Go's notation. Host
// names consist of letters, digits, hyphens, dots and underscores. Other characters that a
// URL allows are treated as typos.
func canonicalHost(host string) (canonical string, ok bool) {
	if addr, err := netip.ParseAddr(host); err == nil {
		return addr.String(), true
	}
	host = strings.ToLower(host)
	return host, !strings.ContainsFunc(host, func(r rune) bool {
		return !unicode.In(r, unicode.Letter, unicode.Mark, unicode.Digit) && !strings.ContainsRune("-._", r)
	})
}

// addressKey returns a map key that is equal for canonical URLs with the same host and port, even if they
// are spelled differently. It treats localhost, 127.0.0.1 and ::1 as the same host, and ignores a trailing
// dot.
func addressKey(canonical string) string {
	_, address, _ := strings.Cut(canonical, "://")
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return address
	}
	host = strings.TrimSuffix(host, ".")
	if isLocalHost(host) {
		host = "localhost"
	}
	return net.JoinHostPort(host, port)
}
