package template

import (
	"io/fs"
	"regexp"
	"strings"
)

// FlaskDebugFlag is the command option that turns on the Werkzeug debugger, regardless of environment variables.
const FlaskDebugFlag = "flask --debug"

// DjangoDebugLine is the setting that turns on Django's debug pages, regardless of environment variables.
const DjangoDebugLine = "DEBUG = True"

var (
	debugLinePattern     = regexp.MustCompile(`(?m)^[ \t]*DEBUG *= *(\w*)`)
	debugVariablePattern = regexp.MustCompile(`^(((FLASK|QUART|DJANGO|APP|WP|WORDPRESS)_)?DEBUG=(?i:1|true|yes|on)|` +
		`((FLASK|NODE|RAILS|RACK|APP|MIX)_ENV|(ASPNETCORE|DOTNET)_ENVIRONMENT)=(?i:dev|development|local))$`)
	debugCommandPattern = regexp.MustCompile(`\bflask ([^;&|]* )?--debug(ger)?\b`)
)

// DebugSettings returns the settings that put a program into development mode: matching items of env, which have the
// form NAME=VALUE, and FlaskDebugFlag if the command has it.
func DebugSettings(env, command []string) (found []string) {
	for _, item := range env {
		if debugVariablePattern.MatchString(item) {
			found = append(found, item)
		}
	}

	if debugCommandPattern.MatchString(strings.Join(command, " ")) {
		found = append(found, FlaskDebugFlag)
	}

	return found
}

// DebugSource returns DjangoDebugLine if a settings.py of the project assigns DEBUG exactly once, to True.
func DebugSource(project fs.FS) []string {
	for _, pattern := range []string{"*/settings.py", "*/*/settings.py"} {
		names, _ := fs.Glob(project, pattern) // the pattern is valid
		for _, name := range names {
			text, _ := fs.ReadFile(project, name) // the build reports an unreadable file
			if all := debugLinePattern.FindAllSubmatch(text, -1); len(all) == 1 && string(all[0][1]) == "True" {
				return []string{DjangoDebugLine}
			}
		}
	}

	return nil
}
