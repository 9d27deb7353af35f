package main

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/testing/testenv"
)

// action is the kind of an event of go test -json (go doc cmd/test2json, go help buildjson).
type action string

const (
	actionRun         action = "run"
	actionOutput      action = "output"
	actionAttribute   action = "attr"
	actionBuildOutput action = "build-output"
	actionPass        action = "pass"
	actionFail        action = "fail"
	actionSkip        action = "skip"
)

// event is one line of the output of go test -json.
type event struct {
	Action        action
	Package, Test string
	Output        string
	Key, Value    string  // set for actionAttribute
	Elapsed       float64 // seconds
}

// result is the result of a test, or of a whole package if test is empty.
type result struct {
	pkg, test string
	// outcome is actionPass, actionFail or actionSkip. It is empty while the test is running.
	outcome action
	// seconds is the elapsed time, excluding the time in queued.
	seconds float64
	// queued is how long the test waited for a slot, according to its attribute "queued".
	queued time.Duration
	// noRetry is true if the test has called testenv.NoRetry.
	noRetry bool
	output  []byte
}

// String returns the package path without the module's prefix, followed by the name of the test.
func (r *result) String() string {
	return strings.TrimSpace(strings.TrimPrefix(r.pkg, "github.com/roboconf/workbench/") + " " + r.test)
}

// logMessagePattern matches the first line of a message that a test has logged.
var logMessagePattern = regexp.MustCompile(`(?m)^\s+\S+\.go:\d+: (.*)$`)

// skipReason returns the first line of the last message that the test has logged.
func (r *result) skipReason() string {
	all := logMessagePattern.FindAllSubmatch(r.output, -1)
	for _, message := range slices.Backward(all) {
		if len(message[1]) > 0 {
			return string(message[1])
		}
	}
	return "no reason given"
}

// results collects the results of one run of go test.
type results struct {
	list []*result
	// keyed by package and test name
	byName map[[2]string]*result
}

// addEvent records an event. It returns the result of the test or package that the event completes, or nil for any
// other event.
func (rs *results) addEvent(e event) *result {
	key := [2]string{e.Package, e.Test}
	r := rs.byName[key]
	if r == nil || e.Action == actionRun { // With -count, a test runs several times.
		r = &result{pkg: e.Package, test: e.Test}
		if rs.byName == nil {
			rs.byName = map[[2]string]*result{}
		}
		rs.byName[key] = r
		rs.list = append(rs.list, r)
	}

	switch e.Action {
	case actionOutput:
		if !strings.HasPrefix(e.Output, "=== ") {
			r.output = append(r.output, e.Output...)
		}
	case actionAttribute:
		switch e.Key {
		case "queued":
			r.queued, _ = time.ParseDuration(e.Value) // An invalid duration counts as 0.
		case testenv.NoRetryKey:
			r.noRetry = true
		}
	case actionPass, actionFail, actionSkip:
		r.outcome = e.Action
		r.seconds = max(0, e.Elapsed-r.queued.Seconds())
		return r
	}

	return nil
}

// testsWithOutcome returns the tests and subtests that have the given outcome. The empty outcome selects the unfinished
// tests.
func (rs *results) testsWithOutcome(outcome action) []*result {
	return slices.DeleteFunc(slices.Clone(rs.list), func(r *result) bool {
		return r.test == "" || r.outcome != outcome
	})
}

// countPassed returns how many tests passed, without subtests. A test does not count if -run matched none of its
// subtests, which package testing reports with a warning.
func (rs *results) countPassed() int {
	return len(slices.DeleteFunc(rs.testsWithOutcome(actionPass), func(r *result) bool {
		pkg := rs.byName[[2]string{r.pkg, ""}]
		return strings.Contains(r.test, "/") ||
			(pkg != nil && bytes.Contains(pkg.output, []byte("warning: no tests to run")))
	}))
}

// failures returns the failed tests, except those with a failed subtest.
func (rs *results) failures() []*result {
	all := rs.testsWithOutcome(actionFail)
	return slices.DeleteFunc(slices.Clone(all), func(r *result) bool {
		return slices.ContainsFunc(all, func(sub *result) bool {
			return sub.pkg == r.pkg &&
				strings.HasPrefix(sub.test, r.test+"/")
		})
	})
}

// forbidsRetry reports whether the failed test, one of its parents or one of its subtests has called testenv.NoRetry.
func (rs *results) forbidsRetry(failure *result) bool {
	return slices.ContainsFunc(rs.list, func(r *result) bool {
		return r.noRetry && r.pkg == failure.pkg &&
			(strings.HasPrefix(failure.test+"/", r.test+"/") || strings.HasPrefix(r.test, failure.test+"/"))
	})
}

// brokenPackages returns the packages that failed for another reason than a failed check: a build error, a panic, a
// timeout or a data race. Retrying their failed tests would hide that reason, or the tests that never ran.
func (rs *results) brokenPackages() (list []*result) {
	for _, p := range rs.list {
		if p.test != "" || p.outcome != actionFail {
			continue
		}

		finished := slices.Contains(strings.Split(string(p.output), "\n"), "FAIL") // the last line of testing.M.Run
		blamed := slices.ContainsFunc(rs.testsWithOutcome(actionFail), func(r *result) bool { return r.pkg == p.pkg })
		if _, raced := rs.findDataRace(p.pkg); !finished || !blamed || raced {
			list = append(list, p)
		}
	}

	return list
}

// raceAccessPattern matches one of the two memory accesses in a report of the race detector, with the source position
// of its first stack frame (Data Race Detector, "Report Format").
var raceAccessPattern = regexp.MustCompile(`(?mi)^\s*(?:previous )?(?:atomic )?(read|write) at .*\n.*\n\s*(\S+)`)

// findDataRace returns descriptions of the two memory accesses of the first data race that was reported in a package.
func (rs *results) findDataRace(pkg string) (accesses []string, found bool) {
	for _, r := range rs.list {
		if _, report, found := strings.Cut(string(r.output), "WARNING: DATA RACE"); found && r.pkg == pkg {
			for _, a := range raceAccessPattern.FindAllStringSubmatch(report, 2) {
				accesses = append(accesses, strings.ToLower(a[1])+" at "+a[2])
			}
			return accesses, true
		}
	}

	return nil, false
}
