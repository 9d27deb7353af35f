// Package sources turns a source folder that git sees into the parts that agents get.
//
// A git source is a source folder whose files are selected by git. A part is a file or a link of the source. In a large
// source, most parts are packs of neighboring files, so that the manager, its messages and its releases deal with a few
// thousand parts at most. A copy of an application has the parts in load.StoredSources, and needs neither git nor the
// source folder.
package sources

import (
	"context"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/recipe"
)

// source is a source folder on the disk.
type source struct {
	loaded *load.Result
	// name is the path of the source as the recipe writes it.
	name string
	// modelDir is the folder of the model. Like dir, it is absolute and has no symbolic links.
	modelDir string
	dir      string
}

// newSource resolves the folders of a source of the application in the folder app.
func newSource(app string, loaded *load.Result, name string) source {
	model := trust.Folder(filepath.Join(app, loaded.Base))
	return source{loaded, name, model, trust.Folder(filepath.Join(model, filepath.FromSlash(name)))}
}

// relativePath returns the slash-separated path of name relative to dir. It returns false if name is outside of dir.
func relativePath(dir, name string) (string, bool) {
	inner, err := filepath.Rel(dir, name)
	return filepath.ToSlash(inner), err == nil && filepath.IsLocal(inner)
}

// gitQuery returns the query for the files of the source. It excludes a model folder inside the source, and the env
// files of the lab.
func (s source) gitQuery() gitfiles.Query {
	q := gitfiles.Query{Dir: s.dir}
	if s.modelDir != s.dir {
		q.Also = s.modelDir
		if inner, inside := relativePath(s.dir, s.modelDir); inside {
			q.Without = []string{inner}
		}
	}

	q.Without = append(q.Without, s.labFiles()...)
	return q
}

// labFiles returns the env files that only the lab reads, in any order.
func (s source) labFiles() (names []string) {
	for _, o := range s.loaded.Overlays {
		if o.Source == s.name {
			for _, name := range image.LabFiles(o.EnvFiles) {
				names = append(names, path.Clean(name))
			}
		}
	}

	return names
}

// modelFileFilter returns a function that reports whether a file of the source belongs to a model in the same folder.
func (s source) modelFileFilter() func(gitfiles.File) bool {
	writes := s.loaded.WritesOutput()
	return func(f gitfiles.File) bool {
		written := writes && !f.Tracked && strings.HasPrefix(f.Name, recipe.Output+"/")
		return s.modelDir == s.dir && (written || s.loaded.Owns(f.Name))
	}
}

// maxRefused limits the findings about files, because a folder may have thousands of links.
const maxRefused = 20

// listFiles returns the files of the source, and the problems that prevent them from being sent.
func (s source) listFiles(ctx context.Context) (files []gitfiles.File, refused []diag.Problem) {
	files, err := s.gitQuery().Files(ctx)
	if err != nil {
		return nil, []diag.Problem{{Code: diag.XSourceFiles, Details: []diag.Detail{
			{Kind: diag.KindDirectory, Text: s.name}, {Kind: diag.KindException, Text: err.Error()},
		}}}
	}

	files = slices.DeleteFunc(files, s.modelFileFilter())
	for _, f := range files {
		if !recipe.ValidName(load.SourceFiles+"/"+f.Name) || strings.ContainsFunc(f.Name, unicode.IsControl) {
			refused = append(refused, diag.Problem{
				Code:    diag.XRecipeFileName,
				Details: []diag.Detail{s.fileDetail(f.Name)},
			})
		} else if target, leaves := s.linkEscapes(f); leaves {
			refused = append(refused, diag.Problem{Code: diag.XSourceLink, Details: []diag.Detail{
				s.fileDetail(f.Name), {Kind: diag.KindValue, Text: escapeName(target)},
			}})
		}

		if len(refused) == maxRefused {
			break
		}
	}

	return files, refused
}

func (s source) fileDetail(name string) diag.Detail {
	return diag.Detail{Kind: diag.KindFile, Text: escapeName(path.Join(s.name, name))}
}

// escapeName escapes the control characters in a name, as in a Go string.
func escapeName(name string) string {
	quoted := strconv.Quote(name)
	return quoted[1 : len(quoted)-1]
}

// linkEscapes returns the target of a symbolic link, and whether the link would lead out of the source on a machine. An
// absolute link always does.
func (s source) linkEscapes(f gitfiles.File) (target string, escapes bool) {
	if f.Info.Mode()&fs.ModeSymlink == 0 {
		return "", false
	}

	link := filepath.Join(s.dir, f.Name)
	// An error is reported later, when the part is read.
	target, _ = os.Readlink(link)
	if filepath.IsAbs(target) || !filepath.IsLocal(filepath.Join(filepath.Dir(f.Name), target)) {
		return target, true
	}

	// The target may lead through other links. A target that a build creates does not exist yet, which is fine.
	real, err := filepath.EvalSymlinks(link)
	_, inside := relativePath(s.dir, real)
	return target, err == nil && !inside
}

// refusalError returns the first problem from listFiles as an error, or nil if there is none.
func refusalError(refused []diag.Problem) error {
	if len(refused) == 0 {
		return nil
	}
	withoutStop := func(s string) string { return strings.TrimSuffix(s, ".") }
	return i18n.Errorf(diag.Translatable(refused[0].Message).MapRaw(withoutStop))
}

// Uses returns a trust.Use for each named source that needs the user's consent because it is outside of the project.
// The project is the git work tree that contains the application. Without git, it is the folder of the application, or
// its parent if that folder is named roboconf.
func Uses(app string, names []string) (uses []trust.Use) {
	if len(names) == 0 {
		return nil
	}

	loaded := &load.Result{Base: load.BaseOf(os.DirFS(app))}
	if isStored(filepath.Join(app, loaded.Base)) {
		return nil
	}

	project := trust.Folder(app)
	if filepath.Base(project) == image.ModelFolder {
		project = filepath.Dir(project)
	}

	project = gitfiles.WorkTree(project)
	for _, name := range names {
		s := newSource(app, loaded, name)
		if _, inside := relativePath(project, s.dir); !inside {
			uses = append(uses, trust.Use{
				What:  i18n.Textf("send the files of %s, which is outside of the project", s.dir),
				Line:  load.KeySource + " = " + s.dir,
				Where: load.RecipeFile,
			})
		}
	}

	return uses
}

// CheckConfined returns an error if an application that came from elsewhere would read a source outside of its folder.
func CheckConfined(app string) error {
	loaded := load.Dir(os.DirFS(app), load.Options{}, nil)
	if isStored(filepath.Join(app, loaded.Base)) {
		return nil
	}

	for _, name := range loaded.GitSources() {
		if _, inside := relativePath(trust.Folder(app), newSource(app, loaded, name).dir); !inside {
			return i18n.Errorf("the source %s is not among the files; send them with roboconf deploy", name)
		}
	}

	return nil
}
