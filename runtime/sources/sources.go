// Package sources turns a source folder that git sees into the parts that agents get.
//
// A part is a file or a link of the source. In a large source, most parts are packs of neighbouring files, so that
// the manager, its messages and its releases deal with a few thousand parts at most. A copy of an application has the
// parts in load.StoredSources, and needs neither git nor the source folder.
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
	name   string // as the recipe has it
	model  string // the folder of the model; absolute and without links, as dir
	dir    string
}

// open finds a source of the application in a folder.
func open(app string, loaded *load.Result, name string) source {
	model := trust.Folder(filepath.Join(app, loaded.Base))
	return source{loaded, name, model, trust.Folder(filepath.Join(model, filepath.FromSlash(name)))}
}

// below returns the name of a path in a folder, with slashes; false if it is outside.
func below(dir, name string) (string, bool) {
	inner, err := filepath.Rel(dir, name)
	return filepath.ToSlash(inner), err == nil && filepath.IsLocal(inner)
}

func (s source) query() gitfiles.Query {
	q := gitfiles.Query{Dir: s.dir}
	if s.model != s.dir {
		q.Also = s.model
		if inner, inside := below(s.dir, s.model); inside {
			q.Without = []string{inner}
		}
	}

	q.Without = append(q.Without, s.labFiles()...)
	return q
}

// labFiles returns the files with the variables of the lab, in any order.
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

// ofModel returns a function that reports whether a file of the source belongs to a model in the same folder.
func (s source) ofModel() func(gitfiles.File) bool {
	writes := s.loaded.WritesOutput()
	return func(f gitfiles.File) bool {
		written := writes && !f.Tracked && strings.HasPrefix(f.Name, recipe.Output+"/")
		return s.model == s.dir && (written || s.loaded.Owns(f.Name))
	}
}

// maxRefused limits the findings about files, because a folder may have thousands of links.
const maxRefused = 20

// list returns the files of the source, or why they cannot be sent.
func (s source) list(ctx context.Context) (files []gitfiles.File, refused []diag.Problem) {
	files, err := s.query().Files(ctx)
	if err != nil {
		return nil, []diag.Problem{{Code: diag.XSourceFiles, Details: []diag.Detail{
			{Kind: diag.KindDirectory, Text: s.name}, {Kind: diag.KindException, Text: err.Error()},
		}}}
	}

	files = slices.DeleteFunc(files, s.ofModel())
	for _, f := range files {
		if !recipe.ValidName(load.SourceFiles+"/"+f.Name) || strings.ContainsFunc(f.Name, unicode.IsControl) {
			refused = append(refused, diag.Problem{
				Code:    diag.XRecipeFileName,
				Details: []diag.Detail{s.fileDetail(f.Name)},
			})
		} else if target, leaves := s.leaves(f); leaves {
			refused = append(refused, diag.Problem{Code: diag.XSourceLink, Details: []diag.Detail{
				s.fileDetail(f.Name), {Kind: diag.KindValue, Text: escaped(target)},
			}})
		}

		if len(refused) == maxRefused {
			break
		}
	}

	return files, refused
}

func (s source) fileDetail(name string) diag.Detail {
	return diag.Detail{Kind: diag.KindFile, Text: escaped(path.Join(s.name, name))}
}

// escaped returns a name without control characters.
func escaped(name string) string {
	quoted := strconv.Quote(name)
	return quoted[1 : len(quoted)-1]
}

// leaves returns the target of a link that would lead out of the source on a machine. An absolute one always does.
func (s source) leaves(f gitfiles.File) (target string, leaves bool) {
	if f.Info.Mode()&fs.ModeSymlink == 0 {
		return "", false
	}

	link := filepath.Join(s.dir, f.Name)
	target, _ = os.Readlink(link) // reading the part reports it
	if filepath.IsAbs(target) || !filepath.IsLocal(filepath.Join(filepath.Dir(f.Name), target)) {
		return target, true
	}

	real, err := filepath.EvalSymlinks(link) // through other links; a target that a build creates is missing
	_, inside := below(s.dir, real)
	return target, err == nil && !inside
}

// refusal returns the error for the findings of list.
func refusal(refused []diag.Problem) error {
	if len(refused) == 0 {
		return nil
	}
	withoutStop := func(s string) string { return strings.TrimSuffix(s, ".") }
	return i18n.Errorf(diag.Translatable(refused[0].Message).MapRaw(withoutStop))
}

// Uses returns those of some sources that need the consent of the user, because they are outside of the project: the
// work tree of git that has the application, else its folder, or the one above a folder roboconf.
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
		s := open(app, loaded, name)
		if _, inside := below(project, s.dir); !inside {
			uses = append(uses, trust.Use{
				What:  i18n.Textf("send the files of %s, which is outside of the project", s.dir),
				Line:  load.KeySource + " = " + s.dir,
				Where: load.RecipeFile,
			})
		}
	}

	return uses
}

// Confined returns an error if an application that came from elsewhere would read a source outside of its folder.
func Confined(app string) error {
	loaded := load.Dir(os.DirFS(app), load.Options{}, nil)
	if isStored(filepath.Join(app, loaded.Base)) {
		return nil
	}

	for _, name := range loaded.GitSources() {
		if _, inside := below(trust.Folder(app), open(app, loaded, name).dir); !inside {
			return i18n.Errorf("the source %s is not among the files; send them with roboconf push", name)
		}
	}

	return nil
}
