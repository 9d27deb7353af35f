package template

import (
	"io/fs"
	"regexp"
	"strings"
)

// FlaskDebugFlag turns on the debugger of Werkzeug, whatever the variables are.
const FlaskDebugFlag = "flask --debug"

// DjangoDebugLine turns on the error pages of Django, whatever the variables are.
const DjangoDebugLine = "DEBUG = True"

var (
	debugLine     = regexp.MustCompile(`(?m)^[ \t]*DEBUG *= *(\w*)`)
	debugVariable = regexp.MustCompile(`^(((FLASK|QUART|DJANGO|APP|WP|WORDPRESS)_)?DEBUG=(?i:1|true|yes|on)|` +
		`((FLASK|NODE|RAILS|RACK|APP|MIX)_ENV|(ASPNETCORE|DOTNET)_ENVIRONMENT)=(?i:dev|development|local))$`)
	debugCommand = regexp.MustCompile(`\bflask ([^;&|]* )?--debug(ger)?\b`)
)

// DebugSettings returns what puts a program into a mode for development: items of env, which are NAME=VALUE, and
// FlaskDebugFlag.
func DebugSettings(env, command []string) (found []string) {
	for _, item := range env {
		if debugVariable.MatchString(item) {
			found = append(found, item)
		}
	}

	if debugCommand.MatchString(strings.Join(command, " ")) {
		found = append(found, FlaskDebugFlag)
	}

	return found
}

// DebugSource returns DjangoDebugLine if the settings of a project give DEBUG no other value.
func DebugSource(project fs.FS) []string {
	for _, pattern := range []string{"*/settings.py", "*/*/settings.py"} {
		names, _ := fs.Glob(project, pattern) // it is valid
		for _, name := range names {
			text, _ := fs.ReadFile(project, name) // the build reports that
			if all := debugLine.FindAllSubmatch(text, -1); len(all) == 1 && string(all[0][1]) == "True" {
				return []string{DjangoDebugLine}
			}
		}
	}

	return nil
}
