package main

import (
	"context"
	"path"
	"path/filepath"
	"slices"
	"strconv"
)

// testBinaries collects packages so that few calls of go compile their tests. With one call for each
// package, each would load all dependencies, and concurrent calls would compile the same ones.
type testBinaries struct {
	dir string

	// Go names a binary after the last element of its import path, so namesakes need separate batches.
	batches [][]string
}

// add returns the path that the package's binary will have.
func (b *testBinaries) add(importPath string) string {
	name := path.Base(importPath)
	isNamesake := func(other string) bool { return path.Base(other) == name }

	i := slices.IndexFunc(b.batches, func(batch []string) bool { return !slices.ContainsFunc(batch, isNamesake) })
	if i < 0 {
		i = len(b.batches)
		b.batches = append(b.batches, nil)
	}

	b.batches[i] = append(b.batches[i], importPath)
	return b.batchDir(i) + name + ".test"
}

// batchDir ends in a slash, by which go recognises a directory that it has to create.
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
