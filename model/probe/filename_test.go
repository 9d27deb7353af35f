package probe

import (
	"slices"
	"testing"

	"github.com/roboconf/workbench/model/diag"
)

func TestFileNamesThatAreProbablyNotMeant(t *testing.T) {
	for want, lines := range map[bool][]string{
		true: {
			"Delete if exist /tmp/a", "Notify if exists /tmp/a",
			"Notify if not exist a.pid", "Delete if exists: /tmp/a",
			"Remove /tmp/a", "Delete a.pid", "Check /tmp/a THAT exists",
			"/tmp/a exists", `"/tmp/a"`, "'/tmp/a'", "“/tmp/a”",
			`Delete if exists "/tmp/a"`, `Notify if not exists "a b"`, "/tmp/a # full", "/tmp/a // full", "/tmp/a;",
			"/tmp/*.lock", "~/a", "$HOME/a",
		},
		false: {
			"/tmp/a", "/tmp/my file", "my folder/a", "a.pid", "%TMP%/a",
			"/tmp/a#1", "/tmp/it's", "delete.me", "{{ dir }} /a",
			"Delete if exists /tmp/a b", "notify IF not exists ./a",
		},
	} {
		for _, line := range lines {
			f := Parse("p", "[EVENT file e]\n"+line, nil)
			got := slices.ContainsFunc(f.Problems, func(p diag.Problem) bool { return p.Code == diag.XProbeFileName })
			if got != want || !f.Sections[0].Valid {
				t.Errorf("%s: got %v", line, f.Problems)
			}
		}
	}
}
