// Package external builds the command that opens a file in the user's editor.
package external

import (
	"cmp"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// Chosen returns the user's editor command: $VISUAL, else $EDITOR, or "" if neither is set.
func Chosen(getenv func(string) string) string {
	return cmp.Or(strings.TrimSpace(getenv("VISUAL")), strings.TrimSpace(getenv("EDITOR")))
}

// Editor returns the command that opens a file at a line, and the name of the editor. file is an absolute path, and
// line is 0 for no particular line. As with git, the environment variable may contain arguments and quotes.
func Editor(getenv func(string) string, file string, line int) (cmd *exec.Cmd, name string) {
	chosen := cmp.Or(Chosen(getenv), "vi")
	words := strings.Fields(chosen)
	name = words[0]
	if chosen[0] == '"' || chosen[0] == '\'' {
		name, _, _ = strings.Cut(chosen[1:], chosen[:1])
	}

	args := editorArgs(strings.TrimSuffix(filepath.Base(name), ".exe"), file, line)

	if strings.ContainsAny(chosen, `"'\$~`) {
		return exec.Command("sh", append([]string{"-c", chosen + ` "$@"`, name}, args...)...), name
	}

	return exec.Command(name, append(words[1:], args...)...), name
}

// editorArgs returns the arguments with which an editor opens a file at a line. +LINE is the convention of vi, Emacs
// and nano.
func editorArgs(program, file string, line int) []string {
	if line == 0 {
		return []string{file}
	}

	n := strconv.Itoa(line)
	switch program {
	case "code", "code-insiders", "codium", "cursor":
		return []string{"--goto", file + ":" + n}
	case "subl", "zed", "hx", "helix":
		return []string{file + ":" + n}
	case "idea", "pycharm", "goland", "webstorm", "phpstorm", "rubymine", "kate", "mate":
		return []string{"--line", n, file}
	}

	return []string{"+" + n, file}
}
