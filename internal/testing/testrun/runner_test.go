package main

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/testenv"
)

// ran returns the events of a test that says something and ends.
func ran(test string, outcome action, said string) []event {
	return []event{
		{Action: actionRun, Test: test},
		{Action: actionOutput, Test: test, Output: "=== RUN   " + test + "\n"},
		{Action: actionOutput, Test: test, Output: "    a_test.go:7: " + said + "\n"},
		{Action: outcome, Test: test},
	}
}

// whole returns the events of a package whose tests all end.
func whole(tests ...[]event) []event {
	events := slices.Concat(tests...)
	if slices.ContainsFunc(events, func(e event) bool { return e.Action == actionFail }) {
		return append(events, event{Action: actionOutput, Output: "FAIL\n"}, event{Action: actionFail})
	}
	return append(events, event{Action: actionOutput, Output: "PASS\n"}, event{Action: actionPass})
}

// play gives a runner the events of one call of go test after the other. It returns the -run flags of the calls.
func play(t *testing.T, r runner, calls ...[]event) (ok bool, output string, selected []string) {
	t.Helper()

	var out strings.Builder
	r.out = &out

	if r.logDir == "" {
		r.logDir = t.TempDir()
	}

	r.goTest = func(w io.Writer, _ []string, flags ...string) (err error) {
		if len(calls) == 0 {
			t.Errorf("one call too many: %q", flags)
			return nil
		}

		for _, e := range calls[0] {
			e.Package = "p"
			if e.Action == actionFail {
				err = errors.New("exit status 1")
			}
			_ = json.NewEncoder(w).Encode(e) // the runner reads everything
		}

		calls = calls[1:]
		selected = append(selected, flags[min(1, len(flags)):]...)
		return err
	}

	ok = r.run([]string{"p"})

	if len(calls) > 0 {
		t.Errorf("%d calls are missing", len(calls))
	}

	return ok, out.String(), selected
}

const raceReport = `WARNING: DATA RACE
Write at 0x00c000187298 by goroutine 9:
  p.set()
      a.go:5 +0x276
  p.TestB.func1()
      a_test.go:12 +0x7e

Previous read at 0x00c000187298 by goroutine 8:
  p.get()
      b.go:7 +0x8d
`

