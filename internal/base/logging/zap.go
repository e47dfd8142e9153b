package logging

import (
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// SilentZap returns a logger for those of etcd's libraries that need one. It writes nothing,
// because they return what matters as errors. Where they would end the process, it panics.
func SilentZap() *zap.Logger {
	return zap.New(zapcore.NewNopCore(), zap.WithFatalHook(zapcore.WriteThenPanic))
}
