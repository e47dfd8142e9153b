package logging

import "testing"

// A fatal error in one of etcd's libraries must not end a process that monitors
// clusters.
func TestSilentZapPanicsInsteadOfExiting(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("no panic")
		}
	}()
	SilentZap().Fatal("the database is damaged")
}
