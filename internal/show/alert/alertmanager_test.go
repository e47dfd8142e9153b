package alert

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
)

// TestFirstInstanceHangs: if one Alertmanager accepts connections but never responds,
// the next one is used.
func TestFirstInstanceHangs(t *testing.T) {
	t.Parallel()
	hangs, err := net.Listen("tcp", "127.0.0.1:0") // accepts nothing
	if err != nil {
		t.Fatal(err)
	}
	defer hangs.Close()
	good := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `[{"labels":{"alertname":"EtcdQuorumLost"},"status":{"state":"active"}}]`)
	}))
	defer good.Close()
	a := NewAlertmanager([]string{"http://" + hangs.Addr().String(), good.URL}, nil)
	defer a.Close()
	if alerts, err := a.Alerts(); err != nil || len(alerts) != 1 {
		t.Errorf("%d alerts, err %v", len(alerts), err)
	}
}
