package appdir

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api"
)

// Selector names a deployment in the command lines that roboconf suggests, so that they work exactly as they are
// printed.
type Selector struct {
	Application string // quoted for the shell; "" for the current folder
	Environment string
}

// SelectorOf returns the selector of the application in a folder.
func SelectorOf(dir, environment string) Selector {
	dir = relativeToCurrent(cmp.Or(workspace.RootOf(dir), dir))
	if dir == "." {
		return Selector{Environment: environment}
	}
	return Selector{shellword.File(dir), environment}
}

// SelectorOfStatus returns the selector of a deployment.
func SelectorOfStatus(st api.Status) Selector { return SelectorOf(st.Source, st.Environment) }

// relativeToCurrent shortens the path of a folder that is the current one or below it.
func relativeToCurrent(dir string) string {
	current, err := os.Getwd()
	if err == nil {
		current, err = filepath.EvalSymlinks(current)
	}

	if short, relErr := filepath.Rel(current, dir); err == nil && relErr == nil && filepath.IsLocal(short) {
		return short
	}

	return dir
}

// Command returns the command line for a command that takes the application as its argument. words must already be
// quoted for the shell.
func (c Selector) Command(words string) string {
	return strings.TrimSpace("roboconf "+words+" "+c.Application) + c.environmentFlag(words)
}

// Removal returns the command that removes the deployment.
func (c Selector) Removal() string {
	if c.Environment == "" {
		return c.Command("down")
	}
	return c.Command("destroy")
}

// CommandWith returns the command line for a command that has arguments of its own, and so takes the application with
// -C. arguments must already be quoted for the shell.
func (c Selector) CommandWith(verb, arguments string) string {
	if c.Application != "" {
		verb += " -C " + c.Application
	}
	return "roboconf " + verb + c.environmentFlag(verb) + " " + arguments
}

// Apply returns the command line that applies the files: roboconf up for a lab, and roboconf deploy for an environment.
// flags are appended to it.
func (c Selector) Apply(flags ...string) string {
	words := []string{"deploy", "-e", c.Environment}
	if c.Environment == "" {
		words = []string{"up"}
	}
	return Selector{Application: c.Application}.Command(shellword.Join(append(words, flags...)...))
}

// Complete adds the deployment to each "roboconf do" command that a translated text of the manager suggests. Those
// commands are arguments of the manager's texts, so no translation changes them.
func (c Selector) Complete(text string) string {
	return strings.ReplaceAll(text, "roboconf do ", c.CommandWith("do", ""))
}

// commandsForServices are the suggested commands that ROBOCONF_ENV would turn from the lab to an environment.
var commandsForServices = []string{
	"status", "logs", "why", "exec", "run", "do", "restart", "stop", "start", "scale", "rollback", "releases", "open",
	"config", "volume",
}

// environmentFlag returns " -e ENVIRONMENT" for the command with which words begins. For a lab it returns "", unless
// the flag has to override ROBOCONF_ENV.
func (c Selector) environmentFlag(words string) string {
	verb, _, _ := strings.Cut(words, " ")

	switch {
	case c.Environment != "":
		return " -e " + shellword.Join(c.Environment)
	case os.Getenv(EnvironmentVariable) != "" && slices.Contains(commandsForServices, verb):
		return " -e " + Local
	}

	return ""
}
