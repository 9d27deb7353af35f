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

// hidePrivateFiles keeps the lab's files of variables from the user's own Dockerfile, unless git tracks them or the
// project asks for them. Only those of the component count, because it gets their values in place of the file.
func (c *component) hidePrivateFiles() {
	b := c.build
	for _, file := range c.labFilesOf(c.spec) {
		name, err := filepath.Rel(b.Context, file)
		if info, missing := os.Stat(file); err != nil || missing != nil || info.IsDir() || !filepath.IsLocal(name) {
			continue
		}

		files, err := dockerfile.Open(b.Context, b.Dockerfile, b.Hidden...) // the build reports a failure
		if err != nil || takenFiles(files, []string{name}) == nil || c.asksFor(files, file) ||
			len(listedByGit(context.Background(), filepath.Dir(file), "--", filepath.Base(file))) > 0 {
			continue
		}

		b.Hidden = slices.Concat(b.Hidden, []string{file})
		c.noteEnvFile(file, func(f *template.EnvFile) { f.HiddenFrom = c.name })
	}
}

var (
	commentLine = regexp.MustCompile(`(?m)^\s*#.*`)
	// strictLoader matches the libraries whose usual call fails without the file.
	strictLoader = regexp.MustCompile(`joho/godotenv|symfony/dotenv|vlucas/phpdotenv`)
)

// asksFor reports whether a build or its program seems to need a file of variables itself, not only its values.
func (c *component) asksFor(files *dockerfile.Context, file string) bool {
	texts := []string{files.Text, c.spec.Values[image.KeyCommand], c.spec.Values[image.KeyEntrypoint]}
	for _, name := range c.names(image.KeyBuildArg) {
		texts = append(texts, c.spec.Values[image.KeyBuildArg+name])
	}

	for line := range strings.Lines(files.Ignore) {
		if strings.HasPrefix(strings.TrimSpace(line), "!") {
			texts = append(texts, line)
		}
	}

	readers := []string{"package.json", "go.mod"}
	if _, err := os.Stat(filepath.Join(files.Dir, "artisan")); err != nil { // Laravel names the file, but runs without
		readers = append(readers, "composer.json")
	}

	scripts, _ := fs.Glob(os.DirFS(files.Dir), "*.sh") // the pattern is valid
	commands := strings.Join(texts, "\n")
	scripts = slices.DeleteFunc(scripts, func(name string) bool { return !strings.Contains(commands, name) })
	for _, name := range append(readers, scripts...) {
		text, _ := readText(filepath.Join(files.Dir, name)) // most are missing
		texts = append(texts, text)
	}

	all := commentLine.ReplaceAllString(strings.Join(texts, "\n"), "")
	named, _ := regexp.MatchString(`(^|\W)`+regexp.QuoteMeta(filepath.Base(file))+`($|[^\w.-])`, all)
	values, _ := readText(file)

	return named || strictLoader.MatchString(all) ||
		(scriptsIn(files.Dir)["build"] != "" && image.PublicAssignment.MatchString(values))
}
