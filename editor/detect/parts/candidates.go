package parts

import (
	"errors"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/all"
	"github.com/roboconf/workbench/editor/detect/node"
	"github.com/roboconf/workbench/internal/i18n"
)

// candidate is a folder that may be a part.
type candidate struct {
	// dir and folder have the meaning of detect.Part.Dir and detect.Part.Folder.
	dir, folder string
	// app is the value of detect.Choices.App.
	app string
	// dockerfile is the path of the folder's own Dockerfile, or "".
	dockerfile string
	// leftOut says why the folder is not a part, or is noReason if it is one.
	leftOut reason
	// err is the error for reasonError.
	err      error
	isChosen bool
}

// reason is why a candidate is left out.
type reason int

const (
	noReason        reason = iota
	reasonNoProgram        // a library, or only tools
	reasonAdded            // the model runs it already
	reasonNative
	reasonScript
	reasonSide
	reasonError
)

// explanation says why the candidate is left out.
func (c candidate) explanation() i18n.Text {
	switch c.leftOut {
	case reasonNative:
		return "it is an application for phones or desktops"
	case reasonScript:
		return "it does not seem to be a server or a worker"
	case reasonSide:
		return "it seems to be documentation, an example or a tool"
	}

	return i18n.FromError(c.err)
}

// maxDepth is how many folders deep a part is searched for, unless a workspace names it.
const maxDepth = 3

var (
	// skippedFolder matches the folders in which no part is searched for.
	skippedFolder = regexp.MustCompile(`(?i)(^|/)(\.[^/]+|node_modules|vendor|v?env|site-packages|testdata|fixtures|` +
		`__\w+__|tests?|e2e[\w-]*|cypress|playwright|static|static_src|staticfiles|public|assets|templates|dist|build|` +
		`target|requirements|migrations|docker|deploy\w*|infra\w*|terraform|k8s|nginx|third[_-]party)(/|$)`)
	// sideFolder matches the folders of programs that users of the application do not need.
	sideFolder = regexp.MustCompile(`(?i)(^|/)(docs?|documentation|examples?|samples?|demos?|playground|storybook|` +
		`scripts?|tools?|cli|bench\w*|load-?tests?|mobile|desktop|extension|old|legacy|archive)(/|$)`)
	// partName matches the usual names of the folders of parts.
	partName = regexp.MustCompile(`(?i)(^|[-_.])(back-?end|server|api|front-?end|client|web|ui|workers?|scheduler|ws|` +
		`sockets?|websockets?)($|[-_.])`)
	// frontEndName matches the usual names of a folder with plain pages.
	frontEndName = regexp.MustCompile(`(?i)^(front-?end|front|fe|client|web|ui)$`)
)

// IsUsualName reports whether the folders of parts often have a name, such as backend or client.
func IsUsualName(name string) bool { return partName.MatchString(name) }

// isExpected reports whether the application cannot be expected to work without the candidate.
func (c candidate) isExpected() bool { return IsUsualName(path.Base(c.folder)) }

// wrap adds the folder of the candidate to an error of its description.
func (c candidate) wrap(err error) error {
	if _, lacksStart := errors.AsType[*detect.NoStartError](err); lacksStart {
		return i18n.Errorf("in %s: %w; add a Procfile with the line web: COMMAND there", c.folder+"/", err)
	}
	if c.dir == "." {
		return err
	}
	return i18n.Errorf("in %s: %w", c.dir+"/", err)
}

// candidates returns the folders that have a program, each after the folders above it.
func (r Repository) candidates() (found []candidate) {
	dirs := r.programFolders()
	var members []string

	for _, dir := range dirs {
		if slices.ContainsFunc(members, func(m string) bool { return dir == m || isBelow(dir, m) }) ||
			r.isBuiltFromAbove(dir, found) {
			continue
		}

		c := r.newCandidate(dir)
		workspace := node.Survey(r.project(dir, nil, detect.Choices{}))
		isNode := path.Base(r.manifestIn(dir)) == "package.json"
		hasOwnStart := dir == "." && (r.Dockerfile != "" || (r.has("Procfile") && len(workspace) > 1))

		switch {
		case hasOwnStart:
		case isNode:
			below := slices.DeleteFunc(slices.Clone(dirs), func(other string) bool { return !isBelow(other, dir) })
			c.leftOut = c.reasonFor(node.Survey(r.project(dir, below, detect.Choices{}))[0].Kind)
		case r.onlyGroups(dir, dirs):
			c.leftOut = reasonNoProgram
		}

		found = append(found, c)

		for _, m := range workspace[min(1, len(workspace)):] {
			folder := path.Join(dir, m.Dir)
			if other := r.manifestIn(folder); other != "" && path.Base(other) != "package.json" {
				continue // its package.json only lets the workspace start a program in another language
			}

			members = append(members, folder)
			if !hasOwnStart || (r.Dockerfile != "" && !r.isInRootDockerfile(folder) && !r.dockerfileCopiesAll()) {
				found = append(found, r.memberCandidate(dir, m))
			}
		}
	}

	found = append(found, r.plainPages(found)...)
	for n, c := range found {
		if c.folder != "." && slices.Contains(r.Added, c.folder) {
			found[n].leftOut = reasonAdded
		}
	}

	return found
}

