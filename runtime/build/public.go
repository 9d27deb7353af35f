package build

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// addPublicArgs passes the public variables of the program to its build, if the recipe asks for that. A variable without
// a value is not passed, so it stays undefined. In a lab, it also passes image.LabArgument. The program must have been
// read.
func (c *component) addPublicArgs() {
	if c.build == nil || !parseValue(c, image.KeyBuildPublic, scalar.Bool) {
		return
	}

	text, _ := readText(c.build.Dockerfile) // The build reports a Dockerfile that cannot be read.
	takesAll := c.build.Program != "" || slices.ContainsFunc(strings.Split(text, "\n"), isPublicComment)
	declared := dockerfile.Parse(text).Arguments()

	if _, isSet := c.build.Args[image.LabArgument]; !isSet && c.Environment == "" &&
		slices.Contains(declared, image.LabArgument) {
		c.build.Args[image.LabArgument] = "true"
	}

	values := c.publicVariables()
	for _, name := range slices.Sorted(maps.Keys(values)) {
		_, isArgument := c.build.Args[name]
		switch value := values[name]; {
		case isArgument:
			// The recipe has a line for it.
		case model.HasSecretRef(value) || strings.Contains(value, model.EnvInterpolated):
			c.notes = append(c.notes, template.WarningMark+fmt.Sprintf(
				"the build does not get the secret %s; if every visitor may read it, set it without --secret", name))
		case c.isFilledInByAgent(name):
			// Only the running program can know the value.
		case takesAll || slices.Contains(declared, name):
			c.build.Args[name] = value
		case c.hasOtherBuild():
			// A development server reads the variable when it runs.
		case c.copiesDotenvWith(text, name+"="+value):
			// The bundler reads the variable from there.
		default:
			c.notes = append(c.notes, template.WarningMark+fmt.Sprintf(
				"the build does not get %s; add this line before the step that builds the pages: ARG %s  %s",
				name, name, c.displayPath(c.build.Dockerfile)))
		}
	}
}

// copiesEverything matches an instruction that copies the whole context.
var copiesEverything = regexp.MustCompile(`(?m)^(COPY|ADD)( +--chown=\S+)? +\./? `)

// copiesDotenvWith reports whether the build for a lab copies a .env that has the given line.
func (c *component) copiesDotenvWith(dockerfile, line string) bool {
	dotenv, _ := readText(filepath.Join(c.build.Context, ".env"))           // Without the file, no line matches.
	ignored, _ := readText(filepath.Join(c.build.Context, ".dockerignore")) // Without the file, nothing is ignored.
	isCopied := c.Environment == "" && copiesEverything.MatchString(dockerfile) && !strings.Contains(ignored, "env")

	return isCopied && slices.Contains(strings.Fields(dotenv), line)
}

// publicVariables returns the public variables that the program gets from its recipe, its env files and roboconf config.
func (c *component) publicVariables() map[string]string {
	values := maps.Clone(c.env)
	for name, s := range c.settings { // any order: each has its own name
		if s.Passed {
			values[name] = s.Value
		}
	}

	maps.DeleteFunc(values, func(name, _ string) bool { return !image.IsPublic(name) })
	return values
}

// isFilledInByAgent reports whether the value of a variable comes from a line of the recipe with a tag such as
// {{Api_0_ip}}.
func (c *component) isFilledInByAgent(name string) bool {
	hasTag := func(text string) bool { return len(model.VariableTags(text)) > 0 }
	return !c.settings[name].Passed && hasTag(c.spec.Values[image.KeyEnv+name]) && hasTag(c.env[name])
}

// noteLostPublicVariables warns of the public variables in a withheld file that the build gets in no other way.
func (c *component) noteLostPublicVariables(file string) {
	text, _ := readText(file) // It has just been read.
	for _, m := range image.PublicAssignment.FindAllStringSubmatch(text, -1) {
		if _, isPassed := c.build.Args[m[1]]; !isPassed {
			c.notes = append(c.notes, template.WarningMark+fmt.Sprintf(
				"the build does not get %s, because its file has secrets; move it to a file without any  %s",
				m[1], c.displayPath(file)))
		}
	}
}

func isPublicComment(line string) bool { return strings.TrimSpace(line) == image.PublicComment }

// declarePublicArgs replaces each line image.PublicComment of a Dockerfile with an ARG for the public variables among
// args. The other lines keep their numbers.
func declarePublicArgs(text string, args map[string]string) string {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(args)), func(name string) bool { return !image.IsPublic(name) })
	if len(names) == 0 {
		return text
	}

	lines := strings.Split(text, "\n")
	for n, line := range lines {
		if isPublicComment(line) {
			lines[n] = "ARG " + strings.Join(names, " ")
		}
	}

	return strings.Join(lines, "\n")
}
