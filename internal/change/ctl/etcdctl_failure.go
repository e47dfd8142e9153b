package ctl

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/alecthomas/kingpin/v2"
	"golang.org/x/net/http/httpproxy"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const (
	// etcdctlEndpoint and etcdctlDialTimeout are etcdctl's default endpoint and dial timeout.
	etcdctlEndpoint    = "127.0.0.1:2379"
	etcdctlDialTimeout = 2 * time.Second

	// endpointCheckDelay is how long etcdctl may run before its endpoints are checked. Most commands finish sooner,
	// so the check does not cost them an extra connection.
	endpointCheckDelay = time.Second
)

// failureExplainer prints the real reason why etcdctl cannot connect or log in. etcdctl itself reports every
// failed connection as "context deadline exceeded", and its watch and lock commands wait silently.
//
// The explainer runs inside the etcdctl process, so etcdctl's exit codes and retries are unaffected. It is
// installed as the writer for etcdctl's log, where a failed request shows up first.
type failureExplainer struct {
	stderr    io.Writer
	check     func() connectionCheck // connects on the first call and caches the result
	explained sync.Once
}

// connectionCheck is the result of a test connection to each of etcdctl's endpoints.
type connectionCheck struct {
	failures  []string
	allFailed bool
	// proxied lists the endpoints that etcdctl reaches through a proxy. They are not checked, because a
	// direct connection would not test the route through the proxy.
	proxied []string
}

// timeoutReasons returns the explanations for a request that timed out with the given gRPC error message.
func (c connectionCheck) timeoutReasons(message string) []string {
	neverConnected := strings.Contains(message, "connection")
	if len(c.proxied) == 0 || !neverConnected {
		return c.failures
	}

	throughProxy := fmt.Sprintf("cannot connect to %s through the proxy in HTTPS_PROXY (to connect directly, add the host to NO_PROXY): %s",
		strings.Join(c.proxied, ", "), message)
	return append([]string{throughProxy}, c.failures...)
}

// clientLog leads to the explainer of the current command, because the log can be redirected only once.
var (
	clientLog         struct{ io.Writer }
	redirectClientLog = sync.OnceValue(func() error { return etcd.RedirectClientLog(&clientLog) })
)

// explainFailures installs a failureExplainer if the etcdctl command in args needs a connection to etcd. After stop,
// the explainer explains nothing more.
func explainFailures(args []string, serverName string, stderr io.Writer) (stop func()) {
	if !needsEtcd(args) {
		return func() {}
	}
	e := &failureExplainer{stderr: stderr, check: sync.OnceValue(func() connectionCheck { return checkEndpoints(args, serverName) })}

	clientLog.Writer = e
	if err := redirectClientLog(); err != nil {
		fmt.Fprintf(stderr, "%sfailed connections will not be explained: %s\n", cli.WarningPrefix, err)
		return func() {}
	}

	timer := time.AfterFunc(endpointCheckDelay, func() {
		if check := e.check(); check.allFailed {
			e.explain(check.failures...)
		}
	})
	return func() {
		timer.Stop()
		e.explained.Do(func() {}) // The check may already be running.
	}
}

// Write copies a log line to stderr. If the line reports a failed login or a timeout, Write prints the
// explanation first.
func (e *failureExplainer) Write(line []byte) (int, error) {
	var entry struct {
		Error string `json:"error"`
	}
	_ = json.Unmarshal(line, &entry) // A line that is not JSON is copied without an explanation.

	code, message, _ := strings.Cut(strings.TrimPrefix(entry.Error, "rpc error: code = "), " desc = ")
	switch {
	case isAuthError(message):
		e.explain(cluster.ReasonAuth.Short() + ": " + etcd.Plain("", message))
	case code == "DeadlineExceeded":
		e.explain(e.check().timeoutReasons(message)...)
	}
	return e.stderr.Write(line)
}

