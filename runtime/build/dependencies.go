package build

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	// dependencyFolderPattern matches the folders that only package managers and bundlers fill, wherever they are.
	dependencyFolderPattern = regexp.MustCompile(`/(node_modules|bower_components|jspm_packages|elm-stuff|\.?venv|` +
		`(site|dist)-packages|__pypackages__|__pycache__|[^/]+\.egg-info|(vendor|local)/bundle|\.dart_tool|` +
		`\.(next|nuxt|svelte-kit|angular|astro|vite|yarn|pnpm-store))$`)
	// dataParentPattern matches the paths inside a folder with data, such as /app/storage/dist.
	dataParentPattern = regexp.MustCompile(`/(data|uploads?|media|storage|var/lib)/`)
)

// buildFolders lists the folders that hold dependencies or build output if a manifest of their tool is beside them.
// Without it, a folder of that name may hold data. Manifests are patterns for path.Match.
var buildFolders = map[string][]string{
	"vendor":  {"composer.json", "go.mod", "Gemfile", "Cargo.toml"},
	"target":  {"Cargo.toml", "pom.xml", "build.sbt", "project.clj"},
	"build":   {"package.json", "build.gradle*", "CMakeLists.txt"},
	"dist":    {"package.json"},
	".output": {"package.json"},
	"deps":    {"mix.exs"},
	"_build":  {"mix.exs", "rebar.config", "dune-project"},
	"bin":     {"*.[cf]sproj"},
	"obj":     {"*.[cf]sproj"},
}

// isDependencyFolder reports whether an anonymous volume at a folder only keeps what the build has put there, so that
// a new image must renew it. Any other folder may hold data, and so may any folder of an image that the project does
// not build.
func (c *component) isDependencyFolder(folder string) bool {
	if !c.built || dataParentPattern.MatchString(folder) {
		return false
	}
	if dependencyFolderPattern.MatchString(folder) {
		return true
	}

	manifests := buildFolders[path.Base(folder)]

	return slices.ContainsFunc(manifests, func(pattern string) bool { return c.mountsFile(path.Dir(folder), pattern) })
}

// mountsFile reports whether a mount of this host gives a folder of the container a file that matches a pattern.
func (c *component) mountsFile(folder, pattern string) bool {
	matches := func(entry os.DirEntry) bool {
		found, _ := path.Match(pattern, entry.Name()) // the patterns are valid
		return found
	}

	for _, v := range c.bindMounts {
		if !isWithin(v.Target, folder) {
			continue
		}

		entries, _ := os.ReadDir(filepath.Join(v.Source, strings.TrimPrefix(folder, v.Target))) // it may be missing
		if slices.ContainsFunc(entries, matches) {
			return true
		}
	}

	return false
}

// dependencyFolders returns the folders of model.DockerDependencies.
func (c *component) dependencyFolders() []string {
	return slices.DeleteFunc(c.ownVolumeFolders(), func(folder string) bool { return !c.isDependencyFolder(folder) })
}
