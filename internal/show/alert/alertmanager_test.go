package alert

import (
	"io"
	"log/slog"
	"net/http"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// TestAlertmanagerFailsOverFromHungInstance: if one Alertmanager accepts connections but never responds,
// the next one is used.
func TestAlertmanagerFailsOverFromHungInstance(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		simulated.ReplaceDefaultTransport(t)
		hangs, err := simulated.Listen(t, "127.0.0.1:0") // accepts nothing
		if err != nil {
			t.Fatal(err)
		}
		defer hangs.Close()
		good := simulated.WebServer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, `[{"labels":{"alertname":"EtcdQuorumLost"},"status":{"state":"active"}}]`)
		}))
		a := NewAlertmanager([]string{"http://" + hangs.Addr().String(), good}, nil, slog.New(slog.DiscardHandler))
		defer a.Close()

		began := time.Now()
		if alerts, err := a.Alerts(); err != nil || len(alerts) != 1 {
			t.Errorf("%d alerts, err %v", len(alerts), err)
		}
		if took, want := time.Since(began), requestTimeout/2+2*simulated.RoundTrip; took != want {
			t.Errorf("it took %v, want %v", took, want)
		}
	})
}
