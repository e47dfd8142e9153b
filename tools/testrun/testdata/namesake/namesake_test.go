// Package namesake has a short test with the name of one that the package planted postpones.
package namesake

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestReleases(*testing.T) {}

func TestLong(t *testing.T) { suite.Long(t, "it brings this package into the second run") }
