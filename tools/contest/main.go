// Command contest compares the speed of the workbench with that of popular programs.
//
// The programs take turns, each with its own task. They are first measured interactively, in terminals of the same
// size, and then as commands.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
)

func main() {
	rounds := flag.Int("rounds", 10, "how often each program is started, in turn")

	flag.Usage = func() {
		fmt.Fprintln(flag.CommandLine.Output(), "contest [-rounds N] WORKBENCH LAZYGIT MICRO COMPOSE\n"+
			"The programs are given as files; make contest builds them.")
		flag.PrintDefaults()
	}

	flag.Parse()

	if flag.NArg() != 4 || *rounds < 1 {
		flag.Usage()
		os.Exit(2)
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := runContest(ctx, *rounds, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "contest:", err)
		os.Exit(1)
	}
}

// runContest measures the programs and prints the result tables. The programs take turns, so that other load on the
// host affects all of them. It replaces the paths in files with absolute paths.
func runContest(ctx context.Context, rounds int, files []string) error {
	for i, file := range files {
		absolute, err := filepath.Abs(file) // The programs run in another folder.
		if err != nil {
			return fmt.Errorf("find %s: %w", file, err)
		}
		files[i] = absolute
	}

	workbench := files[0]
	lazygit := files[1]
	micro := files[2]
	compose := files[3]

	dir, err := os.MkdirTemp("", "contest")
	if err != nil {
		return fmt.Errorf("make a folder for the programs: %w", err)
	}
	defer os.RemoveAll(dir)

	list, err := prepareContestants(ctx, dir, workbench, lazygit, micro)
	if err != nil {
		return err
	}

	samples := make([]measurements, len(list))
	for round := range rounds {
		for i, c := range list {
			fmt.Fprintf(os.Stderr, "\rround %d of %d: %-10s", round+1, rounds, c.name)
			if err := c.measureSession(ctx, &samples[i]); err != nil {
				return fmt.Errorf("watch %s: %w", c.name, err)
			}
		}
	}

	fmt.Fprintln(os.Stderr)
	fmt.Print(formatTable(list, samples))

	checkers, err := prepareCheckCommands(dir, workbench, compose)
	if err != nil {
		return fmt.Errorf("write what is checked: %w", err)
	}

	for _, commands := range [][]command{versionCommands(workbench, lazygit, micro), checkers} {
		text, err := compareCommands(ctx, dir, 2*rounds, commands)
		if err != nil {
			return err
		}
		fmt.Print("\n", text)
	}

	return nil
}
