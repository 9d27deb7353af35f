// Package image reads the keys of recipe.properties that make a component a container image.
//
// The keys have the same meaning as the keys of a Compose service. Values are kept as written: ${NAME} stands for a
// variable of the shell or of .env, and $$ for a dollar sign. Package build replaces them when a plan is made.
package image

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/properties"
)

// ModelFolder is the folder in which a project with files of its own has its model. The paths of images start above it.
const ModelFolder = "roboconf"

// LabelKeepFiles is the label of an image whose program keeps the files that it wrote when its machine is replaced.
const LabelKeepFiles = "roboconf.keep-files"

// LabelWritable lists the paths that count for LabelKeepFiles besides the folder of the image, separated by colons.
const LabelWritable = "roboconf.writable"

// The keys that name the image. Those that end with a dot are followed by a name.
const (
	KeyImage        = "image"
	KeyBuild        = "build"
	KeyDockerfile   = "build.dockerfile"
	KeyTarget       = "build.target"
	KeyBuildNetwork = "build.network"
	KeyBuildAfter   = "build.after"
	KeyBuildPass    = "build.pass"
	KeyBuildArg     = "build.arg."
	KeyBuildSecret  = "build.secret."
	KeyBuildContext = "build.context."
	KeyBuildFiles   = "build.files"
	KeyBuildWithout = "build.without"
	KeyBuildMirrors = "build.mirrors"
	KeyBuildPublic  = "build.public" // see IsPublic
	KeyBuildBuilder = "build.builder"
	KeyPlatform     = "platform"
)

// The keys of the program.
const (
	KeyEntrypoint = "entrypoint"
	KeyCommand    = "command"
	KeyWorkdir    = "workdir"
	KeyUser       = "user"
	KeyEnv        = "env."
	KeyEnvFiles   = "env-files"
	// KeyVariableFiles lists the files in which ${NAME} is looked up after the shell and .env. The first file that has
	// the variable counts.
	KeyVariableFiles = "variable-files"
	KeyEnvPass       = "env-pass"
	// KeyEnvDefaults lists the variables of KeyEnv for which a value in KeyEnvFiles takes precedence.
	KeyEnvDefaults = "env-defaults"
	// KeyEnvLiteral lists the variables of KeyEnv in which {{name}} is plain text.
	KeyEnvLiteral          = "env-literal"
	KeyStopSignal          = "stop-signal"
	KeyTTY                 = "tty"
	KeyStdin               = "stdin"
	KeyHealth              = "health"
	KeyHealthInterval      = "health.interval"
	KeyHealthTimeout       = "health.timeout"
	KeyHealthRetries       = "health.retries"
	KeyHealthStartPeriod   = "health.start-period"
	KeyHealthStartInterval = "health.start-interval"
	KeyFile                = "file."
	KeyFileOwner           = "file-owner."
	KeyFileMode            = "file-mode."
	KeyStartAfter          = "start-after"
	KeyRestart             = "restart"
	KeyWeb                 = "web" // see ParseWeb
	KeyWebHost             = "web.host"
	KeyLocalhost           = "localhost" // see ParseForward
)

// KeyProcessOne says whether the program is process 1 of its container.
const KeyProcessOne = "process-one"

// The keys of the commands that run after each start of the program. Each is followed by the name of a command, and the
// commands run in the order of their lines.
const (
	KeyPostStart        = "post-start."
	KeyPostStartUser    = "post-start-user."
	KeyPostStartWorkdir = "post-start-workdir."
	KeyPostStartEnv     = "post-start-env."
)

// KeyFailureAction says what happens when a release that replaces the image fails. Its values follow.
const (
	KeyFailureAction = "update.failure-action"
	FailureRollback  = "rollback"
	FailurePause     = "pause"
)

// The keys of the container.
const (
	KeyPorts    = "ports"
	KeyVolumes  = "volumes"
	KeyHostname = "hostname"
	KeyAliases  = "aliases"
	KeyLabel    = "label."
	KeyOption   = "option."
)

