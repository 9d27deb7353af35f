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
type reach int

const (
	everything reach = iota
	// readsNamedFiles means that the command reads only the files in its arguments.
	namedFiles
	// readsManifests means that the command reads the files in its arguments, dependency manifests, and source files
	// that an installer may compile.
	manifests
	// readsAssets means that the command reads everything except Python source, Markdown files and templates.
	assets
	// setsAttributes means that the command reads no file. It sets the owner or the mode of the files below its
	// arguments.
	attributes
	// readsGoSource means that the command reads everything, but can run again on top of its own results.
	goSource
)

// command is one simple shell command in a RUN instruction.
type command struct {
	reach reach
	// paths contains the file arguments, as absolute patterns.
	paths []string
	// attributes has the owner or the mode that the command sets, if its scope is setsAttributes.
	sets ImageFile
}

var (
	archive  = regexp.MustCompile(`\.(tar|t?gz|t?bz2|t?xz|zst)$`)
	manifest = regexp.MustCompile(`(^|/)((.*requirements|constraints).*\.(txt|in)|pyproject\.toml|setup\.(py|cfg)|` +
		`Pipfile|package(-lock)?\.json|npm-shrinkwrap\.json|pnpm-.*\.yaml|\.(npm|yarn)rc(\.yml)?|go\.(mod|sum|work)|` +
		`Gemfile|.*\.(gemspec|lock)|composer\.json|pom\.xml|.*\.gradle(\.kts)?|Cargo\.toml)$`)
	compiled = regexp.MustCompile(`\.(c|cc|cpp|h|pyx|rs|tsx?|jsx|vue|svelte|s[ac]ss|prisma|patch)$`)
	noAsset  = regexp.MustCompile(`\.(py|md)$|/templates/`)

	token = regexp.MustCompile(`[;&|]+|(?:'[^']*'|"[^"]*"|>&|[^\s;&|])+`)
	// commandPrefixPattern matches the words that may precede a command: assignments, braces and shell keywords.
	prelude = regexp.MustCompile(`^(\w+=.*|[{}!]|if|then|else|fi|do|done)$`)

	readsNothing = regexp.MustCompile(`^(mkdir|chown|chgrp|(user|group)(add|mod)|add(user|group)|echo|printf|true|exit|` +
		`export|set|\[|test|ls|ln|grep|touch|python[\d.]* -m venv|(npm|yarn|pip3?|poetry) (cache|config)|` +
		`corepack)( |$)`)
	readsNamed = regexp.MustCompile(`^(apt|apt-get|apk|chmod|rm|mv|cp|sed|cat|dos2unix|for)( |$)`)
	installs   = regexp.MustCompile(`^((python[\d.]* -m |uv )?pip3? install|(poetry|pipenv|bundle|composer) install|` +
		`uv sync|(p?npm|yarn) (ci|i|install|prune|rebuild)|yarn( --\S+)*$|go mod (download|verify))( |$)`)
	collects = regexp.MustCompile(`^python[\d.]* \S*manage\.py (collectstatic|diffsettings)( |$)`)
)

// IsManifest reports whether a file names the dependencies of a project.
func IsManifest(name string) bool { return manifest.MatchString(name) }

// parseCommands splits a RUN into commands. Anything that it does not understand becomes a command that reads
// everything.
func commandsOf(t step, values map[string]string) (list []command) {
	line := strings.Join(t.Args, " ")
	dir := t.dir
	if t.Heredoc || strings.Contains(line, "$(") || strings.Contains(line, "`") {
		return []command{{}}
	}

	var words []string
	for _, word := range token.FindAllString(line+" ;", -1) {
		switch {
		case len(words) == 0 && prelude.MatchString(word):
		case !strings.ContainsAny(word[:1], ";&|"):
			words = append(words, expand(strings.Trim(word, `"'`), values))
		case len(words) == 2 && words[0] == "cd":
			dir = resolve(dir, words[1])
			words = nil
		case len(words) > 0:
			list = append(list, commandOf(words, dir))
			words = nil
		}
	}

	return list
}

