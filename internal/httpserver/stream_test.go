package httpserver

import (
	"bufio"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"path/filepath"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// A stream may last longer than the write timeout, even without writes, and ends when the
// shutdown begins, long before the grace period is over.
func TestStreamOutlastsWriteTimeoutUntilShutdown(t *testing.T) {
	for _, version := range []int{1, 2} {
		t.Run(fmt.Sprintf("HTTP/%d", version), func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				dir := t.TempDir()
				ca := newAuthority(t, dir)
				ca.leaf("server")
				file := filepath.Join(dir, "web.yml")
				write(t, file, "tls_server_config:\n  cert_file: server.pem\n  key_file: server-key.pem\n")

				s := serve(t, Options{ConfigFile: file}, func(w http.ResponseWriter, r *http.Request) {
					_ = Stream(w, r, func(ctx context.Context, w io.Writer) error {
						tick := time.NewTicker(2 * defaultWriteTimeout)
						defer tick.Stop()
						for i := 0; ; i++ {
							select {
							case <-ctx.Done():
								_, err := fmt.Fprintln(w, "bye")
								return err
							case <-tick.C:
								if _, err := fmt.Fprintln(w, i); err != nil {
									return err
								}
							}
						}
					})
				})
				resp, err := overTLS(t, ca.client(""), version == 2).Get("https://" + s.Addrs()[0].String())
				if err != nil {
					t.Fatal(err)
				}
				defer resp.Body.Close()
				if resp.ProtoMajor != version {
					t.Fatalf("%s", resp.Proto)
				}
				body := bufio.NewReader(resp.Body)
				for i := range 4 {
					if line, err := body.ReadString('\n'); err != nil || line != fmt.Sprintln(i) {
						t.Fatalf("line %d is %q, %v", i, line, err)
					}
				}
				began := time.Now()
				if err := s.stop(); err != nil {
					t.Errorf("Run returned %v", err)
				}
				if took := time.Since(began); took > 2*time.Second { // net/http polls at random, and gives HTTP/2 a second.
					t.Errorf("the stream delayed the shutdown by %v", took)
				}
				if rest, err := io.ReadAll(body); err != nil || len(rest) < 4 || string(rest[len(rest)-4:]) != "bye\n" {
					t.Errorf("the end is %q, %v", rest, err)
				}
			})
		})
	}
}

// A stream ends when its client disconnects. If the client stays but does not read, a write
// times out.
func TestStreamEndsIfClientDisconnectsOrStalls(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		for _, leaves := range []bool{true, false} {
			ended := make(chan error, 1)
			s := serve(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
				ended <- Stream(w, r, func(ctx context.Context, w io.Writer) error {
					if leaves {
						<-ctx.Done()
						return ctx.Err()
					}
					for chunk := make([]byte, 1<<20); ; {
						if _, err := w.Write(chunk); err != nil {
							return err
						}
					}
				})
			})
			ctx, leave := context.WithCancel(t.Context())
			request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.url, nil)
			if err != nil {
				t.Fatal(err)
			}
			resp, err := fresh(t).Do(request)
			if err != nil {
				t.Fatal(err)
			}

			began, want := time.Now(), defaultWriteTimeout
			if leaves {
				leave() // After Close, net/http would drain the body before it disconnects.
				want = 0
			}
			err = <-ended
			took := time.Since(began).Round(10 * simulated.RoundTrip)
			if leaves != errors.Is(err, context.Canceled) || err == nil || took != want {
				t.Errorf("leaves %v: the stream ended after %v with %v", leaves, took, err)
			}
			leave()
			resp.Body.Close()
		}
	})
}

// A stream ends when its credentials are revoked, and does not count for the rate limit.
func TestStreamEndsWhenCredentialsAreRevoked(t *testing.T) {
	dir := t.TempDir()
	web, tokens := filepath.Join(dir, "web.yml"), filepath.Join(dir, "tokens")
	write(t, web, users(t, "ann", "secret"))
	write(t, tokens, fmt.Sprintf("ci %x\n", sha256.Sum256([]byte("opensesame"))))
	limited := filepath.Join(dir, "limited.yml")
	write(t, limited, users(t, "ann", "secret")+"rate_limit:\n  interval: 1h\n  burst: 1\n")
	c := config.Identity{TokensFile: tokens, OIDC: config.OIDC{IssuerURL: "http://127.0.0.1:1", ClientID: "x", Login: true}}
	c.ExternalURL = &url.URL{Scheme: "https"}
	auth := NewAuthenticator(c, "", slog.New(slog.DiscardHandler))
	session := auth.login.newSession(Caller{Name: "eve", Method: ByOIDC, Known: true}, time.Hour)
	for name, tt := range map[string]struct {
		o      Options
		with   func(*http.Request)
		revoke func()
	}{
		"password": {Options{ConfigFile: web}, func(r *http.Request) { r.SetBasicAuth("ann", "secret") }, func() { write(t, web, users(t, "ann", "changed")) }},
		"token":    {Options{Authenticator: auth}, func(r *http.Request) { r.Header.Set("Authorization", "Bearer opensesame") }, func() { write(t, tokens, "") }},
		"login": {
			Options{Authenticator: auth},
			func(r *http.Request) {
				r.AddCookie(&http.Cookie{Name: auth.login.cookieName("session"), Value: session})
			},
			func() { auth.login.sessions.Delete(sha256.Sum256([]byte(session))) },
		},
		"nothing is revoked": {Options{ConfigFile: limited}, func(r *http.Request) { r.SetBasicAuth("ann", "secret") }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				valid := make(chan bool, 2)
				s := serve(t, tt.o, func(w http.ResponseWriter, r *http.Request) {
					info := r.Context().Value(requestInfoKey{}).(requestInfo)
					valid <- info.stillValid(r)
					if tt.revoke == nil {
						valid <- !info.stillValid(r)
						return
					}
					tt.revoke()
					valid <- info.stillValid(r)
					r = r.WithContext(StreamWhile(r.Context(), func() bool { return true }))
					_ = Stream(w, r, func(ctx context.Context, _ io.Writer) error { <-ctx.Done(); return nil })
				})
				req, err := http.NewRequest(http.MethodGet, s.url, http.NoBody)
				if err != nil {
					t.Fatal(err)
				}
				tt.with(req)
				resp, err := fresh(t).Do(req)
				if err != nil {
					t.Fatal(err)
				}
				defer resp.Body.Close()
				if before, after := <-valid, <-valid; !before || after {
					t.Errorf("valid: %v, and after the credentials were revoked %v", before, after)
				}

				began := time.Now()
				if _, err := io.ReadAll(resp.Body); err != nil {
					t.Errorf("the stream continues: %v", err)
				}
				if took := time.Since(began); tt.revoke != nil && took != recheckInterval {
					t.Errorf("the stream ended after %v, want %v", took, recheckInterval)
				}
			})
		})
	}
}
