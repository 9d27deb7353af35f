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
	// maxSlowestTests is the length of the list of the slowest tests.
	maxSlowestTests = 20
	// minListedSeconds is the time from which a package without a budget gets its own line. Faster packages are summed
	// up in one line.
	minListedSeconds = 5
)

// budgets are the wall times within which the packages of make e2e RACE=1 should finish on two cores. An overrun is
// reported but never fails a run, because a busy machine is not the fault of a change.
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
	"e2e/kubernetes":     5 * time.Minute,
	"e2e/projects":       13 * time.Minute,
	"e2e/saves":          time.Minute,
	"e2e/swarm":          5 * time.Minute,
	"e2e/vsphere":        2 * time.Minute,
	"e2e/workbench":      3 * time.Minute,
	"e2e/workflow":       time.Minute,
}

// defaultBudget is the budget of the e2e packages that are not in budgets.
const defaultBudget = 30 * time.Second

// budgetSeconds returns the time budget of a package, or 0 if the package is not below e2e.
func budgetSeconds(name string) float64 {
	if !strings.HasPrefix(name+"/", "e2e/") {
		return 0
	}
	return cmp.Or(budgets[name], defaultBudget).Seconds()
}

// cpuLinePattern matches the line that runAndMeasureCPU prints.
var cpuLinePattern = regexp.MustCompile(`(?m)^testrun: ([0-9.]+)s of CPU$`)

// runAndMeasureCPU runs a test binary for go test -exec, prints its CPU time, and returns its exit code. The time
// includes the child processes that the binary has waited for, but no daemons or containers.
func runAndMeasureCPU(args []string) int {
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stdin = os.Stdin
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	signals := make(chan os.Signal, 1)
	// go test stops a hanging test with SIGQUIT.
	signal.Notify(signals, os.Interrupt, syscall.SIGQUIT, syscall.SIGTERM)

	if err := cmd.Start(); err != nil {
		fmt.Fprintln(os.Stderr, "testrun:", err)
		return 1
	}

	go func() {
		for s := range signals {
			_ = cmd.Process.Signal(s) // The process may already have exited.
		}
	}()

	err := cmd.Wait()
	fmt.Printf("testrun: %.1fs of CPU\n", (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds())
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && !exit.Exited() {
		fmt.Fprintln(os.Stderr, err) // The error names the signal.
		return 1
	}

	return cmd.ProcessState.ExitCode()
}

// cpuSeconds returns the CPU time that runAndMeasureCPU has printed for a package, or 0 if it has printed none.
func (r *result) cpuSeconds() (seconds float64) {
	if found := cpuLinePattern.FindSubmatch(r.output); found != nil {
		seconds, _ = strconv.ParseFloat(string(found[1]), 64) // An invalid number counts as 0.
	}
	return seconds
}

func slowestFirst(a, b *result) int { return cmp.Compare(b.seconds, a.seconds) }

// printTimes prints the times of the packages and of the slowest tests. Each line begins with "time".
func (rs *results) printTimes(out io.Writer) {
	fmt.Fprintf(out, "time  %7s %7s %7s  package\n", "wall", "CPU", "budget")
	var others, wall, cpu float64
	for _, p := range slices.SortedStableFunc(slices.Values(rs.list), slowestFirst) {
		switch limit := budgetSeconds(p.String()); {
		case p.test != "" || p.outcome == actionSkip:
		case limit > 0 && p.seconds > limit:
			fmt.Fprintf(out, "time  %6.0fs %6.0fs %6.0fs  %s is OVER ITS BUDGET\n", p.seconds, p.cpuSeconds(), limit, p)
		case limit > 0:
			fmt.Fprintf(out, "time  %6.0fs %6.0fs %6.0fs  %s\n", p.seconds, p.cpuSeconds(), limit, p)
		case p.seconds >= minListedSeconds:
			fmt.Fprintf(out, "time  %6.0fs %6.0fs %7s  %s\n", p.seconds, p.cpuSeconds(), "", p)
		default:
			others++
			wall += p.seconds
			cpu += p.cpuSeconds()
		}
	}

	if others > 0 {
		fmt.Fprintf(out, "time  %6.0fs %6.0fs %7s  %.0f more\n", wall, cpu, "", others)
	}

	fmt.Fprintf(out, "time  %7s  slowest tests\n", "wall")

	for _, t := range rs.slowestTests() {
		fmt.Fprintf(out, "time  %6.0fs  %s\n", t.seconds, t)
	}
}

// slowestTests returns up to maxSlowestTests tests, the slowest first. The time of a test excludes its parallel
// subtests, so a subtest is listed if it took longer than its top-level test.
func (rs *results) slowestTests() []*result {
	list := slices.DeleteFunc(slices.Clone(rs.list), func(r *result) bool {
		top, _, isSubtest := strings.Cut(r.test, "/")
		parent := rs.byName[[2]string{r.pkg, top}]
		return r.test == "" || (isSubtest && parent != nil && r.seconds <= parent.seconds)
	})
	slices.SortStableFunc(list, slowestFirst)
	return list[:min(len(list), maxSlowestTests)]
}
