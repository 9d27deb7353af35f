package parts

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/internal/i18n"
)

var (
	// dotnetServer matches the project file of a server or a worker in .NET, and not that of a library.
	dotnetServer = regexp.MustCompile(`Microsoft\.NET\.Sdk\.(Web|Worker)`)
	// nxApplication matches the project.json of an application in an Nx workspace.
	nxApplication = regexp.MustCompile(`"projectType"\s*:\s*"application"`)
	// submodulePath matches a line of .gitmodules. Its group is the folder of a submodule.
	submodulePath = regexp.MustCompile(`(?m)^\s*path *= *(.*\S)`)
)

// isOtherManifest reports whether a file is the manifest of a program in a language for which no Dockerfile is generated.
func (r Repository) isOtherManifest(name string) bool {
	switch base := path.Base(name); {
	case path.Ext(base) == ".csproj":
		return dotnetServer.MatchString(r.text(name))
	case base == "Cargo.toml":
		return r.has(path.Join(path.Dir(name), "src/main.rs"))
	default:
		return slices.Contains([]string{"mix.exs", "build.sbt", "project.clj", "deps.edn", "deno.json"}, base)
	}
}

// otherLanguageFolders returns the folders below the root that have such a program.
func (r Repository) otherLanguageFolders() (dirs []string) {
	for _, name := range r.Files {
		dir := path.Dir(name)
		if dir != "." && r.isOtherManifest(name) && !skippedFolder.MatchString(dir) && !sideFolder.MatchString(dir) {
			dirs = append(dirs, dir)
		}
	}

	return dirs
}

// nxFolders returns the applications of an Nx workspace that have no package.json, so that only Nx can build them.
func (r Repository) nxFolders() (dirs []string) {
	if !r.has("nx.json") || r.Dockerfile != "" {
		return nil
	}

	for _, name := range r.Files {
		dir := path.Dir(name)
		isProject := path.Base(name) == "project.json" && dir != "." && !strings.HasSuffix(dir, "e2e")
		if isProject && r.manifestIn(dir) == "" && nxApplication.MatchString(r.text(name)) {
			dirs = append(dirs, dir)
		}
	}

	return dirs
}

// serverCode matches a source file in a folder at the top that is named like a server. Its group is that folder.
var serverCode = regexp.MustCompile(`^((?i:back(?:-?end)?|server|api))/.*\.(go|java|kt|py|rb|php|cs|[cm]?[jt]s)$`)

// serversWithoutManifest returns the folders that seem to have the code of a server, but that no candidate covers.
func (r Repository) serversWithoutManifest(candidates []candidate) (dirs []string) {
	covered := r.otherLanguageFolders()
	for _, c := range candidates {
		if c.leftOut != reasonNoProgram {
			covered = append(covered, c.folder)
		}
	}

	if len(covered) == 0 || slices.Contains(covered, ".") || r.Dockerfile != "" {
		return nil
	}

	for _, name := range r.Files {
		m := serverCode.FindStringSubmatch(name)
		if m == nil || slices.Contains(dirs, m[1]) || r.manifestIn(m[1]) != "" {
			continue
		}

		if !slices.ContainsFunc(covered, func(dir string) bool { return dir == m[1] || isBelow(dir, m[1]) }) {
			dirs = append(dirs, m[1])
		}
	}

	return dirs
}

const unknownLanguage i18n.Text = "not started: its language is not recognised; " +
	"write a Dockerfile in this folder, and run roboconf init again"

// unbuiltFindings returns a finding for each folder that seems to have a part, but cannot be a candidate.
func (r Repository) unbuiltFindings(candidates []candidate) (findings []detect.Finding) {
	add := func(dir string, text i18n.Text) {
		findings = append(findings, detect.Finding{At: detect.Place{File: dir + "/"}, Urgent: true, Text: text})
	}

	for _, dir := range r.otherLanguageFolders() {
		isInCandidate := slices.ContainsFunc(candidates, func(c candidate) bool {
			return c.folder == dir || (c.folder != "." && c.leftOut != reasonNoProgram && isBelow(dir, c.folder))
		})
		if !isInCandidate && r.Dockerfile == "" && !slices.Contains(r.Added, dir) {
			add(dir, unknownLanguage)
		}
	}

	isAtRoot := func(name string) bool { return path.Dir(name) == "." && r.isOtherManifest(name) }
	if at := slices.IndexFunc(r.Files, isAtRoot); at >= 0 && r.Dockerfile == "" && r.manifestIn(".") == "" {
		findings = append(findings, detect.Finding{At: detect.Place{File: r.Files[at]}, Urgent: true, Text: unknownLanguage})
	}

	for _, dir := range r.serversWithoutManifest(candidates) {
		add(dir, i18n.Textf("not started: it has no manifest, such as package.json, go.mod or requirements.txt; "+
			"add one or a Dockerfile, and run roboconf init again"))
	}

	if dirs := r.nxFolders(); len(dirs) > 1 {
		text := i18n.Textf("%s are not parts, because only Nx can build them; write a compose.yaml with a Dockerfile "+
			"for each, and run: roboconf init --reset", strings.Join(dirs, ", "))
		findings = append(findings, detect.Finding{At: detect.Place{File: "nx.json"}, Urgent: true, Text: text})
	}

	root := r.project(".", nil, detect.Choices{})
	for _, m := range submodulePath.FindAllStringSubmatch(root.Code(".gitmodules"), -1) {
		if dir := m[1]; IsUsualName(path.Base(dir)) && !root.HasDir(dir) {
			add(dir, i18n.Textf("not started: this submodule is empty; "+
				"run git submodule update --init, and then roboconf init again"))
		}
	}

	return findings
}
