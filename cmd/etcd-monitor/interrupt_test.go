package main

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestSignalStopsBusyCommandExceptServe(t *testing.T) {
	for name, want := range map[string]time.Duration{"diagnose": 3 * time.Second, "check config": 3 * time.Second, "serve": time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			cancel()
			busy := command{name: name, run: func(context.Context, io.Writer, io.Writer) error { time.Sleep(time.Hour); return nil }}

			began := time.Now()
			err := busy.runInterruptibly(ctx, io.Discard, io.Discard)
			if took := time.Since(began); took != want || (err == nil) != (want == time.Hour) {
				t.Errorf("%s has ended after %s with %v, want %s", name, took, err, want)
			}
			time.Sleep(time.Hour)
		})
	}
}
