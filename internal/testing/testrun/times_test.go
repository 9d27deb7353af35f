package main

import (
	"fmt"
	"strings"
	"testing"
)

func timesOf(events ...event) string {
	var rs results
	for _, e := range events {
		rs.addEvent(e)
	}

	var out strings.Builder
	rs.printTimes(&out)
	return out.String()
}

func TestTimes(t *testing.T) {
	got := timesOf(
		event{Action: actionPass, Package: "e2e/new", Test: "TestSerial/part", Elapsed: 8},
		event{Action: actionPass, Package: "e2e/new", Test: "TestSerial", Elapsed: 9},
		event{Action: actionAttribute, Package: "e2e/new", Test: "TestScripts/up", Key: "queued", Value: "1m0s"},
		event{Action: actionPass, Package: "e2e/new", Test: "TestScripts/up", Elapsed: 72},
		event{Action: actionPass, Package: "e2e/new", Test: "TestScripts"},
		event{Action: actionOutput, Package: "e2e/new", Output: "testrun: 41.2s of CPU\n"},
		event{Action: actionPass, Package: "e2e/new", Elapsed: 81},
		event{Action: actionPass, Package: "e2e", Elapsed: 1},
		event{Action: actionPass, Package: "model", Elapsed: 600},
		event{Action: actionPass, Package: "quick", Elapsed: 2},
		event{Action: actionSkip, Package: "e2e/without/tests"},
	)

	const want = `time     wall     CPU  budget  package
time     600s      0s          model
time      81s     41s     30s  e2e/new is OVER ITS BUDGET
time       1s      0s     30s  e2e
time       2s      0s          1 more
time     wall  slowest tests
time      12s  e2e/new TestScripts/up
time       9s  e2e/new TestSerial
time       0s  e2e/new TestScripts
`

	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestOnlyTheSlowestTestsAreListed(t *testing.T) {
	var events []event
	for n := range maxSlowestTests + 1 {
		events = append(events, event{
			Action:  actionPass,
			Package: "p",
			Test:    fmt.Sprint("Test", n),
			Elapsed: float64(n),
		})
	}

	if got := timesOf(events...); strings.Count(got, "p Test") != maxSlowestTests || strings.Contains(got, "Test0") {
		t.Errorf("it prints:\n%s", got)
	}
}
