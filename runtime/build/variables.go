package build

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	compose "github.com/compose-spec/compose-go/v2/template"
	"github.com/sirupsen/logrus"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

const dotenvFile = ".env"

// silenceCompose discards the warnings of compose-go, which would overwrite the screen. Notes replace them.
var silenceCompose = sync.OnceFunc(func() { logrus.SetOutput(io.Discard) })

// readDotenv reads the .env file of the project into p.dotenv. Only a lab reads that file.
func (p *project) readDotenv() error {
	silenceCompose()

	file := filepath.Join(p.Project, dotenvFile)
	// A folder named .env may be a virtualenv.
	if info, err := os.Stat(file); p.Environment != "" || err != nil || info.IsDir() {
		return nil
	}

	text, err := readText(file)
	if err == nil {
		p.dotenv, err = ParseDotenv(text, p.projectVariable)
	}

	if err != nil {
		return i18n.Errorf("read %s: %w", p.displayPath(file), err)
	}

	return nil
}

// projectVariable looks up a variable in the shell, and then in .env. PWD is the project folder, where Compose would
// have been run.
func (p *project) projectVariable(name string) (string, bool) {
	if name == "PWD" {
		return p.Project, true
	}

	if value, set := p.Shell(name); set {
		return value, true
	}

	value, set := p.dotenv[name]
	return value, set
}

// lookupVariable returns the value of a variable for interpolation. It tries the values from roboconf config, then
// projectVariable, then the variable files of the recipe. A value from the last two is recorded as an external value.
// For a configured secret, it returns a tag that the agent fills in. Outside of the keys of the program, the user must
// export the secret, or a problem is recorded.
func (c *component) lookupVariable(name string) (string, bool) {
	value, set := c.projectVariable(name)
	switch s, configured := c.settings[name]; {
	case !configured:
	case !model.HasSecretRef(s.Value):
		return s.Value, true
	case c.readingProgram && c.spec.Interpolates(name):
		return "{{" + model.EnvInterpolated + name + "}}", true
	case !set:
		c.problems = append(c.problems,
			i18n.Errorf("%s: only running programs get the secret %s; export it for a build, "+
				"the settings of a container or a file of variables", c.name, name))
	}

	if set {
		c.recordExternalValue(name, value)
	}

	if _, inShell := c.Shell(name); set && !inShell && name != "PWD" {
		// .env may be a link to a file outside of the project.
		c.resolveReadPath(dotenvFile, &c.externalReads)
	}

	if !set {
		value, set = c.loadFileVariables()[name]
		if set {
			c.recordExternalValue(name, value)
		}
	}

	return value, set
}

// loadFileVariables reads and caches the variables of the files that the recipe names for interpolation. Like .env,
// these files only apply in a lab.
func (c *component) loadFileVariables() map[string]string {
	if c.fileVariables != nil || c.Environment != "" {
		return c.fileVariables
	}

	c.fileVariables = map[string]string{}
	for _, item := range slices.Backward(c.listValue(image.KeyVariableFiles)) {
		file := c.resolveReadPath(item, &c.externalReads)
		c.inputFiles = append(c.inputFiles, file)

		text, err := readText(file)
		var values map[string]string
		if err == nil {
			values, err = ParseDotenv(text, c.lookupVariable)
		}

		if errors.Is(err, fs.ErrNotExist) {
			c.addProblem(image.KeyVariableFiles, "%s", c.missingFileMessage(file))
		} else if err != nil {
			c.addProblem(image.KeyVariableFiles, "read %s: %w", c.displayPath(file), err)
		}

		maps.Copy(c.fileVariables, values)
	}

	return c.fileVariables
}

func (c *component) recordExternalValue(name, value string) {
	if c.externalValues == nil {
		c.externalValues = map[string]string{}
	}
	c.externalValues[name] = value
}

// interpolate replaces the variables in a text, as Compose does. It records problems and notes at the position of key.
func (c *component) interpolate(key, text string) string {
	out, err := compose.SubstituteWithOptions(text, func(name string) (string, bool) {
		value, set := c.lookupVariable(name)
		if !set && hasNoDefault(text, name) {
			c.notes = append(c.notes,
				fmt.Sprintf("the variable %s is not set, so it is empty  %s", name, c.keyPosition(key)))
		}
		return value, set
	})

	if _, invalid := errors.AsType[*compose.InvalidTemplateError](err); invalid {
		c.addProblem(key, "write a variable as ${NAME} or ${NAME:-DEFAULT}, and a dollar sign as $$")
	} else if err != nil {
		c.addProblem(key, "%w; %s", err, c.whereToSet())
	}

	return out
}

// whereToSet returns the advice on how to set a missing variable, for use in an error message.
func (p *project) whereToSet() i18n.Text {
	if p.Environment != "" {
		return i18n.Textf("export it or use roboconf config set -e %s, because an environment does not read .env",
			p.Environment)
	}
	return "export it, or set it in " + dotenvFile
}

// hasNoDefault reports whether a text uses a variable without a default value, as $NAME or ${NAME}.
func hasNoDefault(text, name string) bool {
	name = regexp.QuoteMeta(name)
	plain, _ := regexp.MatchString(`\$(`+name+`\b|\{`+name+`\})`, strings.ReplaceAll(text, "$$", ""))
	return plain
}

