package appdir

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api"
)

// Selector names a deployment in the commands that the program advises, so that they work as they are printed.
type Selector struct {
	Application string // a word for the shell; "" for the current folder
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

// Command returns a command that takes the application as its argument. The words are quoted already.
func (c Selector) Command(words string) string {
	return strings.TrimSpace("roboconf "+words+" "+c.Application) + c.at()
}

// Removal returns the command that removes the deployment.
func (c Selector) Removal() string {
	if c.Environment == "" {
		return c.Command("down")
	}
	return c.Command("destroy")
}

// CommandWith returns a command that has arguments of its own, which are quoted already.
func (c Selector) CommandWith(verb, arguments string) string {
	if c.Application != "" {
		verb += " --site " + c.Application
	}
	return "roboconf " + verb + c.at() + " " + arguments
}

// Apply returns the command that applies the files, with flags.
func (c Selector) Apply(flags ...string) string {
	words := []string{"push", "--to", c.Environment}
	if c.Environment == "" {
		words = []string{"up"}
	}
	return Selector{Application: c.Application}.Command(shellword.Join(append(words, flags...)...))
}

// Complete names the deployment in the operations that a finished text of the manager advises.
// Those commands are arguments of its texts, so no translation changes them.
func (c Selector) Complete(text string) string {
	return strings.ReplaceAll(text, "roboconf do ", c.CommandWith("do", ""))
}

func (c Selector) at() string {
	if c.Environment == "" {
		return ""
	}
	return " --at " + shellword.Join(c.Environment)
}
