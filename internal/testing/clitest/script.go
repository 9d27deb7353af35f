package clitest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// Scripts returns the testscript parameters for the scripts in a folder. Each script is a session in an empty folder,
// and $SAMPLES is the folder of the samples. prepare is called for each script once its folder exists.
func Scripts(t *testing.T, dir string, prepare func(*testscript.Env) error) testscript.Params {
	samples := testenv.Path(t, "samples")
	return testscript.Params{
		Dir:                 dir,
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
		UpdateScripts:       golden.Updating(),
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"capture":    captureVariable,
			"eventually": repeatUntilMatch,
			"printed":    waitUntilPrinted,
			"saveas":     saveAs,
			"french":     execFrench,
		},
		Setup: func(e *testscript.Env) error {
			own := e.T().(testing.TB)
			state := filepath.Join(e.WorkDir, "state")
			e.Values[testKey{}] = own
			e.Setenv("SAMPLES", samples)
			// testscript sets /no-home, which root can create and all runs would share.
			e.Setenv("HOME", own.TempDir())
			e.Setenv("NO_COLOR", "1")
			// This saves a quarter of the time of each program start.
			e.Setenv("GOGC", "400")
			e.Setenv("XDG_STATE_HOME", state)
			e.Vars = append(e.Vars, Events) // a script that checks the default output empties the variable
			e.Defer(func() { Sweep(own, filepath.Join(state, "roboconf", "sites"), e.WorkDir) })

			return prepare(e)
		},
	}
}

type testKey struct{}

// Test returns the testing.TB of a script, for use in script commands. Its Fatalf names the line of the script.
func Test(ts *testscript.TestScript) testing.TB {
	return scriptTest{ts.Value(testKey{}).(testing.TB), ts}
}

type scriptTest struct {
	testing.TB
	script *testscript.TestScript
}

func (t scriptTest) Fatalf(format string, args ...any) { t.script.Fatalf(format, args...) }

// waitUntilPrinted implements the script command "printed PATTERN FILE". It waits until a background program has
// written a match to the file. The file keeps all lines, so this also finds a state that only lasted a moment.
func waitUntilPrinted(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: printed PATTERN FILE")
	}

	awaitMatch(ts, args[0], func() (string, error) {
		text, _ := os.ReadFile(ts.MkAbs(args[1])) // The file may not exist yet.
		return string(text), nil
	})
}

// exitCannotRun is the exit code of roboconf when it cannot run, for example because there is no such deployment.
const exitCannotRun = 2

// repeatUntilMatch implements the script command "eventually PATTERN PROGRAM ARGUMENTS". It runs a program repeatedly
// until its output matches, so it only suits lasting states.
func repeatUntilMatch(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: eventually PATTERN PROGRAM ARGUMENTS")
	}

	// The output goes to files, so that the log of the script does not contain the output of every try.
	quietly := append([]string{"-c", `"$@" >"$TMPDIR/last.out" 2>"$TMPDIR/last.err"`, "sh"}, args[1:]...)
	last := filepath.Join(ts.Getenv("TMPDIR"), "last")
	awaitMatch(ts, args[0], func() (string, error) {
		exit, failed := errors.AsType[*exec.ExitError](ts.Exec("sh", quietly...))
		if failed && exit.ExitCode() >= exitCannotRun && len(ts.BackgroundCmds()) == 0 {
			return "", fmt.Errorf("%s cannot run: %s", args[1], ts.ReadFile(last+".err"))
		}
		return ts.ReadFile(last + ".out"), nil
	})
}

// awaitMatch waits until the text from read matches a pattern. It fails immediately if read fails, or if the script has
// background programs and all of them have exited.
func awaitMatch(ts *testscript.TestScript, pattern string, read func() (string, error)) {
	wanted, err := regexp.Compile(pattern)
	ts.Check(err)
	wait.Until(Test(ts), pattern, func() error {
		background := ts.BackgroundCmds()
		// Check this before reading, so that read sees everything that they did.
		exited := len(background) > 0 && !slices.ContainsFunc(background, isRunning)
		text, err := read()
		switch {
		case err != nil:
			return wait.Stop(err)
		case wanted.MatchString(text):
			return nil
		case exited:
			return wait.Stop(fmt.Errorf("all programs in the background have exited; the text is:\n%s", text))
		}

		return fmt.Errorf("the text is:\n%s", text)
	})
}

func isRunning(cmd *exec.Cmd) bool {
	return !errors.Is(cmd.Process.Signal(syscall.Signal(0)), os.ErrProcessDone)
}

// captureVariable implements the script command "capture NAME PATTERN". It sets a variable to the group that the
// pattern captures in the output of the last program.
func captureVariable(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: capture NAME PATTERN")
	}

	wanted, err := regexp.Compile(args[1])
	ts.Check(err)

	found := wanted.FindStringSubmatch(ts.ReadFile("stdout") + ts.ReadFile("stderr"))
	if len(found) != 2 {
		ts.Fatalf("nothing matches %s", args[1])
	}

	ts.Setenv(args[0], found[1])
}
