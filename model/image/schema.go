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
		key(KeyImage, wordType), key(KeyBuild, nil), key(KeyDockerfile, nil),
		key(KeyTarget, wordType), key(KeyBuildNetwork, wordType),
		key(KeyBuildAfter, nil), key(KeyBuildPass, nil), key(KeyBuildArg, nil),
		key(KeyBuildSecret, prefixedType(FromFile, FromVariable)),
		key(KeyBuildContext, nil), key(KeyPlatform, wordType),
		key(KeyBuildFiles, properties.Choice(FilesDocker, FilesGit, FilesProject)),
		key(KeyBuildWithout, nil),
		key(KeyBuildMirrors, properties.Bool),
		key(KeyBuildPublic, properties.Bool),
		key(KeyBuildBuilder, properties.Choice(BuilderDockerfile, BuilderRailpack, BuilderPack)),
		key(KeyEntrypoint, commandType), key(KeyCommand, commandType),
		key(KeyWorkdir, absolutePathType), key(KeyEnv, nil), key(KeyEnvFiles, nil),
		key(KeyEnvPass, nil), key(KeyEnvLiteral, nil), key(KeyEnvDefaults, nil),
		key(KeyStopSignal, wordType), key(KeyTTY, properties.Bool), key(KeyStdin, properties.Bool),
		key(KeyHealth, commandType), key(KeyHealthInterval, duration), key(KeyHealthTimeout, duration),
		key(KeyHealthRetries, properties.Integer(0, 1_000_000)), key(KeyHealthStartPeriod, duration),
		key(KeyHealthStartInterval, duration),
		key(KeyFile, prefixedType(FromFile, FromVariable, FromText)),
		key(KeyFileOwner, User), key(KeyFileMode, fileModeType),
		key(KeyStartAfter, nil), key(KeyVariableFiles, nil), key(KeyWeb, webType), key(KeyWebHost, wordType),
		key(KeyLocalhost, listOf(forwardType)),
		key(KeyPorts, listOf(portMappingType)), key(KeyVolumes, listOf(volumeType)),
		key(KeyHostname, wordType), key(KeyAliases, listOf(wordType)),
		key(KeyNetworks, listOf(wordType)), key(KeyNetwork, networkType), key(KeyNetworkMode, networkModeType),
		key(KeyCapDrop, listOf(capabilityType)), key(KeyProcessOne, properties.Bool),
		key(KeyPostStart, commandType), key(KeyPostStartUser, User),
		key(KeyPostStartWorkdir, absolutePathType), key(KeyPostStartEnv, nil),
		key(KeyVolume, volumeDefinitionType), key(KeyLabel, nil), key(KeyOption, nil),
		key(KeyWatch, watchType), key(KeyWatchInclude, nil), key(KeyWatchIgnore, nil), key(KeyWatchExec, commandType),
		key(KeyWatchSetup, properties.Bool), key(KeyFailureAction, properties.Choice(FailureRollback, FailurePause)),
		key(KeyDevDockerfile, nil), key(KeyDevTarget, wordType), key(KeyDevCommand, commandType), key(KeyDevEnv, nil),
		key(KeyDevRebuild, nil),
		key(KeyTestDockerfile, nil), key(KeyTestTarget, wordType), key(KeyTestCommand, commandType), key(KeyTestEnv, nil),
		key(KeyTestWorkdir, absolutePathType), key(KeyTestDatabase, properties.Choice(DatabaseSeparate, DatabaseRunner, DatabaseLab)),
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
func listOf(t properties.Type) properties.Type {
	return func(value string) (string, *properties.Invalid) {
		for _, item := range Items(value) {
			if _, wrong := unlessVariable(t)(item); wrong != nil {
				return "", wrong
			}
		}
		return value, nil
	}
}

func wordType(value string) (string, *properties.Invalid) {
	if value == "" || strings.ContainsAny(value, " \t\"'") {
		return invalid(diag.Say("write one word, without quotes"))
	}
	return value, nil
}

// commandType accepts a command, which is either a line that is split as a shell would split it, or an Array. A line
// may begin with the program "[".
func commandType(value string) (string, *properties.Invalid) {
	if _, ok := Array(value); !ok && strings.HasPrefix(value, `["`) {
		return invalid(diag.Say("write a JSON array of strings, such as %s", `["python", "app.py"]`))
	}
	return value, nil
}

func absolutePathType(value string) (string, *properties.Invalid) {
	if !path.IsAbs(value) {
		return invalid(diag.Say("write a path that begins with /"))
	}
	return value, nil
}

// prefixedType returns the type of the values that begin with one of the given prefixes.
func prefixedType(prefixes ...string) properties.Type {
	return func(value string) (string, *properties.Invalid) {
		if !slices.ContainsFunc(prefixes, func(kind string) bool { return strings.HasPrefix(value, kind) }) {
			return invalid(diag.Say("begin with one of %s", strings.Join(prefixes, " ")))
		}
		return value, nil
	}
}

var (
	userGroupPattern = regexp.MustCompile(`^[\w.$@{}-]*(:[\w.$@{}-]*)?$`)
	octalMode        = regexp.MustCompile(`^0?[0-7]{3}$`)
)

// User is the type of USER[:GROUP], by name or number.
func User(value string) (string, *properties.Invalid) {
	if !userGroupPattern.MatchString(value) && !strings.Contains(value, "$") {
		return invalid(diag.Say("write USER or USER:GROUP, by name or number"))
	}
	return value, nil
}

func fileModeType(value string) (string, *properties.Invalid) {
	if !octalMode.MatchString(value) {
		return invalid(diag.Say("write an octal mode, such as 0440"))
	}
	return value, nil
}

func portMappingType(value string) (string, *properties.Invalid) {
	if _, err := ParsePorts(value); err != nil {
		return invalid(diag.Say("%s is not [ADDRESS:]HOST:CONTAINER[/PROTOCOL], such as 8080:80", value))
	}
	return value, nil
}

func webType(value string) (string, *properties.Invalid) {
	if _, _, err := ParseWeb(value); err != nil {
		return invalid(diag.Say("write a port, which a path may follow, such as 8000 or 8000/health"))
	}
	return value, nil
}

func forwardType(value string) (string, *properties.Invalid) {
	if _, _, err := ParseForward(value); err != nil {
		return invalid(diag.Say("write PORT:HOST:PORT, such as 5432:db:5432"))
	}
	return value, nil
}

func watchType(value string) (string, *properties.Invalid) {
	if _, err := ParseWatch(value); err != nil {
		return invalid(diag.Say("write sync, sync+restart or sync+exec with PATH:TARGET, or restart, rebuild or ignore with PATH"))
	}
	return value, nil
}

func volumeType(value string) (string, *properties.Invalid) {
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
