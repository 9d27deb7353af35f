package golang

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/model/debian"
)

const goMod, goWork = "go.mod", "go.work"

// workspace holds the content of go.work and the go.mod files.
type workspace struct {
	isWorkspace bool
	// modules maps the folder of each main module to its module path.
	modules map[string]string
	// manifests are the files that go mod download reads.
	manifests []string
	requires  []requirement
	// versions holds the versions in the go and toolchain lines.
	versions []declaredVersion
}

type requirement struct {
	path   string // without its major version
	direct bool
	at     detect.Place
}

type declaredVersion struct {
	text string
	at   detect.Place
}

// readWorkspace reads go.work and the modules that it uses, or only go.mod if the project has no go.work. It reports
// errors as failures of p, and returns what it could read.
func readWorkspace(p *detect.Project) workspace {
	w := workspace{isWorkspace: p.Has(goWork), modules: map[string]string{}}
	if !w.isWorkspace {
		if p.Has(goMod) {
			w.readModule(p, ".")
		}
		return w
	}

	p.WarnUnlessUTF8(goWork, "go")

	work, err := modfile.ParseWork(goWork, []byte(p.Text(goWork)), nil)
	if err != nil {
		failWithParseError(p, goWork, err)
		return w
	}

	w.addDirectives(p, goWork, "go.work.sum", work.Go, work.Toolchain, work.Replace)

	for _, use := range work.Use {
		if dir, found := moduleDir(p, goWork, use.Path, use.Syntax); found {
			w.readModule(p, dir)
		}
	}

	return w
}

// readModule parses the go.mod in dir, and adds its module, directives and requirements to the workspace. It reports an
// invalid file as a failure of p.
func (w *workspace) readModule(p *detect.Project, dir string) {
	name := path.Join(dir, goMod)
	p.WarnUnlessUTF8(name, "go")

	mod, err := modfile.Parse(name, []byte(p.Text(name)), nil)
	if err != nil {
		failWithParseError(p, name, err)
		return
	}

	if mod.Module == nil {
		p.Fail(detect.Place{File: name}, "it has no line module; add one, such as: module example.com/shop")
		return
	}

	w.modules[dir] = mod.Module.Mod.Path
	w.addDirectives(p, name, path.Join(dir, "go.sum"), mod.Go, mod.Toolchain, mod.Replace)

	for _, r := range mod.Require {
		prefix, _, _ := module.SplitPathVersion(r.Mod.Path)
		w.requires = append(w.requires, requirement{prefix, !r.Indirect, sourceLineOf(name, r.Syntax)})
	}
}

// addDirectives records the directives that go.mod and go.work have in common.
func (w *workspace) addDirectives(p *detect.Project, name, sums string,
	minimum *modfile.Go, toolchain *modfile.Toolchain, replaces []*modfile.Replace,
) {
	w.manifests = append(w.manifests, name)
	if p.Has(sums) {
		w.manifests = append(w.manifests, sums)
	}

	if minimum != nil {
		w.versions = append(w.versions, declaredVersion{minimum.Version, sourceLineOf(name, minimum.Syntax)})
	}
	if toolchain != nil && toolchain.Name != "default" {
		w.versions = append(w.versions, declaredVersion{toolchain.Name, sourceLineOf(name, toolchain.Syntax)})
	}

	for _, r := range replaces {
		if r.New.Version != "" || p.Has("vendor/modules.txt") {
			continue
		}

		if dir, found := moduleDir(p, name, r.New.Path, r.Syntax); found {
			w.manifests = append(w.manifests, path.Join(dir, goMod))
		}
	}
}

// moduleDir returns the folder of a module that a line names, and adds a finding if the build will not have it.
func moduleDir(p *detect.Project, file, named string, line *modfile.Line) (dir string, found bool) {
	dir = path.Join(path.Dir(file), named)
	found = !path.IsAbs(named) && p.Has(path.Join(dir, goMod))
	if !found {
		p.Warn(sourceLineOf(file, line), "%s is not a module in the project, so the build lacks it; "+
			"move it into the project, or run go mod vendor", named)
	}

	return dir, found
}

func sourceLineOf(file string, line *modfile.Line) detect.Place {
	return detect.Place{File: file, Line: line.Start.Line}
}

func failWithParseError(p *detect.Project, name string, err error) {
	at := detect.Place{File: name}
	if list, ok := errors.AsType[modfile.ErrorList](err); ok && len(list) > 0 {
		at.Line = list[0].Pos.Line
		err = list[0].Err
	}
	p.Fail(at, "go cannot read this: %v", err)
}

// version is the N of Go 1.N. If a project needs a newer patch release than the image has, go downloads it.
type version int

// oldestVersion is the first Go that can download a toolchain, and it builds all older modules. newestVersion is the
// latest known version.
const oldestVersion, defaultVersion, newestVersion version = 21, 26, 27

// highestPatch is higher than any patch number that Go has had.
const highestPatch = 20

func (v version) name() string { return fmt.Sprintf("1.%d", v) }

// debianRelease returns the release for both stages. The fallback's release is preferred, so that cgo finds its glibc
// in any mix of images and fallbacks.
func (v version) debianRelease(fallback debian.Release) debian.Release {
	const firstOnTrixie = 24 // according to the tags of the golang image
	switch {
	case v > newestVersion:
		return debian.Trixie
	case v < firstOnTrixie:
		return debian.Bookworm
	}

	return fallback
}

var (
	versionText          = regexp.MustCompile(`^(?:go|v)?(\d+)\.(\d+)(?:\.(\d+))?`)
	herokuVersionComment = regexp.MustCompile(`(?m)^// *\+heroku +goVersion +(\S+)`)
)

// chooseVersion returns the highest version that the project declares.
func chooseVersion(p *detect.Project, w workspace) version {
	declarations := slices.Clone(w.versions)
	text, at := p.Declared([]string{".go-version"}, "go", "golang")
	if !slices.Contains([]string{"", "1", "latest", "stable", "system"}, text) {
		declarations = append(declarations, declaredVersion{text, at})
	}

	if m := herokuVersionComment.FindStringSubmatch(p.Text(goMod)); m != nil {
		declarations = append(declarations, declaredVersion{m[1], p.Find(goMod, strings.TrimSpace(m[0]))})
	}

	if len(declarations) == 0 {
		return defaultVersion
	}

	chosen := oldestVersion
	for _, d := range declarations {
		var minor, patch int
		m := versionText.FindStringSubmatch(d.text)
		if m != nil {
			minor, _ = strconv.Atoi(m[2]) // an overflow yields the largest int
			patch, _ = strconv.Atoi(m[3]) // the patch may be missing
		}

		chosen = max(chosen, version(minor))
		exists := m != nil && m[1] == "1" && chosen <= newestVersion+2 && patch <= highestPatch
		if !exists {
			p.Fail(d.at, "Go %s does not exist; name a version such as %s",
				strings.TrimPrefix(d.text, "go"), defaultVersion.name())
		}
	}

	return chosen
}
