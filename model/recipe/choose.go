package recipe

import (
	"path"
	"slices"
	"strings"
)

// Choice is the file that runs for an action (PL-30).
type Choice struct {
	// File is relative to the folder of the recipe. It is "" if there is none for the action.
	File string
	// Rivals are all matching files, File included, in byte order. Rivals is nil if there is only one.
	Rivals []string
}

// defaultTemplate is used for every action without its own file.
const defaultTemplate = "default.template"

// Choose returns the script or template for an action. files are relative to the folder of the recipe (PL-30).
func Choose(files []string, action string) Choice {
	var group, others []string
	served := ""
	for _, f := range files {
		dir, base := path.Split(f)
		rest, named := strings.CutPrefix(base, action)
		switch {
		case dir == Templates+"/" && ((named && rest == ".template") || (base == defaultTemplate && served == "")):
			served = f
		case dir != Scripts+"/" || !named:
		case rest == ".sh":
			return Choice{File: f}
		case rest == "" || rest[0] == '.':
			group = append(group, f)
		default:
			others = append(others, f)
		}
	}

	if len(group) == 0 {
		group = others
	}

	if len(group) == 0 {
		return Choice{File: served}
	}

	slices.Sort(group)
	if len(group) == 1 {
		return Choice{File: group[0]}
	}

	return Choice{File: group[0], Rivals: group}
}

// IsScript reports whether a recipe file is run, or generates a script.
func IsScript(file string) bool {
	return strings.HasPrefix(file, Scripts+"/") || strings.HasPrefix(file, Templates+"/")
}

// Modules returns the folders of a Puppet recipe that contain a module to apply, in byte order (PL-50).
func Modules(files []string) (out []string) {
	for _, f := range files {
		top, _, ok := strings.Cut(f, "/")
		if ok && len(top) >= len(ModulePrefix) &&
			strings.EqualFold(top[:len(ModulePrefix)], ModulePrefix) && !slices.Contains(out, top) {
			out = append(out, top)
		}
	}

	slices.Sort(out)
	return out
}

// Manifests returns the manifests that are directly in the folder of a module (PL-51).
func Manifests(files []string, module string) (out []string) {
	for _, f := range files {
		if path.Dir(f) == module+"/manifests" && strings.EqualFold(path.Ext(f), ".pp") {
			out = append(out, f)
		}
	}
	return out
}