// programFolders returns the folders that have a manifest or a Dockerfile, each after the folders above it.
func (r Repository) programFolders() (dirs []string) {
	otherLanguages := r.otherLanguageFolders()
	seen := map[string]bool{}
	for _, name := range r.Files {
		dir := path.Dir(name)
		if seen[dir] || strings.Count(dir, "/") >= maxDepth || skippedFolder.MatchString(dir) {
			continue
		}

		seen[dir] = true
		isLikelyPart := dir == "." || IsUsualName(path.Base(dir)) || slices.Contains(otherLanguages, dir)
		hasDockerfile := isLikelyPart && r.dockerfileIn(dir) != ""
		if r.manifestIn(dir) != "" || hasDockerfile || r.hasServerWithoutManifest(dir) || r.hasGoWithoutModule(dir) {
			dirs = append(dirs, dir)
		}
	}

	slices.SortFunc(dirs, func(a, b string) int {
		return strings.Compare(strings.TrimPrefix(a+"/", "./"), strings.TrimPrefix(b+"/", "./"))
	})

	return dirs
}

// pythonServer matches the code that creates a web application in Python.
var pythonServer = regexp.MustCompile(`= *(Flask|FastAPI)\(|\bexecute_from_command_line\b`)

// hasServerWithoutManifest reports whether a folder with a usual name, or with Django's manage.py, has a server in
// Python that lists no libraries, and does not belong to a Python program above it.
func (r Repository) hasServerWithoutManifest(dir string) bool {
	if dir == "." || (!IsUsualName(path.Base(dir)) && !r.has(dir+"/manage.py")) {
		return false
	}

	for above := dir; above != "."; {
		above = path.Dir(above)
		manifest := r.manifestIn(above)
		hasScripts := len(r.project(above, nil, detect.Choices{}).Glob("*.py")) > 0
		if hasScripts || r.dockerfileIn(above) != "" || (manifest != "" && path.Base(manifest) != "package.json") {
			return false
		}
	}

	p := r.project(dir, nil, detect.Choices{})
	return len(p.Glob("*.py")) > 0 && len(p.Search(pythonServer, ".py")) > 0
}

// hasGoWithoutModule reports whether a folder at the top with a usual name has a program in Go that no go.mod covers.
func (r Repository) hasGoWithoutModule(dir string) bool {
	isCovered := r.has("go.mod") || r.has("main.go") || r.Dockerfile != ""
	return !isCovered && path.Dir(dir) == "." && IsUsualName(dir) && r.has(dir+"/main.go")
}

func (r Repository) newCandidate(dir string) candidate {
	c := candidate{dir: dir, folder: dir, dockerfile: r.dockerfileIn(dir)}
	if sideFolder.MatchString(dir) && !r.hasSpringDefaultName(dir) {
		c.leftOut = reasonSide
	}

	if dir != "." && c.dockerfile != "" && r.copiesFromRoot(c.dockerfile) {
		c.dockerfile = "" // it is written for another context, which only a Compose file or a script names
	}

	if dir != "." && c.dockerfile != "" && r.manifestIn(dir) != "" && r.needsMountedSource(c.dockerfile) {
		c.dockerfile = ""
	}

	if dir != "." && c.dockerfile != "" && r.startsMissingServer(c.dockerfile) {
		c.dockerfile = ""
	}

	return c
}

// hasSpringDefaultName reports whether a folder is only named demo because Spring Initializr proposes that name.
func (r Repository) hasSpringDefaultName(dir string) bool {
	if path.Base(dir) != "demo" || sideFolder.MatchString(path.Dir(dir)) || r.has("pom.xml") {
		return false
	}

	return strings.Contains(r.text(r.manifestIn(dir)), "org.springframework.boot")
}

