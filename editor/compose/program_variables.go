package compose

import (
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/internal/codec/dockersyntax"
	"github.com/roboconf/workbench/model/image"
)

// localDotenv is the file in which Vite, Next.js and the like expect the settings of one developer.
const localDotenv = ".env.local"

// readsLocalDotenv reports whether the lab gives a program the variables of localDotenv.
func readsLocalDotenv(p *program) bool {
	return !p.Project.EarlierModel && p.Project.Has("package.json")
}

// convertProgramVariables sets the keys that pass public variables to the build of a process, and that let its env files
// replace its defaults.
func (c *conversion) convertProgramVariables(s *service) {
	p := s.program
	if p == nil || p.Project.EarlierModel || p.sqlFiles[s.Name] != "" {
		return
	}

	if p.TakesPublicVariables() || (!p.isGenerated() && len(p.Public) > 0) {
		s.setKey(image.KeyBuildPublic, "true")
	}

	// ${NAME:-default} only looks at the .env of the project.
	if len(s.EnvFiles) > 1 {
		names := slices.DeleteFunc(sortedKeys(p.Env), func(name string) bool {
			return !strings.HasPrefix(s.keys[image.KeyEnv+name], "${"+name+":-")
		})
		s.setNonEmpty(image.KeyEnvDefaults, formatList(names))
	}
}

// secretForm returns the longest form in which a program wants a secret, because all programs must get the same value.
func (c *conversion) secretForm(name string) (form string) {
	for _, p := range c.programs {
		if strings.HasPrefix(p.Env[name], detect.Secret) && len(p.Env[name]) > len(form) {
			form = p.Env[name]
		}
	}
	return form
}

// noteMissingVariables reports the variables of a program that have no value in the lab. base is the template of its
// services.
func (c *conversion) noteMissingVariables(p *program, base types.ServiceConfig) {
	first := len(c.app.Notes)

	var files []string
	for _, f := range base.EnvFiles {
		files = append(files, f.Path)
	}

	inFiles, _ := readDotenvs(files) // a plan reports a file that it cannot read
	for _, v := range p.Missing {
		if base.Environment[v.Name] == nil && inFiles[v.Name] == "" {
			c.noteMissingVariable(Position(p.Part.Locate(v.At)), v)
		}
	}

	c.markNotesLocal(first)
}

func (c *conversion) noteMissingVariable(at Position, v detect.Variable) {
	command := "roboconf config set " + v.Name + "=VALUE"
	if v.Secret {
		command = "roboconf config set --secret " + v.Name
	}

	if v.Required {
		c.noteAt(at, "", ToDo, "", "this code fails without %s, which has no value; run: %s", v.Name, command)
	} else {
		c.noteAt(at, "", Changed, "", "%s has no value, so what uses it will not work; run: %s", v.Name, command)
	}
}

// dockerfileVariables describes the variables in a project's own Dockerfile.
type dockerfileVariables struct {
	// declared lists the names in ARG and ENV, and preset those among them that get a fixed value.
	declared, preset []string
	// buildLine is the line of the first step that builds pages, or 0.
	buildLine int
}

func readDockerfileVariables(text string) (v dockerfileVariables) {
	instructions, _ := dockersyntax.Parse(text) // the builder reports mistakes
	for _, i := range instructions {
		if i.Keyword == "RUN" && v.buildLine == 0 && buildsPages.MatchString(strings.Join(i.Args, " ")) {
			v.buildLine = i.Line
		}

		if i.Keyword != "ARG" && i.Keyword != "ENV" {
			continue
		}

		for _, item := range i.Args {
			name, value, _ := strings.Cut(item, "=")
			v.declared = append(v.declared, name)
			if value != "" && !strings.Contains(value, "$") {
				v.preset = append(v.preset, name)
			}
		}
	}

	return v
}

// completeOwnVariables gives a program with its own Dockerfile its secrets and defaults. It reports the public variables
// that the code reads, and that the Dockerfile keeps from its build.
func (c *conversion) completeOwnVariables(p *program) {
	if p.isGenerated() || p.Project.EarlierModel || p.HasAllVariables {
		return
	}

	text, _ := readText(p.Dockerfile) // the conversion has read it
	own := readDockerfileVariables(text)
	p.CompleteOwnVariables(p.Project, own.preset)

	var lacking []string
	for _, v := range p.Public {
		isInProduction := strings.Contains(p.Project.Code(".env.production"), v.Name+"=") // bundlers read that file
		if !slices.Contains(own.declared, v.Name) && !isInProduction {
			lacking = append(lacking, v.Name)
		}
	}

	if own.buildLine > 0 && len(lacking) > 0 && !strings.Contains(text, image.PublicComment) {
		c.noteAt(Position{p.dockerfile, own.buildLine}, "", ToDo, "",
			"this step does not get the variables that the pages read; add this line before it: ARG %s",
			strings.Join(lacking, " "))
	}
}

// buildsPages matches a command that runs a bundler.
var buildsPages = regexp.MustCompile(`\b(npm|pnpm|yarn|bun|npx|turbo|vite|next|nuxt)\b[^&;|]*\b(build|generate)\b`)
