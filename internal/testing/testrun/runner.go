package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/testing/testenv"
)

const (
	// maxShownLines is how many lines of a failed test's output are printed.
	maxShownLines = 80
	// slowSeconds is the duration above which a test is reported as slow.
	slowSeconds = 10
)

// runner runs go test, retries failed tests and prints the results.
type runner struct {
	out io.Writer
	// logDir is the folder for the output of failed tests.
	logDir string
	// maxFailuresToRetry is the largest number of failed tests for which each of them is run once more.
	maxFailuresToRetry int
	verbose            bool
	// strictSkips fails the run if a test is skipped for another reason than a missing need.
	strictSkips bool
	// showTimes adds the times of packages and slow tests to the summary.
	showTimes bool
	// goTest runs go test -json and writes its output to events.
	goTest func(events io.Writer, packages []string, flags ...string) error
}

// run runs the tests of packages, retries the failed ones where that is allowed, and prints a summary. It returns true
// if the run counts as passed.
func (r *runner) run(packages []string) bool {
	rs, err := r.runOnce(packages)
	failures := rs.failures()
	broken := rs.brokenPackages()
	skips := rs.testsWithOutcome(actionSkip)

	ok := err == nil
	passCount := rs.countPassed()
	if len(broken) == 0 && len(rs.testsWithOutcome("")) == 0 &&
		len(failures) > 0 && len(failures) <= r.maxFailuresToRetry &&
		!slices.ContainsFunc(failures, rs.forbidsRetry) {
		stillFailing := r.retryFailures(failures)
		ok = len(stillFailing) == 0
		passCount = passCount + len(failures) - len(stillFailing)
		failures = stillFailing
	}

	if r.showTimes {
		rs.printTimes(r.out)
	}

	ok = r.printSkips(skips) && ok

	for _, f := range failures {
		fmt.Fprintf(r.out, "FAILED %s, see %s\n", f, r.outputDir(f))
	}

	for _, p := range broken {
		if accesses, raced := rs.findDataRace(p.pkg); raced {
			fmt.Fprintf(r.out, "FAILED %s by a data race, which fails all tests that run beside it: %s\n",
				p, strings.Join(accesses, ", "))
			continue
		}
		fmt.Fprintf(r.out, "FAILED %s as a whole, so some of its tests may not have run; see %s\n", p, r.outputDir(p))
	}

	if unfinished := rs.testsWithOutcome(""); !ok && len(unfinished) > 0 {
		fmt.Fprintf(r.out, "FAILED because %s did not end, and did not clean up (docs/dev/tests.md)\n",
			summarizeNames(unfinished))
	}

	failCount := len(failures) + len(broken)
	if ok && passCount+failCount+len(skips) == 0 {
		fmt.Fprintln(r.out, "FAILED because no test ran")
		ok = false
	}

	fmt.Fprintf(r.out, "%d passed, %d failed, %d skipped\n", passCount, failCount, len(skips))
	return ok
}

// summarizeNames returns the name of the first test, followed by the number of other tests if there are any.
func summarizeNames(list []*result) string {
	if len(list) == 1 {
		return list[0].String()
	}
	return fmt.Sprintf("%s and %d more", list[0], len(list)-1)
}

// runOnce runs go test, prints its progress, and returns the results with the error of the command.
func (r *runner) runOnce(packages []string, flags ...string) (*results, error) {
	in, out := io.Pipe()
	ended := make(chan error, 1)
	go func() {
		ended <- r.goTest(out, packages, flags...)
		_ = out.Close()
	}()

	rs := &results{}
	lines := bufio.NewReader(in)
	for {
		line, err := lines.ReadBytes('\n')
		var e event
		if json.Unmarshal(line, &e) != nil {
			e = event{Action: actionBuildOutput, Output: string(line)}
		}
		if e.Action == actionBuildOutput || r.verbose {
			fmt.Fprint(r.out, e.Output)
		}
		if e.Package != "" {
			r.printResult(rs, rs.addEvent(e))
		}

		if err != nil {
			return rs, <-ended
		}
	}
}

