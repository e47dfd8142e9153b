package fake

import (
	"context"
	"crypto/rand"
	"slices"
	"sync"

	"google.golang.org/grpc/metadata"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// Logins imitates etcd's simple tokens for a single user. With the zero value, authentication is off.
type Logins struct {
	mu       sync.Mutex // guards the fields below
	password string
	denied   bool
	tokens   map[string][]uint64 // the valid tokens, each with the members that have forgotten it
}

// SetPassword changes the password and revokes all tokens. An empty password turns authentication off.
func (l *Logins) SetPassword(password string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.password, l.tokens = password, map[string][]uint64{}
}

// Permit grants or revokes the permission to read, write and hash keys.
func (l *Logins) Permit(permitted bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.denied = !permitted
}

// Forget makes a member reject all tokens issued so far, as it may after a restart.
func (l *Logins) Forget(member uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for token, members := range l.tokens {
		l.tokens[token] = append(members, member)
	}
}

func (l *Logins) issue(password string) (string, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.password == "" {
		return "", rpctypes.ErrGRPCAuthNotEnabled
	}
	if password != l.password {
		return "", rpctypes.ErrGRPCAuthFailed
	}

	token := rand.Text()
	l.tokens[token] = nil
	return token, nil
}

func (l *Logins) checkToken(ctx context.Context, member uint64, request any) error {
	if _, isLogin := request.(*pb.AuthenticateRequest); isLogin || l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.password == "" {
		return nil
	}

	sent := metadata.ValueFromIncomingContext(ctx, "token")
	if len(sent) == 0 {
		return rpctypes.ErrGRPCUserEmpty
	}
	if forgottenBy, issued := l.tokens[sent[0]]; !issued || slices.Contains(forgottenBy, member) {
		return rpctypes.ErrGRPCInvalidAuthToken
	}
	return nil
}

func (l *Logins) checkPermission(request any) error {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()

	switch request.(type) {
	case *pb.RangeRequest, *pb.PutRequest, *pb.HashKVRequest:
		if l.denied && l.password != "" {
			return rpctypes.ErrGRPCPermissionDenied
		}
	}
	return nil
}