// parseCommand works out which files a command reads from its words. dir is the working directory of the command.
func commandOf(words []string, dir string) (c command) {
	line := strings.Join(append([]string{path.Base(words[0])}, words[1:]...), " ")
	named := func(string, string) bool { return true }
	switch {
	case len(words) > 3 && words[1] == "-R" && (words[0] == "chown" || words[0] == "chmod"):
		c = attributesOf(words[0], words[2])
		words = words[2:]

	case readsNothing.MatchString(line): // Such a command may still write to a file.
		c.reach = namedFiles
		named = func(before, word string) bool {
			return strings.HasSuffix(before, ">") || strings.HasPrefix(word, ">")
		}

	case readsNamed.MatchString(line):
		c.reach = namedFiles
		if words[0] == "cp" || words[0] == "mv" {
			named = func(_, word string) bool { return resolve(dir, word) != dir || word != words[len(words)-1] }
		}

	case installs.MatchString(line) && !slices.Contains(words, "--no-editable"):
		// pip copies a folder that it installs, except with -e.
		c.reach = manifests
		named = func(before, word string) bool {
			return before != "-e" &&
				strings.ContainsAny(word, "./")
		}

	case collects.MatchString(line):
		return command{reach: assets}

	case strings.HasPrefix(line+" ", "go build "):
		return command{reach: goSource}
	}

	for n, word := range words[1:] {
		if named(words[n], word) {
			if c.reach == manifests {
				word, _, _ = strings.Cut(word, "[") // Remove pip's extras, as in ".[dev]".
			}

			word = strings.TrimLeft(word, "<>")
			if word != "" {
				c.paths = append(c.paths, resolve(dir, word))
			}
		}
	}

	return c
}

// parseAttributeCommand returns the command for chown -R or chmod -R. In a symbolic mode, only the execute permission
// counts.
func attributesOf(program, value string) command {
	c := command{reach: attributes}
	switch mode, err := strconv.ParseUint(value, 8, 9); {
	case program == "chown":
		c.sets.Owner = value
	case err == nil:
		c.sets.Mode = fs.FileMode(mode)
	case strings.Contains(value, "x") && !strings.Contains(value, "-"):
		c.sets.Mode = 0o755
	}

	return c
}

// applyAttributes changes the owners and modes of files in place, as the chown -R and chmod -R commands of a RUN would.
func (t step) grant(places []ImageFile) {
	for _, c := range t.commands {
		for n, p := range places {
			if c.reach == attributes && c.names(p) {
				places[n].Owner = cmp.Or(c.sets.Owner, p.Owner)
				places[n].Mode = cmp.Or(c.sets.Mode, p.Mode)
			}
		}
	}
}

// namesFile reports whether an argument of the command matches a file or one of its parent folders.
func (c command) names(p ImageFile) bool {
	return slices.ContainsFunc(c.paths, func(pattern string) bool {
		_, ok := below(pattern, p.Path)
		return ok
	})
}

// mayRead reports whether a RUN may read or change a file.
func (t step) reads(p ImageFile) bool {
	return slices.ContainsFunc(t.commands, func(c command) bool {
		switch c.reach {
		case namedFiles:
			return c.names(p)
		case manifests:
			return c.names(p) || IsManifest(p.Path) || compiled.MatchString(p.Path)
		case attributes:
			return false
		case assets:
			return !noAsset.MatchString(p.Path)
		}

		return true
	})
}

// isGoBuild reports whether a step only runs go build, and needs no builder feature other than cache mounts.
func (t step) compiles() bool {
	return len(t.commands) > 0 && !t.Array &&
		!slices.ContainsFunc(t.commands, func(c command) bool { return c.reach != goSource }) &&
		!slices.ContainsFunc(t.Flags, func(flag string) bool { return !strings.Contains(flag, "type=cache") })
}
