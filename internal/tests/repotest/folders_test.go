package repotest

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// pictureFile has the picture of the folders, which is the only statement of their order.
const pictureFile = "internal/README.md"

var rowOfPicture = regexp.MustCompile(`(?m)^[│↓] (\w+(?:, \w+)*)  `)

// folderOrder has the rows of the picture, from the top.
type folderOrder [][]string

func readFolderOrder(t *testing.T) (order folderOrder) {
	t.Helper()
	for _, row := range rowOfPicture.FindAllStringSubmatch(read(t, pictureFile), -1) {
		order = append(order, strings.Split(row[1], ", "))
	}
	return order
}

// folderOf returns the first directory of a package, or the one below internal.
func folderOf(name string) string {
	folder, _, _ := strings.Cut(strings.TrimPrefix(name, "internal/"), "/")
	return folder
}

func (o folderOrder) rowOf(name string) int {
	return slices.IndexFunc(o, func(row []string) bool { return slices.Contains(row, folderOf(name)) })
}

// knows reports whether a package has a place. The root has no code, and tests and tools stand outside the order.
func (o folderOrder) knows(name string) bool {
	return name == "." || isForTests(name) || o.rowOf(name) >= 0
}

// allows reports whether one package may import another: of its own folder, or of a lower row.
func (o folderOrder) allows(from, to string) bool {
	return folderOf(from) == folderOf(to) || o.rowOf(to) > o.rowOf(from)
}
