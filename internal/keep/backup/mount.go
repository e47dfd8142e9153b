package backup

import (
	"fmt"
	"os"
	"slices"
	"strings"
)

// These Linux files list the configured and the active mounts, with the mount point in the second column. On
// other systems and in containers, the first file is missing or empty.
var fstabPath, procMountsPath = "/etc/fstab", "/proc/self/mounts"

// CheckMounted returns an error if directory belongs on a volume that is not mounted.
func CheckMounted(directory string) error {
	if point := missingMount(directory); point != "" {
		return fmt.Errorf("nothing is mounted on %s, although it is listed in %s", point, fstabPath)
	}
	return nil
}

// missingMount returns a mount point at or above directory that is configured but not mounted, or "" if there
// is none. A missing mount makes the directory look empty.
func missingMount(directory string) string {
	present := mountPoints(procMountsPath)
	if len(present) == 0 {
		return ""
	}

	directory = realPath(directory) + "/"
	holdsDirectory := func(point string) bool { return strings.HasPrefix(directory, point+"/") }
	for _, point := range mountPoints(fstabPath) {
		point = realPath(point)

		// If a volume is mounted further down, the directory does not depend on this one.
		replaces := func(mounted string) bool { return holdsDirectory(mounted) && len(mounted) >= len(point) }
		if holdsDirectory(point) && !slices.ContainsFunc(present, replaces) {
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
