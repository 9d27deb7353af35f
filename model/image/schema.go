package image

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/scalar"
)

// Keys returns the keys that only an image has, for the schema of recipe.properties.
func Keys() []properties.Key {
	duration := properties.Duration(scalar.Seconds, 0, model.MaxDuration, "5s", "1m")

	key := func(name string, t properties.Type) properties.Key {
		if strings.HasSuffix(name, ".") {
			name += "<NAME>"
		}
		if t != nil {
			t = unlessVariable(t)
		}

		return properties.Key{Name: name, Type: t, Command: true, Strict: true}
	}

	return []properties.Key{
		key(KeyImage, word), key(KeyBuild, nil), key(KeyDockerfile, nil),
		key(KeyTarget, word), key(KeyBuildNetwork, word),
		key(KeyBuildAfter, nil), key(KeyBuildPass, nil), key(KeyBuildArg, nil),
		key(KeyBuildSecret, source(FromFile, FromVariable)),
		key(KeyBuildContext, nil), key(KeyPlatform, word),
		key(KeyBuildFiles, properties.Choice(FilesDocker, FilesGit, FilesProject)),
		key(KeyBuildMirrors, properties.Bool),
		key(KeyBuildBuilder, properties.Choice(BuilderDockerfile, BuilderRailpack, BuilderPack)),
		key(KeyEntrypoint, words), key(KeyCommand, words),
		key(KeyWorkdir, folder), key(KeyEnv, nil), key(KeyEnvFiles, nil),
		key(KeyEnvPass, nil), key(KeyEnvLiteral, nil),
		key(KeyStopSignal, word), key(KeyTTY, properties.Bool), key(KeyStdin, properties.Bool),
		key(KeyHealth, words), key(KeyHealthInterval, duration), key(KeyHealthTimeout, duration),
		key(KeyHealthRetries, properties.Integer(0, 1_000_000)), key(KeyHealthStartPeriod, duration),
		key(KeyHealthStartInterval, duration),
		key(KeyFile, source(FromFile, FromVariable, FromText)), key(KeyFileOwner, User), key(KeyFileMode, mode),
		key(KeyStartAfter, nil), key(KeyVariableFiles, nil), key(KeyWeb, web), key(KeyWebHost, word),
		key(KeyLocalhost, each(forward)),
		key(KeyPorts, each(port)), key(KeyVolumes, each(volume)), key(KeyHostname, word), key(KeyAliases, each(word)),
		key(KeyVolume, volumeDefinition), key(KeyLabel, nil), key(KeyOption, nil),
		key(KeyWatch, watch), key(KeyWatchInclude, nil), key(KeyWatchIgnore, nil), key(KeyWatchExec, words),
		key(KeyWatchSetup, properties.Bool), key(KeyFailureAction, properties.Choice(FailureRollback, FailurePause)),
	}
}

// IsKey reports whether a key is one of Keys.
func IsKey(name string) bool {
	return slices.ContainsFunc(Keys(), func(k properties.Key) bool {
		prefix, _, open := strings.Cut(k.Name, "<")
		return name == k.Name || (open && strings.HasPrefix(name, prefix))
	})
}

// unlessVariable returns a type that accepts any value with a variable, because such a value is only known when a plan
// is made. Other values are checked by t.
func unlessVariable(t properties.Type) properties.Type {
	return func(value string) (string, *properties.Invalid) {
		if strings.Contains(value, "$") && !strings.HasPrefix(value, `["`) {
			return value, nil
		}
		return t(value)
	}
}

func invalid(reason diag.Phrase) (string, *properties.Invalid) {
	return "", &properties.Invalid{Reason: reason}
}

// listOf returns the type of a list whose items have the type t. Items with a variable are always accepted.
func each(t properties.Type) properties.Type {
	return func(value string) (string, *properties.Invalid) {
		for _, item := range Items(value) {
			if _, wrong := unlessVariable(t)(item); wrong != nil {
				return "", wrong
			}
		}
		return value, nil
	}
}

func word(value string) (string, *properties.Invalid) {
	if value == "" || strings.ContainsAny(value, " \t\"'") {
		return invalid(diag.Say("write one word, without quotes"))
	}
	return value, nil
}

// commandType accepts a command, which is either a line that is split as a shell would split it, or an Array. A line
// may begin with the program "[".
func words(value string) (string, *properties.Invalid) {
	if _, ok := Array(value); !ok && strings.HasPrefix(value, `["`) {
		return invalid(diag.Say("write a JSON array of strings, such as %s", `["python", "app.py"]`))
	}
	return value, nil
}

func folder(value string) (string, *properties.Invalid) {
	if !path.IsAbs(value) {
		return invalid(diag.Say("write a path that begins with /"))
	}
	return value, nil
}

// prefixedType returns the type of the values that begin with one of the given prefixes.
func source(kinds ...string) properties.Type {
	return func(value string) (string, *properties.Invalid) {
		if !slices.ContainsFunc(kinds, func(kind string) bool { return strings.HasPrefix(value, kind) }) {
			return invalid(diag.Say("begin with one of %s", strings.Join(kinds, " ")))
		}
		return value, nil
	}
}

var (
	account   = regexp.MustCompile(`^[\w.$@{}-]*(:[\w.$@{}-]*)?$`)
	octalMode = regexp.MustCompile(`^0?[0-7]{3}$`)
)

// User is the type of USER[:GROUP], by name or number.
func User(value string) (string, *properties.Invalid) {
	if !account.MatchString(value) && !strings.Contains(value, "$") {
		return invalid(diag.Say("write USER or USER:GROUP, by name or number"))
	}
	return value, nil
}

func mode(value string) (string, *properties.Invalid) {
	if !octalMode.MatchString(value) {
		return invalid(diag.Say("write an octal mode, such as 0440"))
	}
	return value, nil
}

func port(value string) (string, *properties.Invalid) {
	if _, err := ParsePorts(value); err != nil {
		return invalid(diag.Say("%s is not [ADDRESS:]HOST:CONTAINER[/PROTOCOL], such as 8080:80", value))
	}
	return value, nil
}

func web(value string) (string, *properties.Invalid) {
	if _, _, err := ParseWeb(value); err != nil {
		return invalid(diag.Say("write a port, which a path may follow, such as 8000 or 8000/health"))
	}
	return value, nil
}

func forward(value string) (string, *properties.Invalid) {
	if _, _, err := ParseForward(value); err != nil {
		return invalid(diag.Say("write PORT:HOST:PORT, such as 5432:db:5432"))
	}
	return value, nil
}

func watch(value string) (string, *properties.Invalid) {
	if _, err := ParseWatch(value); err != nil {
		return invalid(diag.Say("write sync, sync+restart or sync+exec with PATH:TARGET, or restart, rebuild or ignore with PATH"))
	}
	return value, nil
}

func volume(value string) (string, *properties.Invalid) {
	if _, err := ParseVolume(value); err != nil {
		return invalid(diag.Say("%s is not [SOURCE:]FOLDER[:ro], such as ./src:/app or data:/var/lib/db", value))
	}
	return value, nil
}

// The defaults of a health check, as in the Dockerfile reference (HEALTHCHECK).
const (
	DefaultHealthInterval      = 30 * time.Second
	DefaultHealthTimeout       = 30 * time.Second
	DefaultHealthRetries       = 3
	DefaultHealthStartInterval = 5 * time.Second
)
