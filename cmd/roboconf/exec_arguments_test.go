package main

import (
	"cmp"
	"strings"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
)

func TestFlagsAfterTheProgramBelongToIt(t *testing.T) {
	checkPreparedArguments(t, map[string]string{
		"exec web ls -l":                         "exec web ls -- -l",
		"exec -it web sh -c x":                   "exec -it web sh -- -c x",
		"exec -itu root -w /tmp web ls --help":   "exec -itu root -w /tmp web ls -- --help",
		"-e prod exec -e A=b web grep -e x -- y": "exec -e prod -e A=b web grep -- -e x -- y",
		"exec web --index 2 ls -l":               "exec web --index 2 ls -- -l",
		"shell web mysql -e x":                   "shell web mysql -- -e x",

		// These lines had a meaning before.
		"exec web -- ls -l":         "",
		"exec web ls -- -l":         "",
		"exec web ls --at prod":     "",
		"exec web --at prod -- ls":  "",
		"shell /vm id --site=shop":  "",
		"logs web haproxy --follow": "",
	})
}

func TestFlagsAfterTheCommandOfRunBelongToIt(t *testing.T) {
	checkPreparedArguments(t, map[string]string{
		"run --rm -it web ls -l":                 "run --rm -it web -- ls -l",
		"run -u root web --no-deps grep -- -e x": "run -u root web --no-deps -- grep -- -e x",
		"-e prod run -e A=b web app --at home":   "run -e prod -e A=b web -- app --at home",

		// These lines had a meaning before, or have no command.
		"run backup --at prod --wait 5m": "",
		"run grow size=big --plan":       "",
		"run tool -- --help":             "",
	})
}

// checkPreparedArguments checks how each command line is rewritten before it is parsed. An empty result means that the
// line stays as it is.
func checkPreparedArguments(t *testing.T, lines map[string]string) {
	t.Helper()

	s := cli.Streams{}
	root := rootCommand(s, newHost(s.Report))

	for typed, want := range lines {
		want = cmp.Or(want, typed)

		if got := strings.Join(prepareArguments(root, strings.Fields(typed)), " "); got != want {
			t.Errorf("%s: got %s, want %s", typed, got, want)
		}
	}
}
