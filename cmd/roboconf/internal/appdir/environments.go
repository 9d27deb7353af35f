package appdir

import (
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/setup"
)

// EnvironmentVariable is the variable that gives -e its default.
const EnvironmentVariable = "ROBOCONF_ENV"

// Local is the value of -e that stands for this computer.
const Local = "local"

// AddCommand returns the command line that adds an environment, with all possible values of --on. name must already be
// quoted for the shell.
func AddCommand(dir, name string) string {
	return SelectorOf(dir, "").Command("env add "+name) + " --on " + KindNames("|")
}

// KindNames returns the possible values of the flag --on, joined by separator.
func KindNames(separator string) string {
	var names []string
	for _, k := range setup.Kinds() {
		names = append(names, k.Name)
	}
	return strings.Join(names, separator)
}

// EnvironmentsOf returns a text for an error message that lists the environments of an application, or says how to add
// one.
func EnvironmentsOf(dir string) i18n.Text {
	if list := environment.List(dir); list != nil {
		return i18n.Textf("its environments are: %s", strings.Join(list, ", "))
	}
	return i18n.Textf("it has no environment yet; to add one, run: %s", AddCommand(dir, "NAME"))
}