func TestVerdict(t *testing.T) {
	good := ran("TestA", actionPass, "noise")
	bad := ran("TestB", actionFail, "got 1, want 2")
	crashed := event{Action: actionFail}
	for name, c := range map[string]struct {
		runner runner
		calls  [][]event
		ok     bool
		want   string
	}{
		"passed":   {runner{}, [][]event{whole(good)}, true, "ok    p 0.0s\n1 passed, 0 failed, 0 skipped\n"},
		"times":    {runner{showTimes: true}, [][]event{whole(good)}, true, "0s  p TestA\n1 passed"},
		"no retry": {runner{}, [][]event{whole(good, bad)}, false, "got 1, want 2\nFAIL  p 0.0s\nFAILED p TestB"},
		"no test":  {runner{}, [][]event{whole()}, false, "no test ran"},
		"flaky": {
			runner{maxFailuresToRetry: 2},
			[][]event{whole(bad), whole(ran("TestB", actionPass, ""))},
			true, "FLAKY\n  p TestB: failed after 0.0s, then passed",
		},
		"twice":     {runner{maxFailuresToRetry: 2}, [][]event{whole(bad), whole(bad)}, false, "then did not pass"},
		"not found": {runner{maxFailuresToRetry: 2}, [][]event{whole(bad), whole()}, false, "then did not pass"},
		"too many": {
			runner{maxFailuresToRetry: 2}, [][]event{
				whole(bad, ran("TestC", actionFail, ""), ran("TestD", actionFail, "")),
			}, false, "3 failed",
		},
		"panic": {
			runner{maxFailuresToRetry: 2},
			[][]event{append(ran("TestB", actionFail, "panic"), crashed)},
			false, "FAILED p as a whole",
		},
		"data race": {
			runner{maxFailuresToRetry: 2},
			[][]event{whole(ran("TestB", actionFail, raceReport))},
			false, "write at a.go:5, read at b.go:7",
		},
		"timeout": {
			runner{maxFailuresToRetry: 2},
			[][]event{append(ran("TestB", "", "timed out"), crashed)},
			false, "TestB did not end:\n    a_test.go:7: timed out",
		},
		"no subtest": {
			runner{}, [][]event{
				whole(good, []event{{Action: actionOutput, Output: "testing: warning: no tests to run\n"}}),
			}, false, "no test ran",
		},
		"flaky sum": {
			runner{maxFailuresToRetry: 2}, [][]event{
				whole(good, bad), whole(ran("TestB", actionPass, "")),
			}, true, "2 passed, 0 failed",
		},
		"no end": {
			runner{maxFailuresToRetry: 2},
			[][]event{slices.Concat(whole(bad), ran("TestC", "", ""))},
			false, "p TestC did not end",
		},
		"no build": {
			runner{maxFailuresToRetry: 2}, [][]event{{
				{Action: actionBuildOutput, Output: "a.go:1: undefined\n"}, crashed,
			}}, false, "a.go:1: undefined",
		},
		"skip": {
			runner{},
			[][]event{whole(ran("TestS", actionSkip, "not today"))},
			true, "skip  p TestS: not today\n0 passed, 0 failed, 1 skipped",
		},
		"need": {
			runner{strictSkips: true},
			[][]event{whole(ran("TestS", actionSkip, "needs podman: none"))},
			true, "skip  p TestS: needs podman",
		},
		"other skip": {
			runner{strictSkips: true},
			[][]event{whole(ran("TestA/b", actionSkip, "not today"), good)},
			false, "FAILED p TestA/b: skipped",
		},
	} {
		t.Run(name, func(t *testing.T) {
			ok, output, _ := play(t, c.runner, c.calls...)
			if ok != c.ok || !strings.Contains(output, c.want) || strings.Contains(output, "noise") {
				t.Errorf("passed: %v, want %v and %q in:\n%s", ok, c.ok, c.want, output)
			}
		})
	}
}

func TestOnlyTheFailedSubtestRunsAgain(t *testing.T) {
	first := whole(ran("TestA/up", actionPass, ""), ran("TestA/a+b", actionFail, ""), ran("TestA", actionFail, ""))
	ok, output, selected := play(t, runner{maxFailuresToRetry: 1}, first,
		whole(ran("TestA/a+b", actionPass, ""), ran("TestA", actionPass, "")))
	if want := []string{`-run=^TestA$/^a\+b$`}; !ok || !slices.Equal(selected, want) {
		t.Errorf("passed: %v, ran %q, want %q\n%s", ok, selected, want, output)
	}
}

func TestLostRequestsGetNoSecondTry(t *testing.T) {
	for _, marked := range []string{"TestA", "TestA/up", "TestA/up/first"} {
		events := slices.Concat(ran("TestA/up/first", actionPass, ""),
			ran("TestA/up", actionFail, "3 requests failed"), ran("TestA", actionFail, ""))
		events = append(events, event{Action: actionAttribute, Test: marked, Key: testenv.NoRetryKey, Value: "true"})
		if ok, output, _ := play(t, runner{maxFailuresToRetry: 2}, whole(events)); ok {
			t.Errorf("it passes with the attribute on %s:\n%s", marked, output)
		}
	}
}

func TestLongOutputIsCutAndKept(t *testing.T) {
	logs := t.TempDir()
	said := "first\n" + strings.Repeat("between\n", 500) + "last"
	_, output, _ := play(t, runner{logDir: logs}, whole(ran("TestB", actionFail, said)))
	if strings.Count(output, "\n") > maxShownLines+10 ||
		!strings.Contains(output, "first\n") || !strings.Contains(output, "last\n") {
		t.Errorf("it prints:\n%s", output)
	}

	files, _ := filepath.Glob(filepath.Join(logs, "TestB", "*"))
	if len(files) != 1 {
		t.Fatalf("kept: %q", files)
	}

	if kept, err := os.ReadFile(files[0]); !strings.Contains(string(kept), said) ||
		!strings.Contains(output, files[0]) {
		t.Errorf("%s has %d bytes, %v", files[0], len(kept), err)
	}
}