// memberCandidate returns the candidate for a member of the workspace in dir.
func (r Repository) memberCandidate(dir string, m node.Package) candidate {
	c := candidate{dir: dir, folder: path.Join(dir, m.Dir), app: m.Dir}
	if sideFolder.MatchString(c.folder) || skippedFolder.MatchString(c.folder) {
		c.leftOut = reasonSide
	}

	c.leftOut = c.reasonFor(m.Kind)
	return c
}

// reasonFor returns why a candidate with a Node package of the given kind is left out.
func (c candidate) reasonFor(kind node.Kind) reason {
	switch {
	case kind == node.Native:
		return reasonNative
	case kind == node.Tooling && (c.dockerfile == "" || c.leftOut != noReason):
		return reasonNoProgram
	case kind == node.Script && c.leftOut == noReason && !c.isExpected():
		return reasonScript
	}

	return c.leftOut
}

// onlyGroups reports whether the manifest in dir has no program besides those in the folders below it, like that of a
// uv workspace.
func (r Repository) onlyGroups(dir string, dirs []string) bool {
	below := slices.DeleteFunc(slices.Clone(dirs), func(other string) bool {
		return !isBelow(other, dir) || r.isModuleOf(other, dir)
	})
	if len(below) == 0 || r.dockerfileIn(dir) != "" {
		return false
	}

	d, err := detect.Describe(all.Languages(), r.project(dir, below, detect.Choices{}))
	return err != nil || d.Start == ""
}

// isBuiltFromAbove reports whether the build of one of the candidates also builds the folder dir.
func (r Repository) isBuiltFromAbove(dir string, candidates []candidate) bool {
	return slices.ContainsFunc(candidates, func(c candidate) bool {
		if c.leftOut != noReason || !isBelow(dir, c.folder) {
			return false
		}

		name := relativeTo(c.folder, dir)
		p := r.project(c.folder, nil, detect.Choices{})
		switch manifest := path.Base(r.manifestIn(c.folder)); {
		case c.dockerfile != "":
			return mentionsFolder(p.Code(path.Base(c.dockerfile)), name)
		case r.isModuleOf(dir, c.folder):
			return true
		case manifest == "package.json":
			return node.Survey(p)[0].BuildsFolder(name)
		case manifest == "pom.xml":
			return strings.Contains(p.Code(manifest), "frontend-maven-plugin")
		}

		return false
	})
}

// isModuleOf reports whether the tool of the folder above builds dir as one of its modules.
func (r Repository) isModuleOf(dir, above string) bool {
	own, outer := path.Base(r.manifestIn(dir)), path.Base(r.manifestIn(above))
	isJava := func(manifest string) bool { return manifest == "pom.xml" || strings.Contains(manifest, ".gradle") }

	return (isJava(own) && isJava(outer)) || (own == "go.mod" && r.has(path.Join(above, "go.work")))
}

// plainPages returns a candidate for a folder of plain pages beside the folder of a server, unless there is another
// front end. A server at the root has those files itself.
func (r Repository) plainPages(found []candidate) []candidate {
	hasServer := false
	for _, c := range found {
		if c.leftOut == noReason && (c.folder == "." || frontEndName.MatchString(path.Base(c.folder))) {
			return nil
		}
		hasServer = hasServer || c.leftOut == noReason
	}

	for _, name := range r.Files {
		dir := path.Dir(name)
		if !hasServer || path.Base(name) != "index.html" || !frontEndName.MatchString(path.Base(dir)) {
			continue
		}

		isSibling := func(c candidate) bool { return c.leftOut == noReason && path.Dir(c.folder) == path.Dir(dir) }
		if (path.Dir(dir) == "." || slices.ContainsFunc(found, isSibling)) && r.manifestIn(dir) == "" {
			return []candidate{r.newCandidate(dir)}
		}
	}

	return nil
}

// manifestIn returns the path of the manifest that selects the language of a folder, or "" if it has none.
func (r Repository) manifestIn(dir string) string {
	p := detect.Project{Choices: detect.Choices{EarlierModel: r.Choices.EarlierModel}}
	first, _ := slices.BinarySearch(r.Files, strings.TrimPrefix(dir+"/", "./"))
	for _, name := range r.Files[first:] {
		if !isBelow(name, dir) {
			break
		}
		p.Files = append(p.Files, relativeTo(dir, name))
	}

	for _, l := range all.Languages() {
		if names := p.Glob(l.Manifests...); len(names) > 0 && !l.Weak && (l.Matches == nil || l.Matches(&p)) {
			return path.Join(dir, names[0])
		}
	}

	return ""
}

func (r Repository) has(name string) bool {
	_, found := slices.BinarySearch(r.Files, name)
	return found
}
