package node

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// Kind is what a package is for.
type Kind int

// The kinds of packages.
const (
	// Tooling is a library, or a package that only has scripts and tools.
	Tooling Kind = iota
	// Script has a start script, but nothing else says that it keeps running.
	Script
	// Application is a server, a worker or a front end.
	Application
	// Native is an application for phones or desktops.
	Native
)

// Package describes a package.json, for deciding whether it is a part of the application.
type Package struct {
	Dir, Name string
	Kind      Kind
	// Scripts holds the commands of the scripts by their names.
	Scripts map[string]string
	// Libraries lists the folders of the workspace members that it depends on.
	Libraries []string
}

var (
	nativePackages = strings.Fields("expo react-native @nativescript/core")
	queuePackages  = strings.Fields(`bullmq bull bee-queue pg-boss graphile-worker agenda amqplib kafkajs node-cron cron
		node-schedule croner @temporalio/worker`)
	backgroundFolder = regexp.MustCompile(`worker|queue|jobs?$|consumer|scheduler|cron`)
	sourceFile       = regexp.MustCompile(`\.([cm]?[jt]sx?|vue|svelte|astro|html|mdx?)$`)
)

// Survey returns the package at the root of a project, followed by the members of its workspace. It returns nil if the
// project has no package.
func Survey(files *detect.Project) (packages []Package) {
	p := &project{Project: files, manifests: map[string]*manifest{}}
	p.root = p.manifestIn(".")
	if p.root == nil {
		return nil
	}

	p.members = p.readWorkspace()
	for _, m := range p.allPackages() {
		found := Package{Dir: m.dir, Name: m.Name, Kind: p.kindOf(m), Scripts: m.Scripts}
		for _, library := range p.withLibraries(m) {
			if library != m {
				found.Libraries = append(found.Libraries, library.dir)
			}
		}

		packages = append(packages, found)
	}

	return packages
}

// kindOf returns what a package is for.
func (p *project) kindOf(m *manifest) Kind {
	if m.findDependency(nativePackages...) != "" {
		return Native
	}

	if !p.hasOwnSource(m) {
		return Tooling
	}

	hasScript := firstKey(m.Scripts, append([]string{"start"}, otherStartScripts...)) != ""
	isImported := slices.ContainsFunc(p.members, func(other *manifest) bool { return other.findDependency(m.Name) != "" })
	main := p.mainFile(m)
	serves := m.findRuntimeDependency(serverPackages...) != "" || listenCall.MatchString(p.Code(main))
	works := m.findRuntimeDependency(queuePackages...) != "" || backgroundFolder.MatchString(path.Base(m.dir))

	switch {
	case isImported:
		// A front end may import the types of its server.
		if serves && hasScript && listenCall.MatchString(p.Code(main)) {
			return Application
		}
		return Tooling
	case p.detectFramework(m).name != "":
		return Application
	case (serves || works) && (hasScript || main != ""):
		return Application
	case m.Scripts["start"] != "":
		return Script
	}

	return Tooling
}

// hasOwnSource reports whether a package has code of its own, besides the settings of tools and the code of other
// packages.
func (p *project) hasOwnSource(m *manifest) bool {
	return slices.ContainsFunc(p.Files, func(file string) bool {
		name, isBelow := strings.CutPrefix(file, m.dir+"/")
		isOwn := m.dir == "." || isBelow
		isOwn = isOwn && !slices.ContainsFunc(p.members, func(other *manifest) bool {
			return len(other.dir) > len(m.dir) && strings.HasPrefix(file, other.dir+"/")
		})

		return isOwn && sourceFile.MatchString(name) && !auxiliaryFile.MatchString(name)
	})
}

// auxiliaryFile matches documentation, tests, scripts and the settings of tools.
var auxiliaryFile = regexp.MustCompile(`(?i)^(\.|(docs?|scripts?|tools?|e2e|tests?|cypress)/|[^/]*\.md$)|\.config\.\w+$`)

// BuildsFolder reports whether the scripts that run when the package is installed or built enter a subfolder.
func (pkg Package) BuildsFolder(dir string) bool {
	return entersFolder(strings.Join(pkg.buildLines(), "\n"), dir)
}

// buildLines returns the scripts that run when the package is installed or built, with the scripts that they call.
func (pkg Package) buildLines() (lines []string) {
	var follow func(script string)
	follow = func(script string) {
		line := pkg.Scripts[script]
		if line == "" || slices.Contains(lines, line) {
			return
		}

		lines = append(lines, line)
		for _, other := range slices.Sorted(maps.Keys(pkg.Scripts)) {
			if slices.Contains(strings.Fields(line), other) && other != "build" {
				follow(other)
			}
		}
	}

	for _, script := range []string{"heroku-postbuild", "build", "postinstall"} {
		follow(script)
	}

	return lines
}