// printResult prints a completed result if it is a failure, a passed package or a slow test. It does nothing if done is
// nil. It appends the output of unfinished tests to the output of their failed package.
func (r *runner) printResult(rs *results, done *result) {
	switch {
	case done == nil:
	case done.outcome == actionFail:
		// After a timeout, the reason is in the output of the unfinished tests.
		if done.test == "" {
			for _, unfinished := range rs.testsWithOutcome("") {
				if unfinished.pkg == done.pkg && len(unfinished.output) > 0 {
					done.output = fmt.Appendf(done.output, "%s did not end:\n%s", unfinished.test, unfinished.output)
				}
			}
		}
		r.printFailure(done, done.test != "" || slices.Contains(rs.brokenPackages(), done))
	case done.outcome != actionPass || r.verbose:
	case done.test == "":
		fmt.Fprintf(r.out, "ok    %s %.1fs\n", done, done.seconds)
	case done.seconds > slowSeconds && !strings.Contains(done.test, "/"):
		fmt.Fprintf(r.out, "slow  %s %.1fs\n", done, done.seconds)
	}
}

// printFailure prints the name of a failed test or package. If withOutput is true, it also saves the output in a file
// and prints it, shortened to maxShownLines. In verbose mode, the output has already been printed.
func (r *runner) printFailure(f *result, withOutput bool) {
	fmt.Fprintf(r.out, "FAIL  %s %.1fs\n", f, f.seconds)

	if !withOutput {
		return
	}

	file, err := r.saveOutput(f)
	if err != nil {
		fmt.Fprintln(r.out, "keep the output:", err)
	}

	if r.verbose {
		return
	}

	lines := slices.Collect(strings.Lines(string(f.output)))
	if cut := len(lines) - maxShownLines; cut > 0 && err == nil {
		lines = slices.Replace(lines, maxShownLines/4, maxShownLines/4+cut,
			fmt.Sprintf("    [%d more lines in %s]\n", cut, file))
	}

	fmt.Fprint(r.out, strings.Join(lines, ""))
}

// outputDir returns the folder for the output of a failed test or package, next to the logs of testenv.KeepLogs.
func (r *runner) outputDir(f *result) string {
	if f.test == "" {
		return filepath.Join(r.logDir, testenv.FileName(f.String()))
	}
	return filepath.Join(r.logDir, testenv.FileName(f.test))
}

// saveOutput writes the output of a failed test or package to a new file, and returns its path.
func (r *runner) saveOutput(f *result) (file string, err error) {
	if err := os.MkdirAll(r.outputDir(f), 0o755); err != nil {
		return "", err
	}

	// The name is unique, so that a second failure does not overwrite the first.
	out, err := os.CreateTemp(r.outputDir(f), "output-*.txt")
	if err != nil {
		return "", err
	}
	defer out.Close()

	_, err = out.Write(f.output)
	return out.Name(), err
}

// retryFailures runs each failed test once more, on its own, and prints both results. It returns the tests that did not
// pass the second time either.
func (r *runner) retryFailures(failures []*result) (stillFailing []*result) {
	var summary strings.Builder
	for _, f := range failures {
		fmt.Fprintf(r.out, "again %s\n", f)
		levels := strings.Split(f.test, "/")
		for i, name := range levels {
			levels[i] = "^" + regexp.QuoteMeta(name) + "$"
		}

		rs, err := r.runOnce([]string{f.pkg}, "-count=1", "-run="+strings.Join(levels, "/"))
		second := "did not pass"
		if got := rs.byName[[2]string{f.pkg, f.test}]; err == nil && got != nil && got.outcome == actionPass {
			second = fmt.Sprintf("passed in %.1fs", got.seconds)
		} else {
			stillFailing = append(stillFailing, f)
		}

		fmt.Fprintf(&summary, "  %s: failed after %.1fs, then %s alone; see %s\n", f, f.seconds, second, r.outputDir(f))
	}

	fmt.Fprintf(r.out, "FLAKY\n%s", summary.String())
	return stillFailing
}

// missingNeedPattern matches the message of testenv.Missing.
var missingNeedPattern = regexp.MustCompile(`^needs [a-z0-9-]+: `)

// printSkips prints the skipped tests, grouped by reason. It returns true if all skips are allowed.
func (r *runner) printSkips(skips []*result) (allowed bool) {
	allowed = true
	byReason := map[string][]*result{}
	for _, s := range skips {
		byReason[s.skipReason()] = append(byReason[s.skipReason()], s)
	}

	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		tests := summarizeNames(byReason[reason])

		if r.strictSkips && !missingNeedPattern.MatchString(reason) {
			allowed = false
			fmt.Fprintf(r.out, "FAILED %s: skipped, which %s allows only for a missing need: %s\n",
				tests, testenv.Env, reason)
			continue
		}

		fmt.Fprintf(r.out, "skip  %s: %s\n", tests, reason)
	}

	return allowed
}
