package operator

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// serve starts the HTTP server for the health endpoints and the metrics. The server runs until ctx is cancelled.
func (o *operator) serve(ctx context.Context) error {
	if o.Listen == "" {
		return nil
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", o.Listen)
	if err != nil {
		return fmt.Errorf("--web.listen-address: %w", err)
	}

	server := &http.Server{Handler: o.handler(), ReadTimeout: 10 * time.Second, WriteTimeout: 30 * time.Second, IdleTimeout: 5 * time.Minute}
	context.AfterFunc(ctx, func() { _ = server.Close() })
	o.running.Go(func() {
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			o.Logger.Error("health and metrics server failed", "err", err)
		}
	})
	return nil
}

func (o *operator) handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(o.metrics.registry, promhttp.HandlerOpts{MaxRequestsInFlight: 8}))
	mux.HandleFunc("GET /-/healthy", func(w http.ResponseWriter, _ *http.Request) {
		o.loadedCount() // Takes o.mu, so the probe hangs if the operator is deadlocked.
		_, _ = fmt.Fprintln(w, "The operator is running.")
	})
	mux.HandleFunc("GET /-/ready", o.ready)
	return mux
}

// ready serves the readiness probe. It fails until the clusters have been written to the exporter's volume,
// so that a new pod does not replace an old one too early. After that, it never fails again in this pod, even
// if the operator restarts, because the exporter is needed most when the API server is down.
func (o *operator) ready(w http.ResponseWriter, _ *http.Request) {
	if !o.volume.complete() {
		http.Error(w, "The EtcdClusters have not been written to the exporter's configuration yet. "+
			"If this persists, see the operator's log.", http.StatusServiceUnavailable)
		return
	}
	_, _ = fmt.Fprintln(w, "The configuration includes all EtcdClusters.")
}
