package dockerfile

import (
	"cmp"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// readScope says which files a command reads.
type readScope int

const (
	readsEverything readScope = iota
	// readsNamedFiles means that the command reads only the files in its arguments.
	readsNamedFiles
	// readsManifests means that the command reads the files in its arguments, dependency manifests, and source files
	// that an installer may compile.
	readsManifests
	// readsAssets means that the command reads everything except Python source, Markdown files and templates.
	readsAssets
	// setsAttributes means that the command reads no file. It sets the owner or the mode of the files below its
	// arguments.
	setsAttributes
	// readsGoSource means that the command reads everything, but can run again on top of its own results.
	readsGoSource
)

// command is one simple shell command in a RUN instruction.
type command struct {
	scope readScope
	// paths contains the file arguments, as absolute patterns.
	paths []string
	// attributes has the owner or the mode that the command sets, if its scope is setsAttributes.
	attributes ImageFile
}

var (
	archiveFilePattern  = regexp.MustCompile(`\.(tar|t?gz|t?bz2|t?xz|zst)$`)
	manifestFilePattern = regexp.MustCompile(`(^|/)((.*requirements|constraints).*\.(txt|in)|pyproject\.toml|setup\.(py|cfg)|` +
		`Pipfile|package(-lock)?\.json|npm-shrinkwrap\.json|pnpm-.*\.yaml|\.(npm|yarn)rc(\.yml)?|go\.(mod|sum|work)|` +
		`Gemfile|.*\.(gemspec|lock)|composer\.json|pom\.xml|.*\.gradle(\.kts)?|Cargo\.toml)$`)
	compiledFilePattern = regexp.MustCompile(`\.(c|cc|cpp|h|pyx|rs|tsx?|jsx|vue|svelte|s[ac]ss|prisma|patch)$`)
	nonAssetFilePattern = regexp.MustCompile(`\.(py|md)$|/templates/`)

	shellTokenPattern = regexp.MustCompile(`[;&|]+|(?:'[^']*'|"[^"]*"|>&|[^\s;&|])+`)
	// commandPrefixPattern matches the words that may precede a command: assignments, braces and shell keywords.
	commandPrefixPattern = regexp.MustCompile(`^(\w+=.*|[{}!]|if|then|else|fi|do|done)$`)

	nonReadingCommandPattern = regexp.MustCompile(`^(mkdir|chown|chgrp|(user|group)(add|mod)|add(user|group)|echo|printf|true|exit|` +
		`export|set|\[|test|ls|ln|grep|touch|python[\d.]* -m venv|(npm|yarn|pip3?|poetry) (cache|config)|` +
		`corepack)( |$)`)
	fileCommandPattern    = regexp.MustCompile(`^(apt|apt-get|apk|chmod|rm|mv|cp|sed|cat|dos2unix|for)( |$)`)
	installCommandPattern = regexp.MustCompile(`^((python[\d.]* -m |uv )?pip3? install|(poetry|pipenv|bundle|composer) install|` +
		`uv sync|(p?npm|yarn) (ci|i|install|prune|rebuild)|yarn( --\S+)*$|go mod (download|verify))( |$)`)
	djangoAssetCommandPattern = regexp.MustCompile(`^python[\d.]* \S*manage\.py (collectstatic|diffsettings)( |$)`)
)

// IsManifest reports whether a file names the dependencies of a project.
func IsManifest(name string) bool { return manifestFilePattern.MatchString(name) }

// parseCommands splits a RUN into commands. Anything that it does not understand becomes a command that reads
// everything.
func parseCommands(t step, values map[string]string) (list []command) {
	line := strings.Join(t.Args, " ")
	dir := t.dir
	if t.Heredoc || strings.Contains(line, "$(") || strings.Contains(line, "`") {
		return []command{{}}
	}

	var words []string
	for _, word := range shellTokenPattern.FindAllString(line+" ;", -1) {
		switch {
		case len(words) == 0 && commandPrefixPattern.MatchString(word):
		case !strings.ContainsAny(word[:1], ";&|"):
			words = append(words, expandKnownVariables(strings.Trim(word, `"'`), values))
		case len(words) == 2 && words[0] == "cd":
			dir = resolvePath(dir, words[1])
			words = nil
		case len(words) > 0:
			list = append(list, parseCommand(words, dir))
			words = nil
		}
	}

	return list
}

// parseCommand works out which files a command reads from its words. dir is the working directory of the command.
func parseCommand(words []string, dir string) (c command) {
	line := strings.Join(append([]string{path.Base(words[0])}, words[1:]...), " ")
	isFileArg := func(string, string) bool { return true }
	switch {
	case len(words) > 3 && words[1] == "-R" && (words[0] == "chown" || words[0] == "chmod"):
		c = parseAttributeCommand(words[0], words[2])
		words = words[2:]

	case nonReadingCommandPattern.MatchString(line): // Such a command may still write to a file.
		c.scope = readsNamedFiles
		isFileArg = func(before, word string) bool {
			return strings.HasSuffix(before, ">") || strings.HasPrefix(word, ">")
		}

	case fileCommandPattern.MatchString(line):
		c.scope = readsNamedFiles
		if words[0] == "cp" || words[0] == "mv" {
			isFileArg = func(_, word string) bool {
				return resolvePath(dir, word) != dir ||
					word != words[len(words)-1]
			}
		}

	case installCommandPattern.MatchString(line) && !slices.Contains(words, "--no-editable"):
		// pip copies a folder that it installs, except with -e.
		c.scope = readsManifests
		isFileArg = func(before, word string) bool {
			return before != "-e" &&
				strings.ContainsAny(word, "./")
		}

	case djangoAssetCommandPattern.MatchString(line):
		return command{scope: readsAssets}

	case strings.HasPrefix(line+" ", "go build "):
		return command{scope: readsGoSource}
	}

	for n, word := range words[1:] {
		if isFileArg(words[n], word) {
			if c.scope == readsManifests {
				word, _, _ = strings.Cut(word, "[") // Remove pip's extras, as in ".[dev]".
			}

			word = strings.TrimLeft(word, "<>")
			if word != "" {
				c.paths = append(c.paths, resolvePath(dir, word))
			}
		}
	}

	return c
}

// parseAttributeCommand returns the command for chown -R or chmod -R. In a symbolic mode, only the execute permission
// counts.
func parseAttributeCommand(program, value string) command {
	c := command{scope: setsAttributes}
	switch mode, err := strconv.ParseUint(value, 8, 9); {
	case program == "chown":
		c.attributes.Owner = value
	case err == nil:
		c.attributes.Mode = fs.FileMode(mode)
	case strings.Contains(value, "x") && !strings.Contains(value, "-"):
		c.attributes.Mode = 0o755
	}

	return c
}

// applyAttributes changes the owners and modes of files in place, as the chown -R and chmod -R commands of a RUN would.
func (t step) applyAttributes(files []ImageFile) {
	for _, c := range t.commands {
		for n, p := range files {
			if c.scope == setsAttributes && c.namesFile(p) {
				files[n].Owner = cmp.Or(c.attributes.Owner, p.Owner)
				files[n].Mode = cmp.Or(c.attributes.Mode, p.Mode)
			}
		}
	}
}

// namesFile reports whether an argument of the command matches a file or one of its parent folders.
func (c command) namesFile(p ImageFile) bool {
	return slices.ContainsFunc(c.paths, func(pattern string) bool {
		_, ok := matchPathPrefix(pattern, p.Path)
		return ok
	})
}

// mayRead reports whether a RUN may read or change a file.
func (t step) mayRead(p ImageFile) bool {
	return slices.ContainsFunc(t.commands, func(c command) bool {
		switch c.scope {
		case readsNamedFiles:
			return c.namesFile(p)
		case readsManifests:
			return c.namesFile(p) || IsManifest(p.Path) || compiledFilePattern.MatchString(p.Path)
		case setsAttributes:
			return false
		case readsAssets:
			return !nonAssetFilePattern.MatchString(p.Path)
		}

		return true
	})
}

// isGoBuild reports whether a step only runs go build, and needs no builder feature other than cache mounts.
func (t step) isGoBuild() bool {
	return len(t.commands) > 0 && !t.Array &&
		!slices.ContainsFunc(t.commands, func(c command) bool { return c.scope != readsGoSource }) &&
		!slices.ContainsFunc(t.Flags, func(flag string) bool { return !strings.Contains(flag, "type=cache") })
}
