package main

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
)

func TestFlagsAfterTheProgramBelongToIt(t *testing.T) {
	s := cli.Streams{}
	root := rootCommand(s, newHost(s.Report))

	for typed, want := range map[string]string{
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
	} {
		if want == "" {
			want = typed
		}

		if got := strings.Join(prepareArguments(root, strings.Fields(typed)), " "); got != want {
			t.Errorf("%s: got %s, want %s", typed, got, want)
		}
	}
}
