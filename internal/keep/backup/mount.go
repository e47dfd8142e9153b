package backup

import (
	"os"
	"slices"
	"strings"
)

// The mounts that Linux should have, and those that it has. Both have the mount point in their
// second column. Other systems and containers lack the first file, or have nothing in it.
var wantedMounts, presentMounts = "/etc/fstab", "/proc/self/mounts"

// missingMount returns the mount point above a directory on which nothing is mounted although
// something should be, or "". The directory looks empty then.
func missingMount(directory string) string {
	present := mountPoints(presentMounts)
	if len(present) == 0 {
		return ""
	}

	directory = realPath(directory) + "/"
	for _, point := range mountPoints(wantedMounts) {
		point = realPath(point)
		if strings.HasPrefix(directory, point+"/") && !slices.Contains(present, point) {
			return point
		}
	}
	return ""
}

func mountPoints(table string) []string {
	text, err := os.ReadFile(table)
	if err != nil {
		return nil
	}

	var points []string
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) > 2 && !strings.HasPrefix(fields[0], "#") && strings.HasPrefix(fields[1], "/") {
			points = append(points, strings.ReplaceAll(fields[1], `\040`, " "))
		}
	}
	return points
}
