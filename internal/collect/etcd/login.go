package etcd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/status"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// The minimum time between two logins at one endpoint, as each costs the member
// some 100 ms of CPU and the cluster a raft proposal. loginPause applies after a
// failed login, which is likely to fail again. renewPause applies after a
// successful one, so that a token which etcd has forgotten, for example after a
// restart or a password change, is soon replaced.
const (
	loginPause = 5 * time.Second
	renewPause = time.Second
)

// tokenPatience is how long a read may wait before its token is suspected. It leaves most of LocalTimeout for
// a login and a second attempt.
const tokenPatience = LocalTimeout / 4

var errPasswordFile = errors.New("cannot read the password file")

// login keeps the token of one endpoint. A member forgets one of etcd's simple
// tokens if it is not used there for five minutes, and logging in needs a quorum.
// So a failed renewal never drops the token: without a quorum, the old one still
// allows whatever can be read.
type login struct {
	conn   *Conn
	others *logins

	mu       sync.Mutex // guards the fields below
	token    string
	link     *link     // on which the token was issued
	learner  bool      // the member accepts no logins
	issued   time.Time // when the token was received
	tried    time.Time
	checked  time.Time // when CheckLogin was last due
	err      error
	inFlight chan struct{} // closed when the running login ends; nil if none is running
}

func (l *login) isLearner() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.learner
}

// setLearner records the member's role, which changes when it is promoted. l may be nil.
func (l *login) setLearner(learner bool) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.learner = learner
}

// current returns the token. It is empty if there is none, or if l is nil.
func (l *login) current() string {
	if l == nil {
		return ""
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.token
}

// ensure logs in unless there is already a token other than stale. Callers share
// one attempt, which may outlive them.
func (l *login) ensure(ctx context.Context, stale string) {
	if inFlight := l.begin(stale); inFlight != nil {
		background.Await(ctx, inFlight)
	}
}

// begin starts a login if one is needed and due. It returns the channel of the running login, or nil.
func (l *login) begin(stale string) <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.token != stale {
		return nil
	}

	pause := loginPause
	if l.err == nil {
		pause = renewPause
	}
	if l.inFlight == nil && time.Since(l.tried) >= pause {
		l.tried = time.Now()
		done := make(chan struct{})
		if started := l.conn.channel.background.Go(func() { l.try(done) }); started { // Otherwise, the connection is closed.
			l.inFlight = done
		}
	}
	return l.inFlight
}

func (l *login) try(done chan struct{}) {
	defer close(done)
	ctx, cancel := context.WithTimeout(l.conn.channel.ctx, LinearizableTimeout)
	defer cancel()
	token, err := l.authenticate(ctx)
	link := l.conn.channel.connected()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.inFlight, l.err = nil, err
	if err == nil {
		l.token, l.link, l.issued = token, link, time.Now()
	}
}

// renewAfterTimeout logs in after a call with that token has waited too long, if the token is from an
// earlier connection. A simple token contains a raft index, and etcd lets each call wait until
// it has applied that index. After a restore or a wipe, that may never happen.
func (l *login) renewAfterTimeout(ctx context.Context, token string) {
	link := l.conn.channel.connected()
	l.mu.Lock()
	earlier := link != nil && link != l.link
	l.mu.Unlock()

	if earlier {
		l.ensure(ctx, token)
	}
}

// authenticate returns a new token, which is empty if authentication is off.
func (l *login) authenticate(ctx context.Context) (string, error) {
	auth := &l.conn.opts.Cluster.Auth
	if token := auth.Token.Reveal(); token != "" {
		return token, nil
	}

	password := auth.Password.Reveal()
	if auth.PasswordFile != "" {
		var err error
		password, err = textfile.Secret(auth.PasswordFile)
		if err != nil {
			return "", fmt.Errorf("%w: %w", errPasswordFile, err)
		}
	}

	resp, err := l.conn.Auth.Authenticate(ctx, &pb.AuthenticateRequest{Name: auth.Username, Password: password})
	learner := err != nil && strings.Contains(err.Error(), "not supported for learner")
	l.mu.Lock()
	l.learner = learner
	stale := l.token
	l.mu.Unlock()

	if learner {
		return l.others.fromVoter(ctx, stale)
	}
	if errors.Is(err, rpctypes.ErrAuthNotEnabled) {
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("log in as %s: %w", auth.Username, err)
	}
	if resp.GetToken() == "" && resp.GetHeader().GetMemberId() == 0 {
		return "", fmt.Errorf("log in as %s: %w", auth.Username, ErrNoIdentity)
	}
	return resp.GetToken(), nil
}

// lastErr returns why the last login failed, or nil if it succeeded.
func (l *login) lastErr() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.err
}

// explain returns the error for a call that etcd has rejected, and for which there is no new token. A login is
// a write, so it is the first request to time out on a slow cluster. That must not look like a wrong password.
func (l *login) explain(rejection error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.err == nil && l.inFlight != nil:
		return unansweredLogin{rejection: rejection, why: "it is still running"}
	case l.err == nil, errors.Is(l.err, errPasswordFile), reasonOf(l.err) == cluster.ReasonAuth:
		return rejection
	}
	return unansweredLogin{rejection: rejection, why: l.err.Error()}
}

// unansweredLogin is the error of a call that needs a login, which etcd has neither accepted nor rejected.
type unansweredLogin struct {
	rejection error // of the call itself
	why       string
}

func (e unansweredLogin) Error() string {
	return "the login did not finish: " + e.why
}

func (e unansweredLogin) Unwrap() error { return e.rejection }

// GRPCStatus implements the interface of package status.
func (e unansweredLogin) GRPCStatus() *status.Status {
	return status.New(status.Code(e.rejection), e.Error())
}
