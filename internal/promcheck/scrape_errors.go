package promcheck

import (
	"regexp"
	"strings"
)

// scrapeFailure is a reason why a scrape fails.
type scrapeFailure struct {
	reason string
	// pattern matches the scrape error from Prometheus or VictoriaMetrics. If url is set, it must also match
	// the target's URL.
	pattern, url string
	text, advice string
}

// statusPattern returns a pattern that matches scrape errors with one of the given HTTP status codes.
func statusPattern(codes string) string { return `status( code[^0-9]*| )(` + codes + `)\b` }

// parameterisedPath matches the exporter's URLs whose parameters select a cluster or a member.
const parameterisedPath = `/(probe|proxy)(\?|$)`

// scrapeFailures lists the known scrape errors. The first matching entry applies.
// TestRealScrapeErrorsAreClassified triggers these errors in a real Prometheus.
var scrapeFailures = []scrapeFailure{
	// These two come first, because they quote a label or the resolver's own error, which may match other entries.
	{
		reason: "limit", pattern: "limit exceeded|exceeds.*(_limit|maxScrapeSize)",
		text:   "they exceed one of the job's limits, so all their samples are discarded",
		advice: "Raise the limit mentioned in the error, such as `sample_limit`.",
	},
	{reason: "dns", pattern: "no such host|lookup ", text: "their name cannot be resolved", advice: "Check the host name and DNS."},
	{
		reason: "needs_https", pattern: statusPattern("400"), url: "^http:.*" + parameterisedPath,
		text:   "they expect HTTPS, or a parameter in their URL is missing or invalid (HTTP 400)",
		advice: "Fetch their URL from the Prometheus host: the response says whether to correct `scheme` or `params` in the job.",
	},
	{
		reason: "not_found", pattern: statusPattern("404"), url: parameterisedPath,
		text:   "the exporter does not know that cluster or member, or does not serve that path (HTTP 404)",
		advice: "Fetch their URL from the Prometheus host to see the reason, then correct or remove the targets.",
	},
	{
		reason: "needs_http", pattern: "HTTP response to HTTPS client|does not look like a TLS handshake",
		text: "they serve plain HTTP, but are scraped with HTTPS", advice: "Set `scheme: http` in the job.",
	},
	{
		reason: "tls_unknown_ca", pattern: "signed by unknown authority",
		text:   "their certificate is signed by a CA that Prometheus does not trust",
		advice: "Set `tls_config.ca_file` in the job. In Kubernetes, etcd has a separate CA.",
	},
	{
		reason: "tls_name_mismatch", pattern: "certificate is (valid for|not valid for any)|any IP SANs|legacy Common Name",
		text:   "their certificate is not valid for the address that is scraped",
		advice: "Set `tls_config.server_name` in the job to a name in the certificate.",
	},
	{
		reason: "tls_expired", pattern: "has expired or is not yet valid",
		text: "their certificate has expired, or is not yet valid", advice: "Renew it, or correct the clock.",
	},
	{
		reason: "tls_client_cert_rejected", pattern: "remote error: tls: .*certificate",
		text:   "they require a client certificate, and Prometheus did not present an acceptable one",
		advice: "Set `tls_config.cert_file` and `key_file` in the job to a valid certificate from the target's CA.",
	},
	{
		reason: "needs_https", pattern: statusPattern("400") + "|malformed HTTP|EOF$|connection reset|server closed", url: "^http:",
		text:   "they reject plain HTTP, and probably expect HTTPS",
		advice: "Set `scheme: https` and `tls_config` in the job, or scrape the port of etcd's --listen-metrics-urls.",
	},
	{
		reason: "needs_http", pattern: ": EOF$|server closed", url: "^https:",
		text:   "they close the connection, which is what etcd does when a plain HTTP port is scraped with HTTPS",
		advice: "Set `scheme: http` in the job, unless the target's log shows a different cause.",
	},
	{
		reason: "tls", pattern: "EOF$|connection reset|broken pipe|tls: ", url: "^https:",
		text:   "they close the TLS connection, which is what etcd does when it serves plain HTTP or requires a client certificate",
		advice: "Compare `scheme` and `tls_config` in the job with the target's settings. The target's log shows the reason.",
	},
	{
		reason: "grpc_only", pattern: statusPattern("415"),
		text:   "their port serves only gRPC (HTTP 415), as etcd's client port does on k3s and RKE2",
		advice: "Scrape port 2381 with plain HTTP. On k3s and RKE2, set `etcd-expose-metrics: true` first.",
	},
	{
		reason: "auth", pattern: statusPattern("401"),
		text: "they require authentication (HTTP 401)", advice: "Set or correct `authorization` or `basic_auth` in the job.",
	},
	{
		reason: "denied", pattern: statusPattern("403"),
		text: "the job's user is not allowed to read metrics (HTTP 403)", advice: "Grant the user that permission, or use different credentials.",
	},
	{
		reason: "not_found", pattern: statusPattern("404"),
		text:   "they have no metrics at that path (HTTP 404)",
		advice: "Correct `metrics_path` or the port in the job. etcd's peer port has no metrics.",
	},
	{
		reason: "refused", pattern: "connection refused", url: `:2381(/|$)`,
		text: "nothing is listening on port 2381 at that address; kubeadm, k3s and RKE2 open this port only on 127.0.0.1",
		advice: "If etcd is running, add the node's address to its --listen-metrics-urls (or ETCD_LISTEN_METRICS_URLS); " +
			"on k3s and RKE2, set `etcd-expose-metrics: true`.",
	},
	{
		reason: "refused", pattern: "connection refused",
		text: "nothing is listening at their address", advice: "Start the program, or correct the address in the job.",
	},
	{
		reason: "unreachable", pattern: "no route to host|network is unreachable",
		text: "their host cannot be reached", advice: "Check the host, routes and firewalls.",
	},
	{
		reason: "timeout", pattern: "deadline exceeded|[Tt]imeout|timed out",
		text:   "their scrapes are timing out",
		advice: "Check firewalls and network policies. If the target is only slow, raise `scrape_timeout`.",
	},
}

// classifyScrapeError returns the first entry in scrapeFailures that matches the target's last error, or a
// generic failure if none does.
func classifyScrapeError(t target) scrapeFailure {
	// Remove URLs, so that words in them cannot match an error pattern.
	message := strings.TrimSpace(anyURL.ReplaceAllString(t.LastError, ""))
	for _, c := range scrapeFailures {
		if regexp.MustCompile(c.pattern).MatchString(message) && regexp.MustCompile(c.url).MatchString(t.ScrapeURL) {
			return c
		}
	}
	return scrapeFailure{reason: "other", text: "their scrapes are failing", advice: "Try to fetch their URL from the Prometheus host."}
}
