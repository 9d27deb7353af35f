package build

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// hidePrivateFiles hides the lab's env files from a build with the user's own Dockerfile, unless git tracks them or the
// project needs them. It only hides the env files of this component, because the component gets their values in place
// of the files.
func (c *component) hidePrivateFiles() {
	b := c.build
	for _, file := range c.labFilesOf(c.spec) {
		name, err := filepath.Rel(b.Context, file)
		if info, missing := os.Stat(file); err != nil || missing != nil || info.IsDir() || !filepath.IsLocal(name) {
			continue
		}

		// The build reports a failure to open the Dockerfile.
		files, err := dockerfile.Open(b.Context, b.Dockerfile, b.Hidden...)
		if err != nil || filterCopiedPaths(files, []string{name}) == nil || c.needsEnvFile(files, file) ||
			len(listedByGit(context.Background(), filepath.Dir(file), "--", filepath.Base(file))) > 0 {
			continue
		}

		b.Hidden = slices.Concat(b.Hidden, []string{file})
		c.noteEnvFile(file, func(f *template.EnvFile) { f.HiddenFrom = c.name })
	}
}

var (
	commentLinePattern = regexp.MustCompile(`(?m)^\s*#.*`)
	// strictLoaderPattern matches the libraries whose usual call fails if the env file is missing.
	strictLoaderPattern = regexp.MustCompile(`joho/godotenv|symfony/dotenv|vlucas/phpdotenv`)
)

// needsEnvFile reports whether a build or its program seems to need an env file itself, not only its values.
func (c *component) needsEnvFile(files *dockerfile.Context, file string) bool {
	texts := []string{files.Text, c.spec.Values[image.KeyCommand], c.spec.Values[image.KeyEntrypoint]}
	for _, name := range c.keySuffixes(image.KeyBuildArg) {
		texts = append(texts, c.spec.Values[image.KeyBuildArg+name])
	}

	for line := range strings.Lines(files.Ignore) {
		if strings.HasPrefix(strings.TrimSpace(line), "!") {
			texts = append(texts, line)
		}
	}

	readers := []string{"package.json", "go.mod"}
	// Laravel names the file, but runs without it.
	if _, err := os.Stat(filepath.Join(files.Dir, "artisan")); err != nil {
		readers = append(readers, "composer.json")
	}

	scripts, _ := fs.Glob(os.DirFS(files.Dir), "*.sh") // The pattern is valid.
	commands := strings.Join(texts, "\n")
	scripts = slices.DeleteFunc(scripts, func(name string) bool { return !strings.Contains(commands, name) })
	for _, name := range append(readers, scripts...) {
		text, _ := readText(filepath.Join(files.Dir, name)) // Most of these files are missing.
		texts = append(texts, text)
	}

	all := commentLinePattern.ReplaceAllString(strings.Join(texts, "\n"), "")
	named, _ := regexp.MatchString(`(^|\W)`+regexp.QuoteMeta(filepath.Base(file))+`($|[^\w.-])`, all)
	values, _ := readText(file)

	return named || strictLoaderPattern.MatchString(all) ||
		(readNpmScripts(files.Dir)["build"] != "" && image.PublicAssignment.MatchString(values))
}
