package detect

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/image"
)

var readmeNames = []string{"README.md", "Readme.md", "readme.md", "README.rst", "README.txt", "README"}

// readmeSettings returns the settings that the README in a folder tells its reader to write into .env. Of several lines
// for a variable it takes the first, because the later ones are usually for a deployment.
func (p *Project) readmeSettings(dir string) (settings []Setting) {
	at := slices.IndexFunc(readmeNames, func(name string) bool { return p.Has(path.Join(dir, name)) })
	if at < 0 || p.EarlierModel {
		return nil
	}

	file := path.Join(dir, readmeNames[at])
	for n, line := range strings.Split(p.Code(file), "\n") {
		if !documentedSetting.MatchString(line) {
			continue
		}

		for _, s := range parseSettings(file, line) {
			s.At.Line = n + 1
			if !slices.ContainsFunc(settings, func(other Setting) bool { return other.Name == s.Name }) {
				settings = append(settings, s)
			}
		}
	}

	// A README often lists optional keys, and these would be reported as missing.
	return slices.DeleteFunc(settings, func(s Setting) bool { return isSecretName(s.Name) || !isFitForAnyPart(s) })
}

// documentedSetting matches a line of an env file, but not a command that follows a variable, nor a description.
var documentedSetting = regexp.MustCompile(`^\s*(export )?[A-Z][A-Z0-9_]+ ?= ?("[^"]*"|'[^']*'|[^\s|()]+)\s*(#.*)?$`)

// isFitForAnyPart reports whether a setting can be taken from a file that was not written for one program. Such files
// also have the addresses of the author's servers.
func isFitForAnyPart(s Setting) bool {
	if image.IsPublic(s.Name) {
		return localValue.MatchString(s.Value)
	}
	return !strings.Contains(s.Value, "://") || localValue.MatchString(s.Value)
}

// SettingsForPart returns the value of Choices.OuterSample for the part in a folder of the project.
func (p *Project) SettingsForPart(dir string) []Setting {
	settings := slices.DeleteFunc(p.Sample(&Description{}), func(s Setting) bool { return !isFitForAnyPart(s) })
	for n := range settings {
		settings[n].At.File = strings.Repeat("../", strings.Count(dir, "/")+1) + settings[n].At.File
	}

	return settings
}

// tokenLifetime matches a variable without a default that jsonwebtoken gets as the lifetime of a token.
var tokenLifetime = regexp.MustCompile(`(?m)\bexpiresIn: *process\.env\.(\w+)!?(?: as \w+)? *(?:[,}]|$)`)

// provideTokenLifetimes gives those variables a default, because that library signs nothing without a value.
func (p *Project) provideTokenLifetimes(d *Description, supplied func(string) bool) {
	for _, m := range p.SearchActive(tokenLifetime) {
		if name := m.Groups[1]; d.contains(m.At.File) && !supplied(name) {
			d.setEnv(name, "1d")
			p.Note(m.At, "%s has no value, so tokens last one day; change it with roboconf config set", name)
		}
	}
}
