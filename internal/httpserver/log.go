package httpserver

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"strings"
	"time"
)

// Recorder records the status, size and error of a response.
type Recorder struct {
	http.ResponseWriter
	Status int   // 0 until the response begins
	bytes  int64 // number of body bytes written
	err    error // the first write error: the client disconnected, or is too slow
}

// Unwrap returns the underlying writer for http.ResponseController.
func (r *Recorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }

// WriteHeader implements http.ResponseWriter.
func (r *Recorder) WriteHeader(status int) {
	if r.Status == 0 && status >= 200 {
		r.Status = status
	}
	r.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (r *Recorder) Write(b []byte) (int, error) {
	r.Status = cmp.Or(r.Status, http.StatusOK)
	n, err := r.ResponseWriter.Write(b)
	r.bytes += int64(n)
	r.err = cmp.Or(r.err, err)
	return n, err
}

// FlushError flushes the response on behalf of http.ResponseController. If no status has been sent yet,
// flushing sends 200.
func (r *Recorder) FlushError() error {
	r.Status = cmp.Or(r.Status, http.StatusOK)
	err := http.NewResponseController(r.ResponseWriter).Flush()
	r.err = cmp.Or(r.err, err)
	return err
}

// logRequest logs a completed request. It omits the URL and headers, which may contain secrets. A write error
// is logged as an attribute of the same entry.
func logRequest(log *slog.Logger, r *http.Request, w *Recorder, took time.Duration) {
	caller := CallerOf(r.Context())
	attrs := []slog.Attr{
		slog.String("method", r.Method), slog.String("route", routeOf(r)), slog.Int("status", w.Status),
		slog.Float64("duration_seconds", took.Seconds()), slog.Int64("bytes", w.bytes),
		slog.String("user", caller.Name), slog.String("auth", string(caller.Method)), slog.Bool("local", caller.Local),
	}
	if id := w.Header().Get("X-Request-ID"); id != "" { // safe to log: the handler has validated the ID
		attrs = append(attrs, slog.String("request_id", id))
	}
	if w.err != nil {
		attrs = append(attrs, slog.Any("err", w.err))
	}
	log.LogAttrs(r.Context(), slog.LevelDebug, "request", attrs...)
}

// routeOf returns the http.ServeMux pattern that matched r, without the method. It returns "" if no pattern matched.
func routeOf(r *http.Request) string {
	if _, path, ok := strings.Cut(r.Pattern, " "); ok {
		return path
	}
	return r.Pattern
}

// WithPrefix returns a handler that serves h only under prefix, such as "/etcd". If prefix is empty, it
// returns h. Routes are logged without the prefix.
func WithPrefix(prefix string, h http.Handler) http.Handler {
	if prefix == "" {
		return h
	}
	mux := http.NewServeMux()
	mux.HandleFunc(prefix+"/", func(w http.ResponseWriter, outer *http.Request) {
		http.StripPrefix(prefix, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			defer func() { outer.Pattern = r.Pattern }()
			h.ServeHTTP(w, r)
		})).ServeHTTP(w, outer)
	})
	return mux
}

// errorLog forwards errors of net/http to the log.
type errorLog struct{ log *slog.Logger }

// Write implements io.Writer for log.Logger, which calls it once per line.
func (e errorLog) Write(p []byte) (int, error) {
	text := strings.TrimSpace(string(p))
	level := slog.LevelWarn
	if strings.HasPrefix(text, "http: TLS handshake error") {
		level = slog.LevelDebug // any client could otherwise flood the log with these errors
	}
	e.log.Log(context.Background(), level, "http server error", "detail", text)
	return len(p), nil
}
