package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	slowestShown = 20
	shownSeconds = 5 // packages without a budget that take less are summed up in one line
)

// budgets are the wall times that the packages of make e2e RACE=1 should keep on two cores. They are reported and never
// fail a run, because a busy machine is no fault of a change.
var budgets = map[string]time.Duration{
	"e2e/agent":          90 * time.Second,
	"e2e/broker":         90 * time.Second,
	"e2e/broker/rabbit":  time.Minute,
	"e2e/broker/trouble": time.Minute,
	"e2e/classroom":      time.Minute,
	"e2e/cli":            18 * time.Minute,
	"e2e/console":        time.Minute,
	"e2e/course":         4 * time.Minute,
	"e2e/deployment":     7 * time.Minute,
	"e2e/docker":         3 * time.Minute,
	"e2e/ec2":            2 * time.Minute,
	"e2e/embedded":       2 * time.Minute,
	"e2e/join":           time.Minute,
	"e2e/kit":            2 * time.Minute,
	"e2e/projects":       13 * time.Minute,
	"e2e/swarm":          5 * time.Minute,
	"e2e/workbench":      3 * time.Minute,
}

// defaultBudget is that of the other packages of e2e.
const defaultBudget = 30 * time.Second

// budget returns the budget of a package in seconds, or 0 if it is not one of e2e.
func budget(name string) float64 {
	if !strings.HasPrefix(name+"/", "e2e/") {
		return 0
	}
	return cmp.Or(budgets[name], defaultBudget).Seconds()
}

// cpuLine matches the line that measure prints.
var cpuLine = regexp.MustCompile(`(?m)^testrun: ([0-9.]+)s of CPU$`)

// measure runs a test program for go test -exec, prints its CPU time, and returns its exit code. The time includes the
// children that it has waited for, but no daemons or containers.
func measure(args []string) int {
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stdin = os.Stdin
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGQUIT, syscall.SIGTERM) // go test ends a hanging test with SIGQUIT

	if err := cmd.Start(); err != nil {
		fmt.Fprintln(os.Stderr, "testrun:", err)
		return 1
	}

	go func() {
		for s := range signals {
			_ = cmd.Process.Signal(s) // it may have ended
		}
	}()

	err := cmd.Wait()
	fmt.Printf("testrun: %.1fs of CPU\n", (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds())
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && !exit.Exited() {
		fmt.Fprintln(os.Stderr, err) // it names the signal
		return 1
	}

	return cmd.ProcessState.ExitCode()
}

// cpu returns the CPU time of a package in seconds.
func (r *result) cpu() (seconds float64) {
	if found := cpuLine.FindSubmatch(r.output); found != nil {
		seconds, _ = strconv.ParseFloat(string(found[1]), 64) // 0 if it is no number
	}
	return seconds
}

func slowestFirst(a, b *result) int { return cmp.Compare(b.seconds, a.seconds) }

// printTimes prints the times of the packages and of the slowest tests. Each line begins with "time".
func (rs *results) printTimes(out io.Writer) {
	fmt.Fprintf(out, "time  %7s %7s %7s  package\n", "wall", "CPU", "budget")
	var others, wall, cpu float64
	for _, p := range slices.SortedStableFunc(slices.Values(rs.list), slowestFirst) {
		switch limit := budget(p.String()); {
		case p.test != "" || p.outcome == skipped:
		case limit > 0 && p.seconds > limit:
			fmt.Fprintf(out, "time  %6.0fs %6.0fs %6.0fs  %s is OVER ITS BUDGET\n", p.seconds, p.cpu(), limit, p)
		case limit > 0:
			fmt.Fprintf(out, "time  %6.0fs %6.0fs %6.0fs  %s\n", p.seconds, p.cpu(), limit, p)
		case p.seconds >= shownSeconds:
			fmt.Fprintf(out, "time  %6.0fs %6.0fs %7s  %s\n", p.seconds, p.cpu(), "", p)
		default:
			others++
			wall += p.seconds
			cpu += p.cpu()
		}
	}

	if others > 0 {
		fmt.Fprintf(out, "time  %6.0fs %6.0fs %7s  %.0f more\n", wall, cpu, "", others)
	}

	fmt.Fprintf(out, "time  %7s  slowest tests\n", "wall")

	for _, t := range rs.slowest() {
		fmt.Fprintf(out, "time  %6.0fs  %s\n", t.seconds, t)
	}
}

// slowest returns the slowest tests. The time of a test leaves out its parallel subtests, so a subtest is listed if it
// took longer than its test.
func (rs *results) slowest() []*result {
	list := slices.DeleteFunc(slices.Clone(rs.list), func(r *result) bool {
		top, _, isSubtest := strings.Cut(r.test, "/")
		parent := rs.byName[[2]string{r.pkg, top}]
		return r.test == "" || (isSubtest && parent != nil && r.seconds <= parent.seconds)
	})
	slices.SortStableFunc(list, slowestFirst)
	return list[:min(len(list), slowestShown)]
}
