package access

import "testing"

// Scripts that read the link of the console keep getting it.
func TestOpenChoosesTheApplicationOnlyForPeople(t *testing.T) {
	for name, tt := range map[string]struct {
		options  openOptions
		path     string
		terminal bool
		want     bool
	}{
		"in a terminal": {terminal: true, want: true},
		"in a pipe":     {},
		"--app":         {options: openOptions{app: true, printOnly: true}, want: true},
		"--console":     {options: openOptions{console: true}, terminal: true},
		"--print":       {options: openOptions{printOnly: true}, terminal: true},
		"--view":        {options: openOptions{view: "logs"}, terminal: true},
		"--role":        {options: openOptions{role: "reader"}, terminal: true},
		"--direct":      {options: openOptions{direct: true}, terminal: true},
		"a path":        {path: "/web", terminal: true},
	} {
		if got := tt.options.wantsApplication(tt.path, tt.terminal); got != tt.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
