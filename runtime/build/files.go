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

// realPath returns a path without links; the same path if it does not exist.
func realPath(name string) string {
	if real, err := filepath.EvalSymlinks(name); err == nil {
		return real
	}
	return name
}

func isBelow(dir, name string) bool {
	rest, err := filepath.Rel(dir, name)
	return err == nil && filepath.IsLocal(rest)
}

// absolute returns a path of a recipe as a clean, absolute one.
func (p *project) absolute(name string) string {
	if home, set := p.Shell("HOME"); set && (name == "~" || strings.HasPrefix(name, "~/")) {
		name = home + name[1:]
	}

	if filepath.IsAbs(name) {
		return filepath.Clean(name)
	}

	return filepath.Join(p.Project, name)
}

// path is absolute for something that is read. It adds what is outside of the project to a list.
func (p *project) path(name string, outside *[]string) string {
	name = p.absolute(name)
	if real := realPath(name); !isBelow(p.tree, real) {
		*outside = append(*outside, real)
	}
	return name
}

// shown returns a path for messages: from the project, if it is inside.
func (p *project) shown(name string) string {
	if rest, err := filepath.Rel(p.Project, name); err == nil && filepath.IsLocal(rest) {
		return rest
	}
	return name
}

// modelPaths returns the files and folders of a model that shares its folder with a project.
func (p *project) modelPaths() []string {
	if p.ofModel == nil {
		fsys := os.DirFS(p.Source)
		for _, name := range modelload.Dir(fsys, modelload.Options{}, nil).OwnPaths(fsys) {
			p.ofModel = append(p.ofModel, filepath.Join(p.Source, name))
		}
	}
	return p.ofModel
}

// largestFile limits a file with variables or for a program, because a recipe may name a device.
const largestFile = 1 << 20

func readFile(name string) ([]byte, error) {
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() && name != os.DevNull {
		return nil, i18n.Errorf("%s is not a regular file", name)
	}

	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	text, err := io.ReadAll(io.LimitReader(f, largestFile+1))
	if len(text) > largestFile {
		return nil, i18n.Errorf("%s has more than %d KiB", name, largestFile>>10)
	}

	return text, err
}

// readText reads a file of variables in the encodings and with the line ends that editors save.
func readText(name string) (string, error) {
	data, err := readFile(name)
	text, form := textfile.Decode(data)
	return strings.TrimPrefix(textfile.EndLines(text), "\ufeff"), cmp.Or(err, form.Err())
}

// missing says that a file does not exist, and offers a sample of it.
func (p *project) missing(file string) i18n.Text {
	dir, name := filepath.Split(file)
	extension := filepath.Ext(name)
	for _, word := range []string{"example", "sample", "template", "dist", "default", "defaults", "tpl"} {
		for _, sample := range []string{
			name + "." + word, name + "-" + word, name + "_" + word, word + name, word + "." + name,
			strings.TrimPrefix(name, ".") + "." + word, strings.TrimSuffix(name, extension) + "." + word + extension,
		} {
			if info, err := os.Stat(dir + sample); err == nil && !info.IsDir() {
				return i18n.Textf("%s does not exist; begin with the sample of the project: %s", p.shown(file),
					shellword.Join("cp", p.shown(dir+sample), p.shown(file)))
			}
		}
	}

	return i18n.Textf("%s does not exist; create it", p.shown(file))
}

// maxIgnored is how many files a note names.
const maxIgnored = 5

// noteIgnoredFiles names the files that git ignores and that an image would take, because they often have secrets.
func (p *project) noteIgnoredFiles(ctx context.Context) {
	for _, c := range p.sorted() {
		if c.build == nil || c.options.git || !filepath.IsAbs(c.build.Context) {
			continue
		}

		files, err := dockerfile.Open(c.build.Context, c.build.Dockerfile, c.build.Hidden...)
		if err != nil {
			continue // it was there for the build
		}

		names := takenFiles(files, ignoredByGit(ctx, files.Dir))
		for n := range names {
			names[n] = p.shown(filepath.Join(files.Dir, names[n]))
		}

		if more := len(names) - maxIgnored; more > 0 {
			names = append(names[:maxIgnored], fmt.Sprintf("and %d more", more))
		}

		if len(names) > 0 {
			p.notes = append(p.notes, fmt.Sprintf(
				"the image of %s takes files that git ignores: %s  .dockerignore keeps them out",
				c.name, strings.Join(names, ", ")))
		}
	}
}

var sourceFile = regexp.MustCompile(`\.(py|[cm]?[jt]s|go|java|rb|php)$`)

// noteHiddenSource names source files below a named volume. The volume keeps their first version, so old code would
// run.
func (p *project) noteHiddenSource(ctx context.Context) {
	for _, c := range p.sorted() {
		for _, folder := range c.named {
			inner, below := strings.CutPrefix(folder, c.config.Dir+"/")
			if !below || !c.options.git {
				continue
			}

			names, _ := gitfiles.List(ctx, filepath.Join(c.build.Context, inner)) // the project may lack that folder
			if at := slices.IndexFunc(names, sourceFile.MatchString); at >= 0 {
				p.notes = append(p.notes, template.WarningMark+fmt.Sprintf(
					"%s runs the first version of %s, because the volume at %s hides its changes; "+
						"keep only the files with data, as with: roboconf init --keep FILE  %s",
					c.name, filepath.Join(inner, names[at]), folder, c.place(image.KeyVolumes)))
			}
		}
	}
}

// ignoredByGit returns the ignored files and folders below a folder; nil without git.
func ignoredByGit(ctx context.Context, dir string) []string {
	return listedByGit(ctx, dir, "--others", "--ignored", "--exclude-standard", "--directory")
}

// listedByGit returns what git ls-files prints in a folder; nothing without git.
func listedByGit(ctx context.Context, dir string, args ...string) []string {
	// core.fsmonitor may name a program (git-config(1)).
	args = append([]string{"-C", dir, "-c", "core.fsmonitor=false", "ls-files", "-z"}, args...)
	out, _ := exec.CommandContext(ctx, "git", args...).Output()
	return strings.FieldsFunc(string(out), func(r rune) bool { return r == 0 })
}

// takenFiles returns those of some paths from which a Dockerfile copies a file.
func takenFiles(files *dockerfile.Context, paths []string) (taken []string) {
	instructions := dockerfile.Parse(files.Text)
	for _, start := range paths {
		start = filepath.Clean(start)
		_ = files.Walk(start, func(name string, d fs.DirEntry) error { // the builder got no file that cannot be read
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
