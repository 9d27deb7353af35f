package build

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// labFiles returns the env files that only the lab reads. It covers all components, so that equal builds of different
// components stay equal.
func (p *project) labFiles() (files []string) {
	for _, spec := range p.Template.Images {
		files = append(files, p.labFilesOf(spec)...)
	}
	return slices.Compact(slices.Sorted(slices.Values(files)))
}

// labFilesOf returns the absolute paths of the env files in spec that only the lab reads.
func (p *project) labFilesOf(spec *image.Spec) (files []string) {
	for _, name := range image.LabFiles(spec.Values[image.KeyEnvFiles]) {
		files = append(files, p.absolutePath(strings.ReplaceAll(name, "$$", "$")))
	}
	return files
}

// labFilesDigest returns a digest of the variables of a component that reads a lab env file, so that a plan can say
// that they changed. It returns "" for other components. The digest is taken of the sealed form, so the values cannot
// be guessed from it.
func (c *component) labFilesDigest() string {
	if len(c.env) == 0 || image.LabFiles(c.spec.Values[image.KeyEnvFiles]) == nil || !c.hasPrivateValues {
		return ""
	}
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(c.sealValue(image.KeyEnvFiles, fmt.Sprintf("%q", c.env)))))
}

// peekEnvFile returns the variables in an env file that no process receives. It therefore ignores errors.
func peekEnvFile(file string) map[string]string {
	text, _ := readText(file)
	values, _ := ParseDotenv(text, func(string) (string, bool) { return "", false })
	return values
}

// noteEnvFile applies change to the entry from which the plan describes an env file.
func (p *project) noteEnvFile(file string, change func(*template.EnvFile)) {
	if p.envFiles == nil {
		p.envFiles = map[string]template.EnvFile{}
	}

	note := p.envFiles[p.displayPath(file)]
	change(&note)
	p.envFiles[p.displayPath(file)] = note
}

// noteMissingVariables records the variables that the lab's env files define, but for which the component has no value
// in this environment.
func (c *component) noteMissingVariables() {
	for _, file := range c.skippedLabFiles {
		for name := range peekEnvFile(file) {
			if _, ok := c.env[name]; !ok && !c.settings[name].Passed && !c.isSetByModel[name] {
				c.noteEnvFile(file, func(f *template.EnvFile) {
					f.Lacking = slices.Compact(slices.Sorted(slices.Values(append(f.Lacking, name))))
				})
			}
		}
	}
}

// noteCopiedDotenv adds a note for the plan if the build copies a .env file with secrets into the image. An
// image that stays on this computer may take a file that git does not track.
func (c *component) noteCopiedDotenv() {
	if c.build == nil || !filepath.IsAbs(c.build.Context) {
		return
	}

	file := filepath.Join(c.build.Context, dotenvFile)
	ignore := gitfiles.IgnoreFile

	values := peekEnvFile(file)
	maps.DeleteFunc(values,
		func(name, value string) bool { return image.IsPublic(name) || !secret.IsLikely(name, value) })

	staysHere := !c.withholdsFiles && len(values) > 0 && !isTracked(context.Background(), file)
	if len(values) == 0 || staysHere {
		return
	}

	_, copied := c.contextsWithDotenv.Load(c.build.Context)
	if !c.options.useGitFiles {
		files, err := dockerfile.Open(c.build.Context, c.build.Dockerfile, c.build.Hidden...)
		copied = err == nil && filterCopiedPaths(files, []string{dotenvFile}) != nil
		ignore = ".dockerignore"
	}

	if copied {
		c.noteEnvFile(file, func(f *template.EnvFile) {
			f.CopiedBy = c.name
			f.IgnoreFile = ignore
		})
	}
}
