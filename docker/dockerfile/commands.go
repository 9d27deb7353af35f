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

// reach says which files a command reads.
type reach int

const (
	everything reach = iota
	namedFiles       // those of its arguments
	manifests        // these too, and source that an installer may compile
	assets           // all but Python's source and templates
	attributes       // none; it sets the owner or the mode below its arguments
	goSource         // everything, but it can run again on its own results
)

// command is a simple command of a RUN.
type command struct {
	reach reach
	paths []string  // absolute patterns
	sets  ImageFile // for attributes
}

var (
	archive  = regexp.MustCompile(`\.(tar|t?gz|t?bz2|t?xz|zst)$`)
	manifest = regexp.MustCompile(`(^|/)((.*requirements|constraints).*\.(txt|in)|pyproject\.toml|setup\.(py|cfg)|` +
		`Pipfile|package(-lock)?\.json|npm-shrinkwrap\.json|pnpm-.*\.yaml|\.(npm|yarn)rc(\.yml)?|go\.(mod|sum|work)|` +
		`Gemfile|.*\.(gemspec|lock)|composer\.json|pom\.xml|.*\.gradle(\.kts)?|Cargo\.toml)$`)
	compiled = regexp.MustCompile(`\.(c|cc|cpp|h|pyx|rs|tsx?|jsx|vue|svelte|s[ac]ss|prisma|patch)$`)
	noAsset  = regexp.MustCompile(`\.(py|md)$|/templates/`)

	token = regexp.MustCompile(`[;&|]+|(?:'[^']*'|"[^"]*"|>&|[^\s;&|])+`)
	// prelude matches what may stand before a command.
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

// commandsOf splits a RUN into commands. What it does not understand becomes one that reads everything.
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

func commandOf(words []string, dir string) (c command) {
	line := strings.Join(append([]string{path.Base(words[0])}, words[1:]...), " ")
	named := func(string, string) bool { return true }
	switch {
	case len(words) > 3 && words[1] == "-R" && (words[0] == "chown" || words[0] == "chmod"):
		c = attributesOf(words[0], words[2])
		words = words[2:]

	case readsNothing.MatchString(line): // but it may write a file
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
				word, _, _ = strings.Cut(word, "[") // the extras of pip
			}

			word = strings.TrimLeft(word, "<>")
			if word != "" {
				c.paths = append(c.paths, resolve(dir, word))
			}
		}
	}

	return c
}

// attributesOf returns the command for chown -R or chmod -R. Of a symbolic mode, only the right to execute counts.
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

// grant applies the commands of a RUN that set owners and modes.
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

func (c command) names(p ImageFile) bool {
	return slices.ContainsFunc(c.paths, func(pattern string) bool {
		_, ok := below(pattern, p.Path)
		return ok
	})
}

// reads reports whether a RUN may read or change a file.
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

// compiles reports whether a step only runs go build, and needs no more of the builder than caches.
func (t step) compiles() bool {
	return len(t.commands) > 0 && !t.Array &&
		!slices.ContainsFunc(t.commands, func(c command) bool { return c.reach != goSource }) &&
		!slices.ContainsFunc(t.Flags, func(flag string) bool { return !strings.Contains(flag, "type=cache") })
}