// isAuthError reports whether an etcd error message means that the credentials are missing or wrong. An
// expired token does not count, because etcdctl then logs in again.
func isAuthError(message string) bool {
	return strings.Contains(message, "authentication failed") || strings.Contains(message, "user name is empty")
}

// explain prints the reasons, unless an explanation has already been printed.
func (e *failureExplainer) explain(reasons ...string) {
	if len(reasons) > 0 {
		e.explained.Do(func() { cli.Fail(e.stderr, errors.New(strings.Join(reasons, "\n"))) })
	}
}

// checkEndpoints makes a test connection to each endpoint of an etcdctl command line, without sending a
// password. It reports no failure for invalid settings, because etcdctl reports them itself.
func checkEndpoints(args []string, serverName string) connectionCheck {
	t, err := parseConnectionFlags(args)
	if err != nil {
		return connectionCheck{}
	}
	t.serverName = serverName

	timeout := cmp.Or(t.dialTimeout, etcdctlDialTimeout)
	timeout = min(timeout, cmp.Or(t.commandTimeout, timeout))
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	c, err := t.withFlags(ctx, config.Cluster{DialTimeout: timeout})
	if err == nil {
		c, err = cli.WithEndpoints(ctx, c)
	}
	if err != nil {
		return connectionCheck{}
	}
	dialer, err := etcd.NewDialer(etcd.Options{Cluster: c})
	if err != nil {
		return connectionCheck{}
	}
	defer dialer.Close()

	var check connectionCheck
	failures := make([]string, len(c.Endpoints))
	var checking sync.WaitGroup
	for i, endpoint := range c.Endpoints {
		if usesProxy(endpoint) {
			check.proxied = append(check.proxied, endpoint)
			continue
		}
		checking.Go(func() { failures[i] = connectionFailure(ctx, dialer, endpoint) })
	}
	checking.Wait()

	check.failures = slices.DeleteFunc(failures, func(text string) bool { return text == "" })
	check.allFailed = len(check.failures) == len(c.Endpoints)
	return check
}

// connectionFailure returns why an endpoint does not respond, or "" if it does.
func connectionFailure(ctx context.Context, dialer *etcd.Dialer, endpoint string) string {
	conn, err := dialer.Dial(etcd.Address{URL: endpoint})
	if err != nil {
		return err.Error()
	}
	defer conn.Close()

	_, failure := conn.StatusUntil(ctx)
	if failure == nil {
		return ""
	}

	// This request is unauthenticated, so a member that rejects it may still accept etcdctl's requests.
	if answered := conn.Connected() && failure.Reason != cluster.ReasonTimeout; answered {
		return ""
	}
	return cluster.DescribeFailure(endpoint, *failure)
}

// parseConnectionFlags returns a target with the connection settings from etcdctl's flags and environment variables,
// but without the user and token.
func parseConnectionFlags(args []string) (*target, error) {
	values := flagValues(args)

	t := new(target)
	for name, flag := range t.addFlags(kingpin.New(etcdctlName, "").Command("connect", "")) {
		if variable := os.Getenv(variableForFlag(name)); variable != "" && values[name] == nil {
			values[name] = []string{variable}
		}

		for _, value := range values[name] {
			if flag.IsBoolFlag() {
				value = cmp.Or(value, "true")
			}
			if err := flag.Set(value); err != nil {
				return nil, fmt.Errorf("--%s: %w", name, err)
			}
		}
	}

	t.user, t.token = "", ""
	if len(t.endpoints) == 0 {
		t.endpoints = []string{etcdctlEndpoint}
	}
	return t, nil
}

// usesProxy reports whether etcdctl reaches an endpoint through a proxy. gRPC looks up every endpoint
// as if it used https.
func usesProxy(endpoint string) bool {
	u, err := url.Parse(endpoint)
	if err != nil || config.Socket(endpoint) != "" {
		return false
	}
	proxy, err := httpproxy.FromEnvironment().ProxyFunc()(&url.URL{Scheme: "https", Host: u.Host})
	return err == nil && proxy != nil
}
