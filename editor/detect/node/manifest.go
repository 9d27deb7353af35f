package node

import (
	"encoding/json"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/roboconf/workbench/editor/detect"
)

// manifestNames are the names of a manifest. Only pnpm reads the last two.
var manifestNames = []string{"package.json", "package.json5", "package.yaml"}

const pnpmWorkspace = "pnpm-workspace.yaml"

// manifest is a package.json (docs.npmjs.com, "package.json").
type manifest struct {
	file, dir string

	Name, Main, Type, Homepage, PackageManager          string
	Scripts, Engines, Volta                             map[string]string
	Dependencies, DevDependencies, OptionalDependencies map[string]string
	DevEngines                                          struct {
		Runtime, PackageManager struct{ Name, Version string }
	}
	Bin any
	// Workspaces is a list of patterns, or an object that has it as "packages".
	Workspaces json.RawMessage
}

// allDependencies returns the dependencies of every kind with their ranges.
func (m *manifest) allDependencies() map[string]string {
	all := map[string]string{}
	maps.Copy(all, m.DevDependencies)
	maps.Copy(all, m.Dependencies)
	maps.Copy(all, m.OptionalDependencies)
	return all
}

// findDependency returns the first of the names that is a dependency of any kind, or "".
func (m *manifest) findDependency(names ...string) string {
	return firstKey(m.allDependencies(), names)
}

// findRuntimeDependency is like findDependency, but ignores the devDependencies.
func (m *manifest) findRuntimeDependency(names ...string) string {
	if name := firstKey(m.Dependencies, names); name != "" {
		return name
	}
	return firstKey(m.OptionalDependencies, names)
}

func firstKey(m map[string]string, names []string) string {
	for _, name := range names {
		if _, ok := m[name]; ok {
			return name
		}
	}
	return ""
}

// path returns the path that a file of the package has in the project.
func (m *manifest) path(name string) string { return path.Join(m.dir, name) }

// lineOf returns the line of a key or a dependency in a manifest.
func (p *project) lineOf(m *manifest, key string) detect.Place {
	if at := p.Find(m.file, `"`+key+`"`); at.Line > 0 {
		return at
	}
	return p.Find(m.file, key)
}

// manifestIn returns the manifest of a folder, or nil if it has none.
func (p *project) manifestIn(dir string) *manifest {
	if m, known := p.manifests[dir]; known {
		return m
	}

	for _, name := range manifestNames {
		m := &manifest{file: path.Join(dir, name), dir: dir}
		switch {
		case !p.Has(m.file):
			continue
		case name == "package.json":
			p.JSON(m.file, m)
		case name == "package.json5":
			p.decodeYAML(m.file, json5AsYAML(p.Text(m.file)), m)
		default:
			p.decodeYAML(m.file, p.Text(m.file), m)
		}

		p.manifests[dir] = m
		return m
	}

	return nil
}

// decodeYAML decodes the text of a file by the rules of encoding/json.
func (p *project) decodeYAML(name, text string, into any) {
	var value map[string]any
	if err := yaml.Unmarshal([]byte(text), &value); err != nil {
		p.Fail(detect.Place{File: name}, "this cannot be read: %s", strings.Join(strings.Fields(err.Error()), " "))
	} else if data, err := json.Marshal(value); err == nil {
		_ = json.Unmarshal(data, into) // a value of an unexpected type is left out
	}
}

var json5Token = regexp.MustCompile(`(?s)"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|//[^\n]*|/\*.*?\*/|[:\t]`)

// requote converts the content of a single-quoted string to the content of a double-quoted string.
var requote = strings.NewReplacer(`\\`, `\\`, `\'`, `'`, `\"`, `\"`, `"`, `\"`)

// json5AsYAML converts JSON5 to the flow style of YAML, which also allows bare keys and trailing commas. It keeps the
// line numbers.
func json5AsYAML(text string) string {
	return json5Token.ReplaceAllStringFunc(text, func(token string) string {
		switch token[0] {
		case '"':
			return token
		case '\'':
			return `"` + requote.Replace(token[1:len(token)-1]) + `"`
		case ':':
			return ": "
		}

		return " " + strings.Repeat("\n", strings.Count(token, "\n"))
	})
}

