package appdir

import (
	"strings"

	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/setup"
)

// AddCommand returns the command that adds an environment, with its kinds. name is quoted already.
func AddCommand(dir, name string) string {
	return SelectorOf(dir, "").Command("env add "+name) + " --on " + KindNames("|")
}

func KindNames(separator string) string {
	var names []string
	for _, k := range setup.Kinds() {
		names = append(names, k.Name)
	}
	return strings.Join(names, separator)
}

func EnvironmentsOf(dir string) string {
	if list := environment.List(dir); list != nil {
		return "there are " + strings.Join(list, ", ")
	}
	return "its folder has none; to add one: " + AddCommand(dir, "NAME")
}
