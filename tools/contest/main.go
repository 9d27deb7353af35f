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

	"github.com/roboconf/workbench/internal/retry"
)

func main() {
	rounds := flag.Int("rounds", 10, "how often keys are typed into each program")
	base := flag.String("base", "", "an earlier build of the workbench to compare with")

	flag.Usage = func() {
		fmt.Fprintln(flag.CommandLine.Output(), "contest [-rounds N] [-base WORKBENCH] WORKBENCH LAZYGIT MICRO COMPOSE\n"+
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

	p := programs{workbench: flag.Arg(0), lazygit: flag.Arg(1), micro: flag.Arg(2), compose: flag.Arg(3), base: *base}
	if err := runContest(ctx, *rounds, p); err != nil {
		fmt.Fprintln(os.Stderr, "contest:", err)
		os.Exit(1)
	}
}

// runContest measures the programs and prints the result tables. The programs take turns, so that other load on the
// host affects all of them.
func runContest(ctx context.Context, rounds int, p programs) error {
	if err := p.makeAbsolute(); err != nil {
		return err
	}

	dir, err := os.MkdirTemp("", "contest")
	if err != nil {
		return fmt.Errorf("make a folder for the programs: %w", err)
	}
	defer os.RemoveAll(dir)

	browsing, err := prepareBrowsing(ctx, dir, p)
	if err != nil {
		return err
	}

	editing, err := prepareEditing(ctx, dir, p)
	if err != nil {
		return err
	}

	for _, t := range []task{browsing, editing} {
		samples, err := t.measure(ctx, rounds)
		if err != nil {
			return err
		}
		fmt.Printf("%s\n\n%s\n", t.title, formatTable(t.contestants, samples))
	}

	checkers, err := prepareCheckCommands(dir, p.workbench, p.compose)
	if err != nil {
		return fmt.Errorf("write what is checked: %w", err)
	}

	for _, commands := range [][]command{versionCommands(p.workbench, p.lazygit, p.micro), checkers} {
		text, err := compareCommands(ctx, dir, 2*rounds, commands)
		if err != nil {
			return err
		}
		fmt.Println(text)
	}

	return nil
}

// makeAbsolute replaces the paths of the programs with absolute paths, because the programs run in another folder.
func (p *programs) makeAbsolute() error {
	for _, file := range []*string{&p.workbench, &p.lazygit, &p.micro, &p.compose, &p.base} {
		if *file == "" {
			continue
		}

		absolute, err := filepath.Abs(*file)
		if err != nil {
			return fmt.Errorf("find %s: %w", *file, err)
		}
		*file = absolute
	}

	return nil
}

// measure runs the programs of the task in turn, and returns the samples of each one.
func (t task) measure(ctx context.Context, rounds int) ([]measurements, error) {
	defer fmt.Fprintln(os.Stderr)

	samples := make([]measurements, len(t.contestants))
	for start := range rounds * startsPerRound {
		withKeys := (start+1)%startsPerRound == 0
		for i, c := range t.contestants {
			fmt.Fprintf(os.Stderr, "\r%s, round %d of %d: %-10s", t.title, start/startsPerRound+1, rounds, c.name)
			if err := c.measureSession(ctx, withKeys, &samples[i]); err != nil {
				return nil, fmt.Errorf("watch %s: %w", c.name, err)
			}

			if err := retry.Sleep(ctx, sessionPause); err != nil {
				return nil, err
			}
		}
	}

	return samples, nil
}
