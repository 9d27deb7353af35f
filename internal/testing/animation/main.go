//go:build unix

// Command animation records the animation of the README.
//
// It runs the workbench on a copy of a sample in a pseudo terminal, presses the keys of a script, and writes the
// screens as a GIF file.
//
//	animation PROGRAM SAMPLE FILE
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/roboconf/workbench/tui/tuitest"
	"github.com/roboconf/workbench/tui/tuitest/terminal"
)

// The size of the terminal. The caption is below it.
const columns, rows = 100, 28

// timeout limits the whole recording.
const timeout = 3 * time.Minute

func main() {
	if len(os.Args) != 4 {
		fmt.Fprintln(os.Stderr, "usage: animation PROGRAM SAMPLE FILE")
		os.Exit(2)
	}

	if err := run(os.Args[1], os.Args[2], os.Args[3]); err != nil {
		fmt.Fprintln(os.Stderr, "animation:", err)
		os.Exit(1)
	}
}

// run records the script, and writes the animation to a file.
func run(program, sample, file string) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	home, err := os.MkdirTemp("", "animation")
	if err != nil {
		return fmt.Errorf("create a home folder: %w", err)
	}
	defer os.RemoveAll(home)

	term, err := startWorkbench(program, sample, home)
	if err != nil {
		return err
	}

	frames, err := record(ctx, term, script)
	if err != nil {
		return errors.Join(err, term.Process().Kill(), term.End(ctx))
	}

	if err := errors.Join(term.Type(keyQuit), term.End(ctx)); err != nil {
		return fmt.Errorf("quit the workbench: %w", err)
	}

	var animation bytes.Buffer
	if err := tuitest.GIF(&animation, frames, tuitest.Dark); err != nil {
		return err
	}

	fmt.Printf("%s: %d frames, %d KiB\n", file, len(frames), animation.Len()>>10)
	return os.WriteFile(file, animation.Bytes(), 0o666)
}

// startWorkbench copies the sample into an empty home folder, and opens it with the default settings.
func startWorkbench(program, sample, home string) (*terminal.Terminal, error) {
	project := filepath.Join(home, filepath.Base(sample))
	if err := os.CopyFS(project, os.DirFS(sample)); err != nil {
		return nil, fmt.Errorf("copy the sample: %w", err)
	}

	cmd := exec.Command(program, project)
	cmd.Env = []string{
		"HOME=" + home, "PATH=" + os.Getenv("PATH"), "LANG=C.UTF-8", "TERM=xterm-256color", "COLORTERM=truecolor",
	}

	return terminal.Start(cmd, columns, rows)
}
