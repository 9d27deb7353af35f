package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// buildCommit builds the programs of a commit into bin/COMMIT, unless that folder exists. The working directory must be
// the root of the clone.
func buildCommit(ctx context.Context, out io.Writer, commit string) error {
	dir := filepath.Join("bin", commit)
	if _, err := os.Stat(dir); err == nil {
		return nil
	}

	// The programs are built in a temporary folder and moved last, so that bin/COMMIT is complete if it exists.
	source, err := os.MkdirTemp("bin", "."+commit)
	if err != nil {
		return err
	}
	defer os.RemoveAll(source)

	fmt.Fprintln(out, "building the programs of", commit)
	startTime := time.Now()

	archive := filepath.Join(source, "source.tar")
	version := "-ldflags=-s -w -X main.version=" + commit
	for _, args := range [][]string{
		{"git", "archive", "-o", archive, commit},
		{"tar", "-xf", archive, "-C", source},
		{"go", "-C", source, "build", "-buildvcs=false", version, "-o", "bin/", "./cmd/..."},
	} {
		if output, err := exec.CommandContext(ctx, args[0], args[1:]...).CombinedOutput(); err != nil {
			return fmt.Errorf("build %s: %s: %w\n%s", commit, args[0], err, output)
		}
	}

	// The released program compares versions by the modification time of their files, so it must not look newer than
	// the current program.
	released := time.Date(2020, time.January, 1, 0, 0, 0, 0, time.UTC)
	built := filepath.Join(source, "bin")
	if err := os.Chtimes(filepath.Join(built, "roboconf"), released, released); err != nil {
		return err
	}

	if err := os.Rename(built, dir); err != nil {
		return err
	}

	fmt.Fprintf(out, "%s is ready after %s\n", dir, time.Since(startTime).Round(time.Second))
	return nil
}