// readEnv reads the variables of the program. The recipe takes precedence over its env files, and a later file over an
// earlier one.
func (c *component) readEnv() {
	recipeEnv := map[string]string{}
	for _, name := range c.listValue(image.KeyEnvPass) {
		if value, set := c.lookupVariable(name); set {
			recipeEnv[name] = value
		} else if !c.hasKey(image.KeyEnv + name) {
			c.program.Unset = append(c.program.Unset, name)
		}
	}

	literalNames := c.listValue(image.KeyEnvLiteral)
	for _, name := range c.keySuffixes(image.KeyEnv) {
		recipeEnv[name] = c.markedEnv(name, literalNames)
	}

	c.env = map[string]string{}
	c.envOrigins = map[string]string{}

	for _, item := range c.listValue(image.KeyEnvFiles) {
		c.readEnvFile(image.ParseEnvFile(item), recipeEnv)
	}

	interpolated := c.spec.InterpolatedNames()
	for name, value := range recipeEnv {
		if c.fileReplacesDefault(name) {
			continue
		}

		c.env[name], c.envOrigins[name] = value, c.originOf(name, interpolated[name])
	}

	c.unmarkEnv()
	c.programExternalValues = c.externalValues
	c.program.Unset = slices.Compact(slices.Sorted(slices.Values(c.program.Unset)))
}

// fileReplacesDefault reports whether the line of a variable in the recipe is only a default, and an env file has the
// value that counts. It must be called while c.env holds the value from the files.
func (c *component) fileReplacesDefault(name string) bool {
	_, isConfigured := c.settings[name]
	_, inShell := c.Shell(name)
	return c.env[name] != "" && !isConfigured && !inShell && slices.Contains(c.spec.List(image.KeyEnvDefaults), name)
}

// readEnvFile adds the variables of one item of env-files to c.env. Its values can refer to the variables of the
// project, then of the recipe, then of earlier files (resolveEnvironment in compose-go).
func (c *component) readEnvFile(item image.EnvFile, recipeEnv map[string]string) {
	if c.sourceDir != "" && !filepath.IsAbs(item.Path) {
		item.Path = filepath.Join(c.sourceDir, item.Path)
	}

	var reads []string
	file := c.resolveReadPath(item.Path, &reads)
	c.inputFiles = append(c.inputFiles, file)
	// A folder with this name may be a virtualenv.
	if info, err := os.Stat(file); err == nil && info.IsDir() && item.Optional {
		return
	}

	if item.Lab && c.Environment != "" {
		if reads == nil {
			c.skippedLabFiles = append(c.skippedLabFiles, file)
		}
		return
	}

	text, err := readText(file)
	if errors.Is(err, fs.ErrNotExist) {
		if !item.Optional {
			c.addProblem(image.KeyEnvFiles, "%s", c.missingFileMessage(file))
		}
		return
	}

	var values map[string]string
	if err == nil && item.Raw {
		values = parseRawEnvFile(text, c.lookupVariable)
	} else if err == nil {
		values, err = ParseDotenv(text, func(name string) (string, bool) {
			if value, set := c.lookupVariable(name); set {
				return value, true
			}

			value, set := recipeEnv[name]
			if !set {
				value, set = c.env[name]
			}

			return value, set
		})
	}

	if err != nil {
		c.addProblem(image.KeyEnvFiles, "read %s: %w", c.displayPath(file), err)
	}

	c.externalReads = append(c.externalReads, reads...)

	if c.Environment != "" && filepath.Base(file) == dotenvFile && len(values) > 0 {
		c.noteEnvFile(file, func(f *template.EnvFile) { f.ReadAt = c.keyPosition(image.KeyEnvFiles) })
	}

	for name, value := range values {
		c.env[name] = value
		c.envOrigins[name] = c.displayPath(file)
		c.recordExternalValue(name, withoutMarks(value))
	}
}

// parseRawEnvFile parses a file as docker run --env-file does (pkg/kvfile of docker/cli). Quotes and dollar signs are
// kept literally.
func parseRawEnvFile(text string, lookup func(string) (string, bool)) map[string]string {
	values := map[string]string{}
	for line := range strings.Lines(text) {
		name, value, set := strings.Cut(strings.TrimLeft(strings.TrimRight(line, "\r\n"), " \t"), "=")
		if name == "" || name[0] == '#' {
			continue
		}

		if !set {
			value, set = lookup(name)
		}
		if set {
			values[name] = value
		}
	}

	return values
}

// minSecretLength keeps common words from being masked.
const minSecretLength = 8

// secretsIn returns the values whose names suggest a secret, and the passwords in URLs, sorted.
func secretsIn(values map[string]string) (list []string) {
	for name, value := range values {
		if address, err := url.Parse(value); err == nil && address.User != nil && address.Host != "" {
			value, _ = address.User.Password()
		} else if !secret.IsName(name) {
			continue
		}

		if len(value) >= minSecretLength {
			list = append(list, value)
		}
	}

	return slices.Compact(slices.Sorted(slices.Values(list)))
}
