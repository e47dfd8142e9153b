package h2_test

import (
	"net"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/benchmark/h2"
)

// TestEngineDialFailsOnClosedPort tests the engine with the types of package benchmark.
func TestEngineDialFailsOnClosedPort(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	endpoint := "http://" + l.Addr().String()
	_ = l.Close()
	var c benchmark.Conn
	if c, err = (h2.Engine{}).Dial(t.Context(), benchmark.Target{Endpoint: endpoint}); err == nil {
		_ = c.Close()
		t.Error("connected to a closed port")
	}
}
