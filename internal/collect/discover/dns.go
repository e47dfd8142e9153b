package discover

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// The service names from etcd's documentation, for clients with and without TLS.
const (
	secureService = "etcd-client-ssl"
	plainService  = "etcd-client"
)

func srvRecordName(service, domain string) string { return "_" + service + "._tcp." + domain }

// serviceName returns an SRV service name with the cluster's configured suffix appended, if there is one.
func (s *Source) serviceName(general string) string {
	if s.cluster.DNSSRVName == "" {
		return general
	}
	return general + "-" + s.cluster.DNSSRVName
}

// resolveDNS looks up the cluster's endpoints in the SRV records for TLS. It falls back to the plain HTTP
// records only if there are no TLS records and TLS is not configured, so that neither a missing record nor
// one that an attacker adds leads to unencrypted connections.
func (s *Source) resolveDNS(ctx context.Context) ([]string, error) {
	secure, plain := s.serviceName(secureService), s.serviceName(plainService)
	endpoints, err := s.lookup(ctx, secure, "https")
	if err == nil && len(endpoints) == 0 && !s.cluster.TLS.Enabled {
		endpoints, err = s.lookup(ctx, plain, "http")
	}
	switch {
	case err != nil:
		return nil, err
	case len(endpoints) == 0 && s.cluster.TLS.Enabled:
		return nil, fmt.Errorf("no SRV records found for %s (this record name is required when TLS is configured)", srvRecordName(secure, s.cluster.DNSSRV))
	case len(endpoints) == 0:
		return nil, fmt.Errorf("no SRV records found for %s or %s", srvRecordName(secure, s.cluster.DNSSRV), srvRecordName(plain, s.cluster.DNSSRV))
	case len(endpoints) > maxEndpoints:
		return nil, fmt.Errorf("too many SRV records: found %d, but the maximum is %d", len(endpoints), maxEndpoints)
	}
	return endpoints, nil
}

// lookup returns the endpoints from the SRV records of a service, if there are any.
func (s *Source) lookup(ctx context.Context, service, scheme string) ([]string, error) {
	_, records, err := s.resolver.LookupSRV(ctx, service, "tcp", s.cluster.DNSSRV)
	if missing, ok := errors.AsType[*net.DNSError](err); ok && missing.IsNotFound {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("SRV records %s: %w", srvRecordName(service, s.cluster.DNSSRV), err)
	}

	var list []string
	for _, r := range records {
		host := strings.TrimSuffix(r.Target, ".")
		if host == "" {
			continue // a target of "." means that the service is not available
		}
		list = append(list, scheme+"://"+net.JoinHostPort(host, strconv.Itoa(int(r.Port))))
	}
	if len(list) == 0 {
		return nil, nil
	}

	endpoints, err := config.ParseEndpoints(list, false)
	if err != nil {
		return nil, fmt.Errorf("SRV records %s: %w", srvRecordName(service, s.cluster.DNSSRV), err)
	}
	slices.Sort(endpoints) // DNS returns records in random order, which must not look like a change
	return endpoints, nil
}
