package logging

import (
	"io"
	"net/url"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// SilentZap returns a zap logger for the etcd libraries that require one. It discards all output, because
// those libraries return important failures as errors. A fatal log call panics instead of exiting the
// process.
func SilentZap() *zap.Logger {
	return zap.New(zapcore.NewNopCore(), zap.WithFatalHook(zapcore.WriteThenPanic))
}

// RegisterZapOutput registers w as a zap sink and returns the output path to use in a zap configuration. It
// can be called only once per process.
func RegisterZapOutput(w io.Writer) (path string, err error) {
	const scheme = "registered"
	return scheme + ":", zap.RegisterSink(scheme, func(*url.URL) (zap.Sink, error) { return writerSink{w}, nil })
}

type writerSink struct{ io.Writer }

func (writerSink) Sync() error  { return nil }
func (writerSink) Close() error { return nil }