// Values with a meaning of their own.
const (
	// RestartAlways is the value of KeyRestart for a program that is started again after exit code 0 too.
	RestartAlways = "always"
	// NoHealth is the value of KeyHealth that turns the check of the image off.
	NoHealth = "none"

	// These are the values of KeyBuildFiles. FilesDocker, the default, selects the files that the ignore file of the
	// Dockerfile does not exclude. FilesGit selects the files that git sees. FilesProject is like FilesDocker, but
	// leaves out the files of a model in the same folder, as FilesGit does too.
	FilesDocker  = "dockerignore"
	FilesGit     = "git"
	FilesProject = "project"

	// The values of KeyBuildBuilder. The first one is the default.
	BuilderDockerfile = "dockerfile"
	BuilderRailpack   = "railpack"
	BuilderPack       = "pack"

	// The values of KeyFile and KeyBuildSecret begin with one of these.
	FromFile     = "file:"
	FromVariable = "env:"
	FromText     = "text:"
	// FromComponent begins a value of KeyBuildContext that stands for the image of another component.
	FromComponent = "component:"
	// The items of KeyEnvFiles may begin with these, in this order.
	Lab      = "lab:" // no environment reads the file, and it is left out of the files that git sees
	Optional = "optional:"
	Raw      = "raw:"
)

// Spec has the settings of a component that is an image.
type Spec struct {
	// File is the recipe.properties file that has the settings, relative to the application.
	File string
	// Values are all valid values of that file, by key.
	Values map[string]string
	// Lines has the line of each key, from 1.
	Lines map[string]int
}

// SpecOf returns the settings in a file, or nil if it names no image.
func SpecOf(file string, v *properties.Values) *Spec {
	if v.Valid(KeyImage) == "" && v.Valid(KeyBuild) == "" {
		return nil
	}

	s := &Spec{File: file, Values: map[string]string{}, Lines: map[string]int{}}
	text := v.File.Text()
	line := 1
	counted := 0
	for _, e := range v.File.Entries {
		line += strings.Count(text[counted:e.KeySpan.Start], "\n")
		counted = e.KeySpan.Start

		if !v.Wrong(e.Key) {
			s.Values[e.Key] = v.Valid(e.Key)
			s.Lines[e.Key] = line
			if isVerbatimKey(e.Key) {
				s.Values[e.Key] = v.File.Exact(e)
			}
		}
	}

	return s
}

// isVerbatimKey reports whether the value of a key reaches the program unchanged, so that its last line end is
// significant.
func isVerbatimKey(key string) bool {
	return strings.HasPrefix(key, KeyEnv) || strings.HasPrefix(key, KeyFile) || strings.HasPrefix(key, KeyBuildArg) ||
		strings.HasPrefix(key, KeyLabel)
}

// Family returns the values of the keys with a prefix, such as KeyEnv, by the rest of their key.
func (s *Spec) Family(prefix string) map[string]string {
	found := map[string]string{}
	for key, value := range s.Values {
		if name, ok := strings.CutPrefix(key, prefix); ok && name != "" {
			found[name] = value
		}
	}
	return found
}

// List returns the items of a key, see Items.
func (s *Spec) List(key string) []string { return Items(s.Values[key]) }

// Items splits a list: a JSON array of strings, or items that are separated by commas.
func Items(value string) []string {
	if list, ok := Array(value); ok {
		return list
	}

	var list []string
	for item := range strings.SplitSeq(value, ",") {
		item = strings.TrimSpace(item)
		if item != "" {
			list = append(list, item)
		}
	}

	return list
}

// Array parses a JSON array of strings, the form that a Dockerfile has for a command without a shell.
func Array(value string) (list []string, ok bool) {
	return list, strings.HasPrefix(value, "[") && json.Unmarshal([]byte(value), &list) == nil
}

// SameImage reports whether two components have the same image.
func (s *Spec) SameImage(other *Spec) bool {
	return s.Values[KeyImage] == other.Values[KeyImage] && s.Values[KeyBuild] == other.Values[KeyBuild] &&
		s.Values[KeyPlatform] == other.Values[KeyPlatform] &&
		maps.Equal(s.Family(KeyBuild+"."), other.Family(KeyBuild+"."))
}

// IsInteractive reports whether a process name is commonly used for a process that users start by hand.
func IsInteractive(process string) bool {
	const names = "console dbconsole shell dbshell bash repl irb tinker rake"
	return slices.Contains(strings.Fields(names), strings.ToLower(process))
}
