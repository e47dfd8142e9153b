package logging

import (
	"io"
	"net/url"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// SilentZap returns a logger for those of etcd's libraries that need one. It writes nothing,
// because they return what matters as errors. Where they would end the process, it panics.
func SilentZap() *zap.Logger {
	return zap.New(zapcore.NewNopCore(), zap.WithFatalHook(zapcore.WriteThenPanic))
}

// RegisterZapOutput returns the output path by which a zap configuration can write to w. A process can
// register only one.
func RegisterZapOutput(w io.Writer) (path string, err error) {
	const scheme = "registered"
	return scheme + ":", zap.RegisterSink(scheme, func(*url.URL) (zap.Sink, error) { return writerSink{w}, nil })
}

type writerSink struct{ io.Writer }

func (writerSink) Sync() error  { return nil }
func (writerSink) Close() error { return nil }
