package session

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/plugin/service"
)

// resolveCommand returns the file and the arguments that run the user's command. Without a command, they run the client
// of the instance, or else a shell.
func resolveCommand(instance service.ExecContext, args []string) (file string, _ []string, err error) {
	if len(args) == 0 || instance.Setup != "" {
		shell, err := findShell(instance)
		if err != nil {
			return "", nil, err
		}

		// $0 is as in a script of the recipe. Bash reads ~/.bashrc if SSH_CLIENT is set (bash(1), INVOCATION).
		script := func(text string) []string {
			words := []string{shell, "-c", text, filepath.Join(instance.Recipe, "scripts", "exec")}
			if filepath.Base(shell) == "bash" {
				return slices.Insert(words, 1, "--norc")
			}
			return words
		}

		switch {
		case len(args) > 0:
		case instance.Client != "":
			args = script(instance.Client)
		default:
			args = []string{shell} // no login shell, because /etc/profile replaces PATH
		}

		if instance.Setup != "" {
			args = append(script("set -e\n"+instance.Setup+"\nexec \"$@\""), args...)
		}
	}

	file, err = program.LookPath(args[0], instance.Dir, instance.Env)
	switch {
	case err != nil && strings.Contains(args[0], " "):
		err = i18n.Errorf("there is no program %q; for a line of a shell, write: -- sh -c 'LINE'", args[0])
	case err != nil:
		err = i18n.Errorf("the program %s is missing, or is not executable", args[0])
	}

	return file, args, err
}

func findShell(instance service.ExecContext) (string, error) {
	for _, name := range []string{"bash", "sh", "/bin/sh"} {
		if file, err := program.LookPath(name, instance.Dir, instance.Env); err == nil {
			return file, nil
		}
	}
	return "", i18n.Errorf("its image has no shell; name one of its programs after --")
}
