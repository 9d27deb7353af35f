package python

import (
	"cmp"
	"encoding/json"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

const (
	pyproject = "pyproject.toml"
	pipfile   = "Pipfile"
)

// library is a dependency.
type library struct {
	name   string // normalised
	extras string
	// pin is the library's version if it is fixed, or else the highest allowed version. It is "" if any version will
	// do.
	pin string
	at  detect.Place
	// indirect is set if only a lock file lists the library.
	indirect bool
}

var (
	// requirement matches the beginning of a dependency specifier (PEP 508).
	requirement   = regexp.MustCompile(`^([A-Za-z0-9][\w.-]*)\s*(\[[^\]]*\])?\s*($|[=<>!~;@(]|--)`)
	pinnedVersion = regexp.MustCompile(`(?:==|~=)\s*(\d[\w.]*)`)
	separators    = regexp.MustCompile(`[-_.]+`)
)

// normalizeName returns the normal form of the name of a library (PEP 503).
func normalizeName(name string) string {
	return separators.ReplaceAllString(strings.ToLower(name), "-")
}

// declareLibrary adds the library of a specifier. It returns false if the text is not a specifier.
func (p *project) declareLibrary(specifier string, at detect.Place) bool {
	m := requirement.FindStringSubmatch(strings.TrimSpace(specifier))
	if m == nil {
		return false
	}

	l := library{name: normalizeName(m[1]), extras: m[2], at: at}
	versions, _, _ := strings.Cut(specifier, ";")
	if pin := pinnedVersion.FindStringSubmatch(versions); pin != nil {
		l.pin = pin[1]
	}

	p.libraries = append(p.libraries, l)
	return true
}

// recordLockedVersion records the version that a lock file has for a library.
func (p *project) recordLockedVersion(file, name, version string) {
	if at := slices.IndexFunc(p.libraries, func(l library) bool { return l.name == normalizeName(name) }); at >= 0 {
		p.libraries[at].pin = version
	} else {
		p.libraries = append(p.libraries, library{
			name:     normalizeName(name),
			pin:      version,
			at:       detect.Place{File: file},
			indirect: true,
		})
	}
}

// findLibrary returns the first of the named libraries that the project has, or nil.
func (p *project) findLibrary(names ...string) *library {
	for _, name := range names {
		if at := slices.IndexFunc(p.libraries, func(l library) bool { return l.name == name }); at >= 0 {
			return &p.libraries[at]
		}
	}
	return nil
}

// findDirectLibrary is like findLibrary, but ignores libraries that only a lock file lists, because it lists
// development tools too.
func (p *project) findDirectLibrary(names ...string) *library {
	for _, name := range names {
		if l := p.findLibrary(name); l != nil && !l.indirect {
			return l
		}
	}
	return nil
}

func (p *project) usesLibrary(names ...string) bool { return p.findLibrary(names...) != nil }

// manifest is a pyproject.toml (Python Packaging User Guide, "pyproject.toml specification"; the manuals of uv and
// Poetry).
type manifest struct {
	Project struct {
		Name         string
		Python       string `toml:"requires-python"`
		Dependencies []string
		Dynamic      []string
		Scripts      map[string]string
	}
	BuildSystem *struct{} `toml:"build-system"`
	Tool        struct {
		UV *struct {
			Package   bool
			Sources   map[string]any // a table, or a list of tables
			Workspace *struct{}
		}
		Poetry *struct {
			Name         string
			PackageMode  *bool          `toml:"package-mode"`
			Dependencies map[string]any // a text, a table, or a list of tables
			Scripts      map[string]any // a text or a table
		}
	}
}

func (p *project) readPyproject() (m manifest) {
	p.TOML(pyproject, &m)
	return m
}

// declarePyprojectLibraries adds the libraries of a pyproject.toml.
func (p *project) declarePyprojectLibraries(m manifest) {
	p.WarnUnlessUTF8(pyproject, "an installer")

	for _, specifier := range m.Project.Dependencies {
		if at := p.Find(pyproject, specifier); !p.declareLibrary(specifier, at) {
			p.Fail(at, "%q is not a valid dependency; write NAME or NAME==VERSION", specifier)
		}
	}

	if m.Tool.Poetry != nil {
		p.declareTableLibraries(pyproject, m.Tool.Poetry.Dependencies)
	}
}

// declareTableLibraries adds the libraries in a table of Poetry or Pipenv.
func (p *project) declareTableLibraries(file string, table map[string]any) {
	for _, name := range slices.Sorted(maps.Keys(table)) {
		value, _ := json.Marshal(table[name]) // it only has to show the extras and the source
		if name != "python" && p.declareLibrary(name+" ; ", p.Find(file, "\n"+name)) {
			l := &p.libraries[len(p.libraries)-1]
			l.extras = string(value)
			l.at.Line += min(l.at.Line, 1)
			if pin := pinnedVersion.FindSubmatch(value); pin != nil {
				l.pin = string(pin[1])
			}
		}
	}
}

// lockedPackage is a library in uv.lock or poetry.lock.
type lockedPackage struct {
	Name, Version string
	Source        struct{ Editable, Directory, Path, Type, Git string }
}

// readLockFile reads uv.lock or poetry.lock, and reports whether it has a library from a folder of the project.
func (p *project) readLockFile(file string) (local bool) {
	var lock struct{ Package []lockedPackage }
	p.TOML(file, &lock)

	var missing *library
	for n, l := range p.libraries {
		hasSameName := func(locked lockedPackage) bool { return normalizeName(locked.Name) == l.name }
		if !slices.ContainsFunc(lock.Package, hasSameName) {
			missing = cmp.Or(missing, &p.libraries[n])
		}
	}

	if missing != nil && p.Has(file) {
		p.Warn(missing.at, "%s lacks %s, so the build resolves it again; update that file", file, missing.name)
		p.installer.hasStaleLock = true
	}

	for _, l := range lock.Package {
		p.recordLockedVersion(file, l.Name, l.Version)
		p.installer.needsGit = p.installer.needsGit || l.Source.Git != "" || l.Source.Type == "git"
		dir := cmp.Or(l.Source.Editable, l.Source.Directory, l.Source.Path)
		isInSubfolder := dir != "" && dir != "."
		hasLocalType := l.Source.Type == "directory" || l.Source.Type == "file"
		local = local || isInSubfolder || hasLocalType
	}

	return local
}

// nonLinuxLibrary matches the libraries that pip freeze lists on Windows or macOS, and that Linux cannot install.
var nonLinuxLibrary = regexp.MustCompile(`^(pywin32|pypiwin32|pywinpty|windows-curses|twisted-iocpsupport|python-magic-bin|` +
	`pyobjc(-.*)?|pkg-resources)$`)

// requirements is the result of reading requirements files.
type requirements struct {
	files []string
	// local is set if a line installs a file or folder of the project.
	local bool
	// skipped are the lines that cannot be installed.
	skipped []detect.Place
}

var (
	comment          = regexp.MustCompile(`(^|\s)#.*`)
	includeOption    = regexp.MustCompile(`^(-r|--requirement|-c|--constraint)[\s=]*(\S+)`)
	localRequirement = regexp.MustCompile(
		`^((-e|--editable|-f|--find-links)[\s=]*)?(\.|file:|[\w-]+/)|^[\w.-]+\.(whl|tar\.gz|zip)$|@ *file:`)
)

// readRequirements reads a requirements file and the files that it includes (pip's manual, "Requirements File Format").
func (p *project) readRequirements(file string, r *requirements) {
	if slices.Contains(r.files, file) {
		return
	}

	r.files = append(r.files, file)

	for n, line := range strings.Split(p.Text(file), "\n") {
		at := detect.Place{File: file, Line: n + 1}
		line = strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(comment.ReplaceAllString(line, "")), `\`))
		p.installer.needsGit = p.installer.needsGit || strings.Contains(line, "git+")
		isBareURL := strings.Contains(line, "://") && !strings.Contains(line, " @ ")

		switch m := includeOption.FindStringSubmatch(line); {
		case m != nil && !strings.Contains(m[2], "://"):
			other := path.Join(path.Dir(file), m[2])
			if !p.Has(other) {
				p.Fail(at, "%s does not exist, or git ignores it", other)
			}

			before := len(p.libraries)
			p.readRequirements(other, r)

			if strings.Contains(m[1], "-c") {
				p.libraries = p.libraries[:before]
			}

		case strings.Contains(line, "file:///"):
			p.Fail(at, "this names a file of another computer, as pip freeze does under conda; write NAME==VERSION")

		case localRequirement.MatchString(line):
			r.local = true

		case line == "" || line[0] == '-' || line[0] == ';' || isBareURL:
			// The line names no library.

		case !p.declareLibrary(line, at):
			p.Fail(at, "%q is not a valid requirement; write NAME or NAME==VERSION", line)

		default:
			l := p.libraries[len(p.libraries)-1]
			if nonLinuxLibrary.MatchString(l.name) && !strings.Contains(line, ";") {
				p.Note(at, "%s is skipped, because it cannot be installed on Linux", l.name)
				r.skipped = append(r.skipped, at)
			}
		}
	}
}
