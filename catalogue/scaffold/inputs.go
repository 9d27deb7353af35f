package scaffold

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/internal/i18n"
)

// inputs records what a conversion depended on, besides the content of the project's files. With it, another shell or
// another clone generates the same model.
type inputs struct {
	// Sources lists the files that were converted.
	Sources []string `json:"sources"`
	// Project is the name of the Compose project, which defaults to the name of a folder.
	Project string `json:"project,omitempty"`
	// Profiles lists the profiles that COMPOSE_PROFILES enabled when init ran.
	Profiles []string `json:"profiles,omitempty"`
	// Listed holds the files that COMPOSE_FILE in .env selected.
	Listed []string `json:"listed,omitempty"`
	// Shell and Dotenv hold the variables that shape the model, such as a replica count, by their origin. Most
	// variables are not among them, because the model refers to them by name.
	Shell  map[string]string `json:"shell,omitempty"`
	Dotenv map[string]string `json:"dotenv,omitempty"`
	// Notes identifies the findings that the user has seen; see noteID.
	Notes []string `json:"notes,omitempty"`
}

// anyValue is recorded for a variable that only has to be set, so that a password is never stored.
const anyValue = "(set)"

// conversion is a converted project, with the choices and the variables that produced it.
type conversion struct {
	choices baseline
	source  compose.Source
	// run sets the following fields. variables holds those that were looked up.
	app       *compose.Application
	variables map[string]compose.Variable
}

func (c *conversion) run(ctx context.Context, root string) (err error) {
	c.variables = map[string]compose.Variable{}
	source := c.source
	source.OnVariable = func(name string, v compose.Variable) { c.variables[name] = v }

	c.app, err = c.choices.convert(ctx, root, source)
	return err
}

// inputs returns what the conversion depended on. It leaves the profiles to the caller.
func (c *conversion) inputs(ctx context.Context, root string) *inputs {
	in := &inputs{Sources: c.app.Sources, Project: c.app.ProjectName, Notes: noteIDs(c.app)}
	if len(c.choices.ShellFiles) == 0 {
		in.Listed = c.choices.listed
	}

	in.Shell, in.Dotenv = splitByOrigin(c.shapingVariables(ctx, root))
	return in
}

// shapingVariables returns the variables without which the conversion would give other files. It finds them by
// converting again with fewer and fewer variables.
func (c *conversion) shapingVariables(ctx context.Context, root string) map[string]compose.Variable {
	needed := maps.Clone(c.variables)
	maps.DeleteFunc(needed, func(_ string, v compose.Variable) bool { return !v.IsSet })

	choices := c.choices
	choices.knownPages = map[string]bool{}

	want := fileTexts(c.app)
	keepIfSame := func(change func(map[string]compose.Variable)) bool {
		variables := maps.Clone(needed)
		change(variables)

		other, err := choices.convert(ctx, root, c.withOnly(variables))
		isSame := err == nil && maps.Equal(fileTexts(other), want)
		if isSame {
			needed = variables
		}

		return isSame
	}

	var dropUnneeded func(names []string)
	dropUnneeded = func(names []string) {
		drop := func(variables map[string]compose.Variable) {
			for _, name := range names {
				delete(variables, name)
			}
		}

		switch {
		case len(names) == 0 || keepIfSame(drop):
		case len(names) > 1:
			dropUnneeded(names[:len(names)/2])
			dropUnneeded(names[len(names)/2:])
		default:
			keepIfSame(func(variables map[string]compose.Variable) {
				variables[names[0]] = compose.Variable{Value: anyValue, FromShell: needed[names[0]].FromShell}
			})
		}
	}

	dropUnneeded(slices.Sorted(maps.Keys(needed)))
	return needed
}

// withOnly returns a source that has the profiles of the conversion, and only the given variables.
func (c *conversion) withOnly(variables map[string]compose.Variable) compose.Source {
	source := c.source
	if source.Profiles == nil {
		source.Profiles = c.app.VariableProfiles
	}

	shell, dotenv := splitByOrigin(variables)
	source.LookupEnv = lookupIn(shell, nil)
	source.FallbackDotenv = dotenv
	source.IgnoreDotenv = true

	return source
}

func splitByOrigin(variables map[string]compose.Variable) (shell, dotenv map[string]string) {
	shell, dotenv = map[string]string{}, map[string]string{}
	for name, v := range variables {
		if v.FromShell {
			shell[name] = v.Value
		} else {
			dotenv[name] = v.Value
		}
	}

	return shell, dotenv
}

// lookupIn returns a function that looks up a variable in first, if that is not nil, and then in values.
func lookupIn(values map[string]string, first lookupEnvFunc) lookupEnvFunc {
	return func(name string) (string, bool) {
		if first != nil {
			if value, found := first(name); found {
				return value, true
			}
		}

		value, found := values[name]
		return value, found
	}
}

// changedVariables returns the names of the variables that have another value in other, or a value in only one of them.
func (in *inputs) changedVariables(other *inputs) (names []string) {
	before := lookupIn(in.Dotenv, lookupIn(in.Shell, nil))
	after := lookupIn(other.Dotenv, lookupIn(other.Shell, nil))
	for _, variables := range []map[string]string{in.Shell, in.Dotenv, other.Shell, other.Dotenv} {
		for name := range variables {
			old, wasSet := before(name)
			if value, isSet := after(name); value != old || isSet != wasSet {
				names = append(names, name)
			}
		}
	}

	return union(names)
}

// noteID identifies a finding independently of its line. It returns "" for a finding that is not worth a warning, or
// that depends on this computer.
func noteID(n compose.Note) string {
	switch {
	case n.Local || n.Fate == compose.Kept || n.Fate == compose.Idle:
		return ""
	case n.Key == "":
		return n.At.File + ": " + n.Text
	}
	return strings.TrimSpace(n.Service + " " + n.Key)
}

func noteIDs(app *compose.Application) (ids []string) {
	for _, n := range app.Notes {
		if id := noteID(n); id != "" {
			ids = append(ids, id)
		}
	}
	return union(ids)
}

// newFindings returns the findings of app that the user has not seen.
func (in *inputs) newFindings(app *compose.Application) []i18n.Text {
	return findingLines(slices.DeleteFunc(slices.Clone(app.Notes), func(n compose.Note) bool {
		return noteID(n) == "" || slices.Contains(in.Notes, noteID(n))
	}))
}
