package appdir

import (
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/setup"
)

// AddCommand returns the command that adds an environment, with its kinds. name is quoted already.
func AddCommand(dir, name string) string {
	return SelectorOf(dir, "").Command("env add "+name) + " --on " + KindNames("|")
}

// KindNames returns the values of --on.
func KindNames(separator string) string {
	var names []string
	for _, k := range setup.Kinds() {
		names = append(names, k.Name)
	}
	return strings.Join(names, separator)
}

// EnvironmentsOf names the environments of an application, for an error.
func EnvironmentsOf(dir string) i18n.Text {
	if list := environment.List(dir); list != nil {
		return i18n.Textf("there are %s", strings.Join(list, ", "))
	}
	return i18n.Textf("its folder has none; to add one: %s", AddCommand(dir, "NAME"))
}
