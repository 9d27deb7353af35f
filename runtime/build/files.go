package build

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model/image"
	modelload "github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// realPath resolves the symbolic links in a path. It returns the path unchanged if that fails, as it does for a missing
// file.
func realPath(name string) string {
	if real, err := filepath.EvalSymlinks(name); err == nil {
		return real
	}
	return name
}

// isWithin reports whether name is dir or a path below it.
func isWithin(dir, name string) bool {
	rest, err := filepath.Rel(dir, name)
	return err == nil && filepath.IsLocal(rest)
}

// absolutePath turns a path from a recipe into a clean absolute path. It expands ~, and resolves a relative path
// against the project folder.
func (p *project) absolutePath(name string) string {
	if home, set := p.Shell("HOME"); set && (name == "~" || strings.HasPrefix(name, "~/")) {
		name = home + name[1:]
	}

	if filepath.IsAbs(name) {
		return filepath.Clean(name)
	}

	return filepath.Join(p.Project, name)
}

// resolveReadPath returns the absolute path of something that will be read. If the path leads outside of the work tree,
// it also appends the real path to *outside.
func (p *project) resolveReadPath(name string, outside *[]string) string {
	name = p.absolutePath(name)
	if real := realPath(name); !isWithin(p.workTree, real) {
		*outside = append(*outside, real)
	}
	return name
}

// displayPath returns a path for messages. A path inside the project becomes relative to the project.
func (p *project) displayPath(name string) string {
	if rest, err := filepath.Rel(p.Project, name); err == nil && filepath.IsLocal(rest) {
		return rest
	}
	return name
}

// modelPaths returns the files and folders of a model that shares its folder with a project.
func (p *project) modelPaths() []string {
	if p.cachedModelPaths == nil {
		fsys := os.DirFS(p.Source)
		for _, name := range modelload.Dir(fsys, modelload.Options{}, nil).OwnPaths(fsys) {
			p.cachedModelPaths = append(p.cachedModelPaths, filepath.Join(p.Source, name))
		}
	}
	return p.cachedModelPaths
}

// maxFileSize limits the size of an env file or of a file for a program, because a recipe may name a device.
const maxFileSize = 1 << 20

// readFile reads a regular file, or the null device, of at most maxFileSize bytes.
func readFile(name string) ([]byte, error) {
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() && name != os.DevNull {
		return nil, i18n.Errorf("%s is not a regular file", name)
	}

	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	text, err := io.ReadAll(io.LimitReader(f, maxFileSize+1))
	if len(text) > maxFileSize {
		return nil, i18n.Errorf("%s is larger than %d KiB", name, maxFileSize>>10)
	}

	return text, err
}

// readText reads a text file such as an env file. It accepts the encodings and line endings that editors save, and
// normalizes them.
func readText(name string) (string, error) {
	data, err := readFile(name)
	text, form := textfile.Decode(data)
	return strings.TrimPrefix(textfile.EndLines(text), "\ufeff"), cmp.Or(err, form.Err())
}

// missingFileMessage returns the message for a file that does not exist. If the project has a sample of the file, the
// message suggests copying it.
func (p *project) missingFileMessage(file string) i18n.Text {
	dir, name := filepath.Split(file)
	extension := filepath.Ext(name)
	for _, word := range []string{"example", "sample", "template", "dist", "default", "defaults", "tpl"} {
		for _, sample := range []string{
			name + "." + word, name + "-" + word, name + "_" + word, word + name, word + "." + name,
			strings.TrimPrefix(name, ".") + "." + word, strings.TrimSuffix(name, extension) + "." + word + extension,
		} {
			if info, err := os.Stat(dir + sample); err == nil && !info.IsDir() {
				return i18n.Textf("%s does not exist; create it from the project's example: %s", p.displayPath(file),
					shellword.Join("cp", p.displayPath(dir+sample), p.displayPath(file)))
			}
		}
	}

	return i18n.Textf("%s does not exist; create it", p.displayPath(file))
}

