// Command testrun runs go test for the Makefile.
//
// It compiles everything before the first test starts. It prints the output of failed tests, lists the skipped tests,
// and counts the results. When ROBOCONF_REQUIRE is set, a test may only be skipped for a need that the variable does
// not list.
//
//	testrun [-race] [-tags LIST] [-retry N] [-times] PACKAGE... -- [FLAG OF GO TEST]...
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/testing/testenv"
)

func main() {
	race := flag.Bool("race", false, "use the race detector")
	tags := flag.String("tags", "", "build tags")
	retry := flag.Int("retry", 0, "if at most this many tests fail, run each once more, alone")
	times := flag.Bool("times", false, "print the times of the packages and of the slowest tests")

	measured := flag.Bool("measure", false, "run the arguments as a test program and print its CPU time, for -times")
	flag.Parse()
	if *measured {
		os.Exit(runAndMeasureCPU(flag.Args()))
	}

	packages := flag.Args()
	flags := []string(nil)
	if i := slices.Index(packages, "--"); i >= 0 {
		flags = packages[i+1:]
		packages = packages[:i]
	}

	tool := goTool{race: *race, tags: *tags}

	// Many tests wait for processes, so one more package than there are cores keeps the cores busy. A later -p wins.
	if !*race {
		flags = slices.Insert(flags, 0, fmt.Sprint("-p=", runtime.GOMAXPROCS(0)+1))
	}

	if self, err := os.Executable(); *times && err == nil {
		flags = slices.Insert(flags, 0, "-exec='"+self+"' -measure")
	}

	r := runner{
		out:                os.Stdout,
		logDir:             testenv.Failed,
		maxFailuresToRetry: *retry,
		verbose:            slices.Contains(flags, "-v"),
		strictSkips:        os.Getenv(testenv.Env) != "",
		showTimes:          *times,
		goTest: func(events io.Writer, packages []string, more ...string) error {
			cmd := tool.command("test", slices.Concat([]string{"-json", "-vet=off"}, packages, flags, more))
			cmd.Stdout = events
			cmd.Stderr = os.Stderr

			return cmd.Run()
		},
	}

	err := testenv.CheckNeeds(os.Getenv(testenv.Env))
	if err == nil {
		err = tool.compile(packages)
	}

	if err != nil {
		fmt.Fprintln(os.Stderr, "testrun:", err)
		os.Exit(1)
	}

	// Ctrl-C stops go test, but not this program, whose summary then names the interrupted tests.
	signal.Notify(make(chan os.Signal, 1), os.Interrupt)

	if !r.run(packages) {
		os.Exit(1)
	}
}

// goTool runs the go command with the same build flags each time.
type goTool struct {
	race bool
	tags string
}

// compile compiles the tests in advance, because a compiler that runs at the same time would slow down the tests with
// time limits.
func (g goTool) compile(packages []string) error {
	var messages strings.Builder
	cmd := g.command("list", slices.Concat([]string{"-export", "-test"}, packages))
	cmd.Stderr = io.MultiWriter(os.Stderr, &messages)
	// The compiler collects its garbage only near this limit, which only the largest packages reach.
	cmd.Env = append(cmd.Environ(), "GOGC=off", "GOMEMLIMIT="+cmp.Or(os.Getenv("GOMEMLIMIT"), "2GiB"))

	err := cmd.Run()
	for _, text := range []string{"matched no packages", "is not in std", "build constraints exclude all"} {
		if strings.Contains(messages.String(), text) {
			return errors.New("each word of PACKAGES begins with ./, and those below ./e2e are for make e2e")
		}
	}

	if err != nil {
		return fmt.Errorf("compile the tests: %w", err)
	}

	return nil
}

// command returns a subcommand of go with the build flags of g.
func (g goTool) command(subcommand string, args []string) *exec.Cmd {
	cmd := exec.Command("go", subcommand, "-tags="+g.tags)
	if g.race {
		// The detector needs cgo. Without GORACE, each process waits for a second before it exits (Data Race Detector,
		// "Requirements" and "Options").
		cmd.Args = append(cmd.Args, "-race")
		cmd.Env = append(os.Environ(), "CGO_ENABLED=1", "GORACE=atexit_sleep_ms=0")
	}

	cmd.Args = append(cmd.Args, args...)

	return cmd
}
