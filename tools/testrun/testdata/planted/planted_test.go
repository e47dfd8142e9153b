// Package planted has tests with faults, for the tests of testrun. Faults occur only the
// first time, so a repetition would hide them.
package planted

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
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

func TestReal(t *testing.T) {
	suite.Integration(t)

	t.Run("part", func(t *testing.T) {
		switch {
		case planted("election"):
			t.Error("no leader")
		case planted("race"):
			race()
		case planted("race in a child"):
			child := exec.Command(os.Args[0])
			child.Env = append(os.Environ(), "PLANTED_CHILD=1")
			_ = child.Run()
		case planted("panic"):
			panic("planted")
		case planted("exit"):
			os.Exit(3)
		case planted("listed skip"):
			t.Skip("it takes a day")
		case planted("other skip"):
			t.Skip("it needs root")
		}
	})
}

func TestPlain(t *testing.T) {
	if planted("plain") {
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

func needsRules(t *testing.T) { suite.Rules(t) }

func TestThroughFunction(t *testing.T) {
	needsRules(t)
	if planted("rules") {
		t.Error("wrong")
	}
	if planted("two tiers") {
		t.Run("part", func(t *testing.T) { suite.Alone(t) })
	}
}

func generate(t *testing.T) {
	if golden.Updating() {
		golden.Check(t, filepath.Join(os.Getenv("PLANTED"), t.Name()), "")
	}
}

func TestGenerated(t *testing.T) { generate(t) }

func TestGolden(t *testing.T) {
	suite.Rules(t)
	generate(t)
}

var hidden = suite.Rules

func TestThroughVariable(t *testing.T) {
	if planted("hidden tier") {
		hidden(t)
	}
}
