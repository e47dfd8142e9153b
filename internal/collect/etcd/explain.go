package etcd

import (
	"strings"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// meanings explains the errors of etcd whose texts do not say what is wrong, or what to do.
var meanings = []struct{ text, meaning string }{
	{"user name is empty", "etcd requires a login: provide a user name and password"},
	{"too many requests", "the member is overloaded, and applies changes more slowly than they arrive; try again later"},
	{"database space exceeded", "the database has reached its quota; `ctl repair nospace` frees space"},
	{"request is too large", "the limit is set by --max-request-bytes on the members"},
	{"request timed out", "the members did not agree in time; they are overloaded, or have lost their quorum"},
	{"no leader", "the members cannot elect one without a quorum"},
}

// Plain returns what an error text of etcd means for the user. method is the call that failed,
// such as /etcdserverpb.KV/Put. The result contains etcd's own words, without its prefixes.
func Plain(method, text string) string {
	text = strings.TrimPrefix(strings.TrimPrefix(text, "etcdserver: "), "mvcc: ")
	if text == "permission denied" {
		return text + ": " + permission(method)
	}
	for _, m := range meanings {
		if strings.Contains(text, m.text) {
			return text + ": " + m.meaning
		}
	}
	return text
}

// permission returns what a user lacks whose call was denied. Only calls that read or write
// keys depend on the permissions of a role, and compactions are not among them.
func permission(method string) string {
	_, call, _ := strings.Cut(method, "etcdserverpb.")
	service, name, _ := strings.Cut(call, "/")
	if (service == "KV" || service == "Lease" || service == "Watch") && name != "Compact" {
		return "the user has no role that allows this request on these keys"
	}
	return "this user needs the root role"
}

// serverError is an error that etcd returned, in plain words. errors.Is finds the errors of
// package rpctypes in it.
type serverError struct {
	status *status.Status // as received
	method string
}

// explainError returns the error of a call with its meaning, if etcd returned it.
func explainError(method string, err error) error {
	s, ok := err.(interface{ GRPCStatus() *status.Status })
	if _, own := err.(connectError); !ok || own || s.GRPCStatus().Code() == codes.OK { //nolint:errorlint // not wrapped here
		return err
	}
	return serverError{s.GRPCStatus(), method}
}

func (e serverError) Error() string { return Plain(e.method, e.status.Message()) }

// GRPCStatus implements the interface of package status.
func (e serverError) GRPCStatus() *status.Status { return e.status }

// Is implements the interface of package errors.
func (e serverError) Is(target error) bool { return rpctypes.Error(e.status.Err()) == target }
