package freeport

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// finderEnv makes the test binary find ports, print them and wait.
const finderEnv = "FREEPORT_FIND"

func TestMain(m *testing.M) {
	if os.Getenv(finderEnv) != "" {
		for range 150 {
			addr, err := Addr()
			if err != nil {
				fmt.Println(err)
			}
			fmt.Println(addr)
		}
		fmt.Println("done")
		_, _ = os.Stdin.Read(make([]byte, 1)) // until the parent is done
		os.Exit(0)
	}
	os.Exit(m.Run())
}

// Processes that look for ports at the same time find different ones, even
// before they listen on them, and even if they need more than one block.
func TestConcurrentProcessesGetDistinctPorts(t *testing.T) {
	suite.Integration(t)
	var (
		mu    sync.Mutex
		found = map[string]int{}
		all   sync.WaitGroup
	)
	for i := range 8 {
		cmd := suite.Command(t, os.Args[0])
		cmd.Env = append(os.Environ(), finderEnv+"=1")
		hold, err := cmd.StdinPipe()
		if err != nil {
			t.Fatal(err)
		}
		out, err := cmd.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = hold.Close(); _ = cmd.Wait() })
		all.Go(func() {
			lines := bufio.NewScanner(out)
			for lines.Scan() && lines.Text() != "done" {
				mu.Lock()
				if other, twice := found[lines.Text()]; twice {
					t.Errorf("%s was found by %d and %d", lines.Text(), other, i)
				}
				found[lines.Text()] = i
				mu.Unlock()
			}
		})
	}
	all.Wait()
	if len(found) != 8*150 {
		t.Errorf("%d ports", len(found))
	}
	for addr := range found {
		if !strings.HasPrefix(addr, "127.0.0.1:") {
			t.Errorf("found %q", addr)
		}
	}
}

// Ports that are already in use are not returned.
func TestPortInUseIsNeverReturned(t *testing.T) {
	addr := For(t)
	claimed.Lock()
	next := Loopback(claimed.next)
	last := claimed.next == claimed.end
	claimed.Unlock()
	if last {
		t.Fatal("no ports left in the block after one port")
	}
	ln, err := net.Listen("tcp", next)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = ln.Close() }()
	if got := For(t); got == addr || got == next {
		t.Errorf("found %s after %s, although %s is in use", got, addr, next)
	}
}
