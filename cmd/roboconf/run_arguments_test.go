package main

import (
	"cmp"
	"strings"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
)

func TestFlagsAfterTheCommandOfRunBelongToIt(t *testing.T) {
	s := cli.Streams{}
	root := rootCommand(s, newHost(s.Report))

	for typed, want := range map[string]string{
		"run --rm -it web ls -l":                 "run --rm -it web -- ls -l",
		"run -u root web --no-deps grep -- -e x": "run -u root web --no-deps -- grep -- -e x",
		"-e prod run -e A=b web app --at home":   "run -e prod -e A=b web -- app --at home",

		// These lines had a meaning before, or have no command.
		"run backup --at prod --wait 5m": "",
		"run grow size=big --plan":       "",
		"run tool -- --help":             "",
	} {
		if got := strings.Join(prepareArguments(root, strings.Fields(typed)), " "); got != cmp.Or(want, typed) {
			t.Errorf("%s: got %s, want %s", typed, got, cmp.Or(want, typed))
		}
	}
}
