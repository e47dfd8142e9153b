package main

import (
	"context"
	"path"
	"path/filepath"
	"slices"
	"strconv"
)

// testBinaries groups packages into batches, so that their tests compile in a few go commands. With one
// command per package, each command would load all dependencies, and concurrent commands would compile the
// same dependencies.
type testBinaries struct {
	dir string

	// Go names a test binary after the last element of its import path, so packages that share that element
	// need separate batches.
	batches [][]string
}

// add puts a package into a batch and returns the path that its test binary will have.
func (b *testBinaries) add(importPath string) string {
	name := path.Base(importPath)
	hasSameBase := func(other string) bool { return path.Base(other) == name }

	i := slices.IndexFunc(b.batches, func(batch []string) bool { return !slices.ContainsFunc(batch, hasSameBase) })
	if i < 0 {
		i = len(b.batches)
		b.batches = append(b.batches, nil)
	}

	b.batches[i] = append(b.batches[i], importPath)
	return b.batchDir(i) + name + ".test"
}

// batchDir returns the output directory of batch i. The trailing slash makes go treat the path as a directory
// and create it.
func (b *testBinaries) batchDir(i int) string {
	return filepath.Join(b.dir, strconv.Itoa(i)) + "/"
}

func (g goTest) compile(ctx context.Context, binaries *testBinaries) error {
	for i, batch := range binaries.batches {
		args := slices.Concat([]string{"test", "-c", "-ldflags=-s", "-o", binaries.batchDir(i)}, g.testFlags, batch)
		if err := g.command(ctx, args...).Run(); err != nil {
			return err
		}
	}
	return nil
}
