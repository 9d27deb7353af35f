package recipe

import (
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/source"
)

// Actions are the actions of a recipe, in the order of the life cycle.
var Actions = []string{"deploy", "start", "update", "stop", "undeploy"}

// Sketch describes the component for which a recipe is generated.
type Sketch struct {
	Component, Installer string
	// Exports are local names, and Imports are prefixes.
	Exports, Imports []string
}

// Skeleton returns the files of a recipe that does nothing yet; their names are relative to its folder. For an unknown
// installer it returns a note.
func Skeleton(s Sketch) (files []source.File) {
	switch strings.ToLower(s.Installer) {
	case "script":
		files = []source.File{serviceSkeleton(s)}
	case "puppet":
		module := ModulePrefix + strings.ToLower(Mangle(s.Component))
		files = []source.File{{Name: module + "/manifests/init.pp", Text: manifestSkeleton(s, module)}}
	case "file":
		text := "# What is done, in the order of the numbers: action.number.verb = parameter.\n" +
			"# deploy.1.copy = files/site.conf -> /etc/site.conf\n# undeploy.1.delete = /etc/site.conf\n"
		files = []source.File{{Name: Instructions, Text: text}}
	case "target":
		id := strings.ToLower(s.Component)
		text := fmt.Sprintf("# Where machines come from.\nid = %s\nname = %s\nhandler = docker\n", id, s.Component)
		files = []source.File{{Name: "target.properties", Text: text}}
	default:
		files = []source.File{{Name: "README.md", Text: "# " + s.Component + "\n"}}
	}

	return files
}

// The file names that installers expect.
const (
	// ModulePrefix begins the name of the module that Puppet applies, in any letter case (PL-50).
	ModulePrefix = "roboconf_"
	// Instructions is the file that the installer "file" reads (PL-60).
	Instructions = "instructions.properties"
	Scripts      = "scripts"
	Templates    = "roboconf-templates"
)

// serviceSkeleton returns the recipe.properties of a service that does nothing yet.
func serviceSkeleton(s Sketch) source.File {
	var b strings.Builder
	fmt.Fprintf(&b, "# Replace the command by the one that runs %s in the foreground. The agent keeps it running.\n",
		s.Component)
	writeVariableComments(&b, s.Exports, s.Imports)
	b.WriteString("run = sleep infinity\n")

	if slices.Contains(s.Exports, "port") {
		b.WriteString("# Remove this line when the command listens on $port.\nready = none\n")
	}

	b.WriteString("# Debian packages to install first:\n# packages = python3, curl\n")
	return source.File{Name: "recipe.properties", Text: b.String()}
}

// writeVariableComments writes comments that list the variables which a script gets for the given exports and imports.
func writeVariableComments(b *strings.Builder, exports, imports []string) {
	if len(exports) > 0 {
		fmt.Fprintf(b, "# Given: %s\n", strings.Join(withDollars(exports), ", "))
	}

	for _, prefix := range imports {
		p := Mangle(prefix)
		fmt.Fprintf(b, "# Given: $%s_size, then $%s_0_name and what %s exports, $%s_1_name ...\n", p, p, prefix, p)
	}
}

// ScriptFor returns a script for one action that does nothing yet.
func ScriptFor(s Sketch, action string) source.File {
	var b strings.Builder
	fmt.Fprintf(&b, "#!/bin/sh\n# %s\nset -eu\n", sentences[action](s.Component))
	switch action {
	case "start":
		b.WriteString("# This script must return. " +
			"A server that stays in the foreground belongs in recipe.properties:\n# run = COMMAND\n")
		writeVariableComments(&b, s.Exports, s.Imports)
	case "update":
		writeVariableComments(&b, nil, s.Imports)
	default:
		writeVariableComments(&b, s.Exports, nil)
	}

	return source.File{Name: Scripts + "/" + action + ".sh", Text: b.String(), Executable: true}
}

var sentences = map[string]func(component string) string{
	"deploy":   func(c string) string { return "Installs " + c + ". Running it again changes nothing." },
	"start":    func(c string) string { return "Starts " + c + ": what it needs is there." },
	"update":   func(c string) string { return "Tells " + c + " that what it imports changed." },
	"stop":     func(c string) string { return "Stops " + c + "." },
	"undeploy": func(c string) string { return "Removes what was installed for " + c + "." },
}

func withDollars(names []string) []string {
	out := make([]string, len(names))
	for i, n := range names {
		out[i] = "$" + Mangle(n)
	}
	return out
}

// manifestSkeleton returns a class with all parameters that the installer passes (PL-52).
func manifestSkeleton(s Sketch, module string) string {
	parameters := []string{"$runningState"}
	for _, name := range append(slices.Clone(s.Exports), s.Imports...) {
		if p := "$" + strings.ToLower(Mangle(name)); !slices.Contains(parameters, p) {
			parameters = append(parameters, p)
		}
	}

	parameters = append(parameters, "$importDiff")
	var b strings.Builder
	fmt.Fprintf(&b, "# What %s needs on its machine.\nclass %s(\n", s.Component, module)
	for _, p := range parameters {
		fmt.Fprintf(&b, "  %s = undef,\n", p)
	}

	b.WriteString(") {\n}\n")
	return b.String()
}