// readWorkspace returns the packages of the workspace, without its root.
func (p *project) readWorkspace() (members []*manifest) {
	var workspace struct{ Packages []string }
	if p.Has(pnpmWorkspace) {
		p.decodeYAML(pnpmWorkspace, p.Text(pnpmWorkspace), &workspace)
	} else if json.Unmarshal(p.root.Workspaces, &workspace.Packages) != nil {
		_ = json.Unmarshal(p.root.Workspaces, &workspace) // any other value names no packages
	}

	if len(workspace.Packages) == 0 {
		return nil
	}

	for _, file := range p.Files {
		dir := path.Dir(file)
		if dir == "." || !slices.Contains(manifestNames, path.Base(file)) || strings.Contains(file, "node_modules/") {
			continue
		}

		member := false
		for _, pattern := range workspace.Packages {
			if pattern, excluded := strings.CutPrefix(pattern, "!"); matchesGlob(pattern, dir) {
				member = !excluded
			}
		}

		if member && p.manifestIn(dir).file == file {
			members = append(members, p.manifestIn(dir))
		}
	}

	return members
}

var globToRegexp = strings.NewReplacer(`\*\*/`, `(.*/)?`, `/\*\*`, `(/.*)?`, `\*\*`, `.*`, `\*`, `[^/]*`,
	`\{`, `(`, `,`, `|`, `\}`, `)`)

// matchesGlob reports whether a folder matches a pattern with *, ** and braces.
func matchesGlob(pattern, dir string) bool {
	// A malformed pattern matches nothing.
	matched, _ := regexp.MatchString("^("+globToRegexp.Replace(regexp.QuoteMeta(path.Clean(pattern)))+")$", dir)
	return matched
}

// allPackages returns the root and the members of its workspace.
func (p *project) allPackages() []*manifest { return append([]*manifest{p.root}, p.members...) }

// withLibraries returns the workspace members that a package depends on, each after its own dependencies, followed by
// the package itself.
func (p *project) withLibraries(m *manifest) (sorted []*manifest) {
	seen := map[*manifest]bool{}
	var visit func(*manifest)
	visit = func(m *manifest) {
		seen[m] = true
		dependencies := m.allDependencies()
		for _, other := range p.members {
			if _, uses := dependencies[other.Name]; uses && !seen[other] {
				visit(other)
			}
		}

		sorted = append(sorted, m)
	}

	visit(m)
	return sorted
}

// findDependent returns the first package of the workspace that depends on one of the names, and that name.
func (p *project) findDependent(names ...string) (*manifest, string) {
	for _, m := range append([]*manifest{p.app}, p.allPackages()...) {
		if name := m.findDependency(names...); name != "" {
			return m, name
		}
	}
	return nil, ""
}

// readConfig returns the name of a package's JavaScript or TypeScript configuration file, such as "vite.config", and
// its text without comment lines.
func (p *project) readConfig(m *manifest, stem string) (name, text string) {
	for _, suffix := range []string{".js", ".mjs", ".cjs", ".ts", ".mts"} {
		if name := m.path(stem + suffix); p.Has(name) {
			return name, commentLine.ReplaceAllString(p.Text(name), "")
		}
	}
	return "", ""
}

var commentLine = regexp.MustCompile(`(?m)^[ \t]*(//|/?\*).*`)

// constantValue matches a boolean or a quoted string, which may be a path relative to the folder of its file.
const constantValue = `(?:(?:path\.)?(?:resolve|join)\(\s*__dirname,\s*)?(?:"([^"\n]*)"|'([^'\n]*)'|(true|false)\b)`

// unsetVariable matches the optional variable before a default.
const unsetVariable = `(?:[\w.]*env\.\w+\s*(?:\|\||\?\?)\s*)?`

// choiceOfTexts matches a condition that chooses between two texts. Its groups are the condition and the texts.
const choiceOfTexts = `([^?,:{}]+)\?\s*["']([^"'\n]*)["']\s*:\s*["']([^"'\n]*)["']`

// trueInBuild matches the conditions that hold in a production build. Others test for development, or for a variable
// that only the author's hosting platform sets.
var trueInBuild = regexp.MustCompile(`^\(?[\w.]+ *===? *["'](production|build)["']\)?$|` +
	`^\(?[\w.]+ *!==? *["'](development|serve)["']\)?$|^(?i:(is_?)?(prod|production|build)|!(is_?)?dev\w*)$`)

// configValue returns the value of a key in the text of a configuration file, or "". That is its first constant value,
// or else the text that a condition chooses for a production build.
func configValue(text, key string) string {
	prefix := `\b` + key + `["']?\s*:\s*`
	if found := regexp.MustCompile(prefix + unsetVariable + constantValue).FindStringSubmatch(text); found != nil {
		return found[1] + found[2] + found[3]
	}

	found := regexp.MustCompile(prefix + choiceOfTexts).FindStringSubmatch(text)
	if found == nil {
		return ""
	}

	if trueInBuild.MatchString(strings.TrimSpace(found[1])) {
		return found[2]
	}

	return found[3]
}
