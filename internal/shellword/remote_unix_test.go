//go:build unix

package shellword

import (
	"os/exec"
	"strings"
	"testing"
)

// Login shells pass on the same words. Those that this host lacks are covered by the characters of the line.
func TestRemote(t *testing.T) {
	for _, words := range [][]string{
		{"a b", "it's", "", "$HOME", "a=b", "%1"},
		{"if ! x\nthen", `\n\\ \0041 %s`, "it's", "é\n"},
	} {
		line := Remote(append([]string{"printf", "%s|"}, words...)...)
		if strings.ContainsAny(line, "\n!") || strings.Contains(line, `\\`) {
			t.Errorf("tcsh or fish would read %q differently", line)
		}

		for _, shell := range []string{"sh", "bash", "tcsh", "fish", "zsh"} {
			if _, err := exec.LookPath(shell); err != nil {
				continue
			}

			said, err := exec.CommandContext(t.Context(), shell, "-c", line).Output()
			if want := strings.Join(words, "|") + "|"; err != nil || string(said) != want {
				t.Errorf("%s prints %q, %v, want %q", shell, said, err, want)
			}
		}
	}
}
