package parts

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/all"
	"github.com/roboconf/workbench/internal/codec/dockersyntax"
)

// dockerfileIn returns the path of the Dockerfile of a folder, or "" if it has none.
func (r Repository) dockerfileIn(dir string) string {
	if dir == "." {
		return r.Dockerfile
	}

	for _, name := range []string{"Dockerfile", "dockerfile", "Containerfile"} {
		if r.has(path.Join(dir, name)) {
			return path.Join(dir, name)
		}
	}

	return ""
}

func (r Repository) text(name string) string { return r.project(".", nil, detect.Choices{}).Code(name) }

// copiesFromRoot reports whether a Dockerfile names its own folder, so that its context is a folder above it.
func (r Repository) copiesFromRoot(dockerfile string) bool {
	dir := path.Dir(dockerfile)
	hasSubfolder := r.project(dir, nil, detect.Choices{}).HasDir(path.Base(dir))

	return !hasSubfolder && slices.ContainsFunc(copiedPaths(r.text(dockerfile)), func(name string) bool {
		return name == dir || isBelow(name, dir)
	})
}

var (
	// runtimeImage matches the images that start no application by themselves.
	runtimeImage = regexp.MustCompile(`(^|/)(node|python|golang|ruby|maven|gradle|openjdk|eclipse-temurin)(:|@|$)`)
	// manifestPattern matches the files that a Dockerfile copies to install dependencies.
	manifestPattern = regexp.MustCompile(`(?i)^(package|requirements|pyproject|pipfile|gemfile|go\.(mod|sum)|pom\.xml)|lock`)
)

// needsMountedSource reports whether a Dockerfile only prepares the tools for a container into which a Compose file
// mounts the source, and to which it gives the command.
func (r Repository) needsMountedSource(dockerfile string) bool {
	text := r.text(dockerfile)
	instructions, _ := dockersyntax.Parse(text) // the conversion reports what cannot be read

	isRuntime, hasCommand, getsFilesElsewhere := false, false, false
	for _, i := range instructions {
		isRuntime = isRuntime || (i.Keyword == "FROM" && len(i.Args) > 0 && runtimeImage.MatchString(i.Args[0]))
		hasCommand = hasCommand || i.Keyword == "CMD" || i.Keyword == "ENTRYPOINT"
		getsFilesElsewhere = getsFilesElsewhere || i.Flag("from") != "" || i.Flag("mount") != ""
	}

	copiesSource := slices.ContainsFunc(copiedPaths(text), func(name string) bool {
		return !manifestPattern.MatchString(path.Base(name))
	})

	return isRuntime && !hasCommand && !getsFilesElsewhere && !copiesSource
}

var (
	// withoutServer matches the setting with which React Router only builds pages.
	withoutServer = regexp.MustCompile(`(?m)^\s*ssr:\s*false\b`)
	startCommand  = regexp.MustCompile(`(?m)^CMD .*\bstart\b`)
)

// startsMissingServer reports whether a Dockerfile is left over from the template of React Router, and starts a server
// that the project does not build.
func (r Repository) startsMissingServer(dockerfile string) bool {
	dir := path.Dir(dockerfile)
	settings := r.text(path.Join(dir, "react-router.config.ts")) + r.text(path.Join(dir, "react-router.config.js"))

	return withoutServer.MatchString(settings) && startCommand.MatchString(r.text(dockerfile)) &&
		strings.Contains(r.text(path.Join(dir, "package.json")), "react-router-serve ")
}

// isInRootDockerfile reports whether the Dockerfile at the root names a folder.
func (r Repository) isInRootDockerfile(folder string) bool {
	return mentionsFolder(r.text(r.Dockerfile), folder)
}

// dockerfileCopiesAll reports whether the Dockerfile at the root copies the whole repository.
func (r Repository) dockerfileCopiesAll() bool {
	return slices.Contains(copiedPaths(r.text(r.Dockerfile)), ".")
}

// mentionsFolder reports whether a text has the path of a folder, and not only as the beginning or end of a word.
func mentionsFolder(text, folder string) bool {
	return regexp.MustCompile(`(^|[^\w-])` + regexp.QuoteMeta(folder) + `($|[^\w.-])`).MatchString(text)
}

// copiedPaths returns the paths that a Dockerfile copies from its context.
func copiedPaths(text string) (paths []string) {
	instructions, _ := dockersyntax.Parse(text) // the conversion reports what cannot be read
	for _, i := range instructions {
		if (i.Keyword != "COPY" && i.Keyword != "ADD") || i.Flag("from") != "" {
			continue
		}

		for _, name := range i.Args[:max(0, len(i.Args)-1)] {
			paths = append(paths, path.Clean(strings.TrimPrefix(name, "/")))
		}
	}

	return paths
}

// AddServicesBelow gives the description of a Dockerfile at the root the services that the programs in subfolders need,
// if that Dockerfile builds them. root is the project that it describes.
func AddServicesBelow(r Repository, d *detect.Description, root *detect.Project) {
	for _, dir := range r.programFolders() {
		if dir == "." || !r.isInRootDockerfile(dir) {
			continue
		}

		p := r.project(dir, nil, detect.Choices{Local: root.Local, Debian: root.Debian})
		below := detect.Services(all.Languages(), p)
		if len(below.Needs) == 0 {
			continue
		}

		d.Variables = below.Variables
		for _, need := range below.Needs {
			at := detect.Part{Dir: dir}.Locate(need.At)
			d.Needs = append(d.Needs, detect.Need{Service: need.Service, Driver: need.Driver, At: at, Local: need.Local})
		}

		return
	}
}