// maxIgnoredInNote is how many files a note names.
const maxIgnoredInNote = 5

// noteIgnoredFiles adds a note about files that git ignores but that a build copies into its image, because they often
// contain secrets.
func (p *project) noteIgnoredFiles(ctx context.Context) {
	for _, c := range p.sortedComponents() {
		if c.build == nil || c.options.useGitFiles || !filepath.IsAbs(c.build.Context) {
			continue
		}

		files, err := dockerfile.Open(c.build.Context, c.build.Dockerfile, c.build.Hidden...)
		if err != nil {
			continue // The Dockerfile was readable during the build.
		}

		names := filterCopiedPaths(files, ignoredByGit(ctx, files.Dir))
		for n := range names {
			names[n] = p.displayPath(filepath.Join(files.Dir, names[n]))
		}

		if more := len(names) - maxIgnoredInNote; more > 0 {
			names = append(names[:maxIgnoredInNote], fmt.Sprintf("and %d more", more))
		}

		if len(names) > 0 {
			p.notes = append(p.notes, fmt.Sprintf(
				"the image of %s takes files that git ignores: %s  .dockerignore keeps them out",
				c.name, strings.Join(names, ", ")))
		}
	}
}

var sourceFilePattern = regexp.MustCompile(`\.(py|[cm]?[jt]s|go|java|rb|php)$`)

// noteHiddenSource adds a warning about source files below a named volume. The volume keeps their first version, so old
// code would run.
func (p *project) noteHiddenSource(ctx context.Context) {
	for _, c := range p.sortedComponents() {
		for _, folder := range c.namedVolumeTargets {
			inner, below := strings.CutPrefix(folder, c.imageConfig.Dir+"/")
			if !below || !c.options.useGitFiles {
				continue
			}

			// The project may not have that folder.
			names, _ := gitfiles.List(ctx, filepath.Join(c.build.Context, inner))
			if at := slices.IndexFunc(names, sourceFilePattern.MatchString); at >= 0 {
				p.notes = append(p.notes, template.WarningMark+fmt.Sprintf(
					"%s runs the first version of %s, because the volume at %s hides its changes; "+
						"keep only the files with data, as with: roboconf init --keep FILE  %s",
					c.name, filepath.Join(inner, names[at]), folder, c.keyPosition(image.KeyVolumes)))
			}
		}
	}
}

// ignoredByGit returns the ignored files and folders below a folder. The result is empty if git is unavailable.
func ignoredByGit(ctx context.Context, dir string) []string {
	return listedByGit(ctx, dir, "--others", "--ignored", "--exclude-standard", "--directory")
}

// listedByGit returns what git ls-files prints in a folder. The result is empty if git is unavailable.
func listedByGit(ctx context.Context, dir string, args ...string) []string {
	// Turn off core.fsmonitor, because it may name a program to run (git-config(1)).
	args = append([]string{"-C", dir, "-c", "core.fsmonitor=false", "ls-files", "-z"}, args...)
	out, _ := exec.CommandContext(ctx, "git", args...).Output()
	return strings.FieldsFunc(string(out), func(r rune) bool { return r == 0 })
}

// filterCopiedPaths returns the paths at or below which the Dockerfile copies at least one file.
func filterCopiedPaths(files *dockerfile.Context, paths []string) (taken []string) {
	instructions := dockerfile.Parse(files.Text)
	for _, start := range paths {
		start = filepath.Clean(start)
		// Errors are ignored, because the builder did not get the unreadable files either.
		_ = files.Walk(start, func(name string, d fs.DirEntry) error {
			switch copied := instructions.Copies(name); {
			case !copied && d.IsDir():
				return fs.SkipDir
			case copied && !d.IsDir():
				taken = append(taken, start)
				return fs.SkipAll
			}

			return nil
		})
	}

	return taken
}
