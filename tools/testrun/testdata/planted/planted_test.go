// Package planted has tests with faults, for the tests of testrun. Most faults occur only the
// first time, so a repetition would hide them.
package planted

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// planted reports whether this fault is wanted, and has not occurred yet.
func planted(fault string) bool {
	return os.Remove(filepath.Join(os.Getenv("PLANTED"), fault)) == nil
}

func TestMain(m *testing.M) {
	if os.Getenv("PLANTED_CHILD") != "" {
		race()
		return
	}
	if planted("before the tests") {
		os.Exit(1)
	}
	m.Run()
}

func race() {
	n, done := 0, make(chan bool)
	go func() { n++; close(done) }()
	n++
	<-done
}

func TestListed(t *testing.T) {
	t.Run("part", func(t *testing.T) {
		switch {
		case planted("election"), planted("second election"):
			t.Error("no leader")
		case planted("race"):
			race()
		case planted("race in a child"):
			child := exec.Command(os.Args[0])
			child.Env = append(os.Environ(), "PLANTED_CHILD=1")
			_ = child.Run()
		case planted("panic"):
			panic("planted")
		case planted("panic of a child"):
			t.Error("its log ends with:\npanic: planted")
		case planted("exit"):
			os.Exit(3)
		case planted("random"):
			suite.Seed(t)
			t.Error("wrong")
		}
	})
}

func TestUnlisted(t *testing.T) {
	if planted("unlisted") {
		t.Error("wrong")
	}
}

func TestWalk(t *testing.T) {
	t.Run("it's 3.5 (a+b)", func(t *testing.T) {
		if suite.Seed(t) == 42 {
			t.Error("found with this seed only")
		}
	})
}

func TestReleases(t *testing.T) {
	t.Run("3.7", func(t *testing.T) {
		if planted("3.7") {
			t.Error("wrong")
		}
	})

	name := "3.5 (a+b)/x|y"
	if planted("another name") {
		name = "3.4"
	}
	t.Run(name, func(t *testing.T) {
		suite.Long(t, "another release")
		if planted("3.5") {
			t.Error("wrong")
		}
	})
}
