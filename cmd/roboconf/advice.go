package main

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api"
)

// selector names a deployment in the commands that the program advises, so that they work as they are printed.
type selector struct {
	application string // a word for the shell; "" for the current folder
	environment string
}

// selectorOf returns the selector of the application in a folder.
func selectorOf(dir, environment string) selector {
	dir = relativeToCurrent(cmp.Or(workspace.RootOf(dir), dir))
	if dir == "." {
		return selector{environment: environment}
	}
	return selector{shellword.File(dir), environment}
}

func selectorOfStatus(st api.Status) selector { return selectorOf(st.Source, st.Environment) }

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

// command returns a command that takes the application as its argument. The words are quoted already.
func (c selector) command(words string) string {
	return strings.TrimSpace("roboconf "+words+" "+c.application) + c.at()
}

// removal returns the command that removes the deployment.
func (c selector) removal() string {
	if c.environment == "" {
		return c.command("down")
	}
	return c.command("destroy")
}

// commandWith returns a command that has arguments of its own, which are quoted already.
func (c selector) commandWith(verb, arguments string) string {
	if c.application != "" {
		verb += " --site " + c.application
	}
	return "roboconf " + verb + c.at() + " " + arguments
}

// apply returns the command that applies the files, with flags.
func (c selector) apply(flags ...string) string {
	words := []string{"push", "--to", c.environment}
	if c.environment == "" {
		words = []string{"up"}
	}
	return selector{application: c.application}.command(shellword.Join(append(words, flags...)...))
}

// complete names the deployment in the operations that a text of the manager advises.
func (c selector) complete(text string) string {
	return strings.ReplaceAll(text, "roboconf do ", c.commandWith("do", ""))
}

func (c selector) at() string {
	if c.environment == "" {
		return ""
	}
	return " --at " + shellword.Join(c.environment)
}
