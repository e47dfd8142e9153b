package etcd

import (
	"io"

	"go.etcd.io/etcd/client/pkg/v3/logutil"

	"github.com/etcd-monitor/etcd-monitor/internal/base/logging"
)

// RedirectClientLog sends the default log of etcd's client library to w, as one JSON object per call. It
// affects the whole process, and must be called before the first client is created.
func RedirectClientLog(w io.Writer) error {
	path, err := logging.RegisterZapOutput(w)
	if err != nil {
		return err
	}

	logutil.DefaultZapLoggerConfig.OutputPaths = []string{path}
	logutil.DefaultZapLoggerConfig.Sampling = nil // Its counters take 450 kB for each logger, and each client has its own.
	return nil
}
