//go:build !linux

package diskbench

import (
	"errors"
	"os"
)

func volumeOf(string) volume { return volume{} }

func findMembers(string) nearbyMembers {
	return nearbyMembers{unchecked: []string{"this check is supported only on Linux"}}
}

func createUnnamed(string) (*os.File, error) { return nil, errors.ErrUnsupported }
