// Package designs reads the designs that a user wants to compare, from folders or git revisions.
package designs

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
)

const (
	descriptorFile = "descriptor/application.properties"
	mavenFolder    = "src/main/model"
)

// LastCommit is the name of the design with which the working files are compared by default.
const LastCommit = "HEAD"

// Project is the place from which a user names designs.
type Project struct {
	// Dir is the folder of the application. A revision stands for the files that it has at the same place.
	Dir string
	// Files are the working files, which may have unsaved changes. If it is nil, they are read from Dir.
	Files fs.FS
	// Base is the folder against which the names of other folders are resolved; "" for the current one.
	Base string
}

// source is the files of a design. It must be closed.
type source struct {
	name  i18n.Text // how messages refer to it
	label i18n.Text
	dir   string // the folder of the application on the disk
	files fs.FS

	// The following fields are only set for a revision.
	revision *gitfiles.Revision
	root     string // the folder of the project in the revision
	exported string // the temporary folder that stands for the top of the repository
}

func (s *source) close() {
	if s.exported != "" {
		_ = os.RemoveAll(s.exported) // what is left of a temporary folder does no harm
	}
}

// open finds the design that a name stands for. The name "" stands for the working files.
func (p Project) open(ctx context.Context, name string) (*source, error) {
	if name == "" {
		return p.workingFiles()
	}

	folder, isDesign := p.FolderOf(name)
	_, missing := os.Stat(folder)
	revision, inside, err := p.findRevision(ctx, name)

	switch {
	case isDesign && err == nil:
		return nil, i18n.Errorf("%s is both a folder and a git revision; write %s for the folder, or %s for the revision",
			name, shellword.Join("./"+name), shellword.Join(name+"~0"))
	case isDesign:
		dir := workspace.ProjectOf(folder)
		return &source{name: i18n.Raw(name), label: i18n.Textf("the folder %s", name), dir: dir, files: os.DirFS(dir)}, nil
	case err == nil:
		return p.openRevision(ctx, name, revision, inside)
	case missing == nil:
		return nil, i18n.Errorf("%s has no application; name a project, or the folder that contains descriptor/ and graph/",
			name)
	case name == LastCommit && (errors.Is(err, gitfiles.ErrNoRevision) || errors.Is(err, gitfiles.ErrNoRepository)):
		return nil, i18n.Errorf("there is no commit to compare with; commit the project to git, or name a folder with " +
			"another design")
	case errors.Is(err, gitfiles.ErrNoRevision):
		return nil, i18n.Errorf("%s is neither a folder nor a git revision; git log --oneline lists the commits", name)
	case errors.Is(err, gitfiles.ErrNoRepository):
		return nil, i18n.Errorf("%s is not a folder, and the application is not in a git repository; "+
			"name a folder with another design", name)
	}

	return nil, i18n.Errorf("read the revision %s: %w", name, err)
}

// FolderOf returns the folder that the name of a design stands for, and reports whether it has an application.
func (p Project) FolderOf(name string) (folder string, isDesign bool) {
	switch {
	case name == "":
		folder = p.Dir
	case filepath.IsAbs(name):
		folder = name
	default:
		folder = filepath.Join(p.Base, name)
	}

	return folder, hasModel(os.DirFS(folder))
}

func (p Project) workingFiles() (*source, error) {
	s := &source{name: "the working files", label: "the working files", dir: workspace.ProjectOf(p.Dir), files: p.Files}
	if s.files != nil {
		return s, nil
	}

	s.files = os.DirFS(s.dir)
	if !hasModel(s.files) {
		return nil, i18n.Errorf("there is no application in %s; run this in a project, or name two designs", p.Dir)
	}

	return s, nil
}

// modelFolders are the places of a model in a project, in the order of their precedence.
var modelFolders = []string{".", workspace.ModelFolder, mavenFolder}

func hasModel(files fs.FS) bool {
	return slices.ContainsFunc(modelFolders, func(folder string) bool {
		_, err := fs.Stat(files, path.Join(folder, descriptorFile))
		return err == nil
	})
}

// root returns the folder of the whole project, with its code.
func (p Project) root() string {
	dir := workspace.ProjectOf(p.Dir)
	if root := workspace.RootOf(dir); root != "" {
		return root
	}
	return dir
}

// findRevision resolves a name of the form REVISION or REVISION:FOLDER. inside is the folder of the project in that
// revision. As in git, FOLDER is relative to the top of the repository unless it begins with a dot.
func (p Project) findRevision(ctx context.Context, name string) (r *gitfiles.Revision, inside string, err error) {
	if commit, folder, found := strings.Cut(name, ":"); found && commit != "" {
		if r, err := gitfiles.FindRevision(ctx, p.root(), commit); err == nil {
			if strings.HasPrefix(folder, "./") || strings.HasPrefix(folder, "../") {
				folder = path.Join(r.Folder, folder)
			}
			return r, path.Clean(folder), nil
		}
	}

	r, err = gitfiles.FindRevision(ctx, p.root(), name)
	if err != nil {
		return nil, "", err
	}

	return r, r.Folder, nil
}

// openRevision writes the model that a revision has in a folder to a temporary place.
func (p Project) openRevision(ctx context.Context, name string, r *gitfiles.Revision, root string) (*source, error) {
	names, err := r.Names(ctx)
	if err != nil {
		return nil, i18n.Errorf("read the revision %s: %w", name, err)
	}

	k := slices.IndexFunc(modelFolders, func(folder string) bool {
		return slices.Contains(names, path.Join(root, folder, descriptorFile))
	})
	if k < 0 {
		return nil, noModelError(name, r, root, names)
	}

	model := root // the loader finds the model of a Maven project itself
	if modelFolders[k] == workspace.ModelFolder {
		model = path.Join(root, workspace.ModelFolder)
	} else if path.Base(root) == workspace.ModelFolder {
		root = path.Dir(root)
	}

	s := &source{name: i18n.Raw(name), revision: r, root: root}
	s.label = i18n.Textf("%s (commit %s, %q)", name, r.Commit[:7], r.Subject)
	if s.exported, err = os.MkdirTemp("", "roboconf-compare-"); err != nil {
		return nil, err
	}

	if err := r.Export(ctx, model, s.exported); err != nil {
		s.close()
		return nil, i18n.Errorf("read the revision %s: %w", name, err)
	}

	s.dir = filepath.Join(s.exported, filepath.FromSlash(model))
	s.files = os.DirFS(s.dir)

	return s, nil
}

// noModelError says that a revision has no application in a folder, and where it has one instead.
func noModelError(name string, r *gitfiles.Revision, root string, names []string) error {
	const maxListed = 3

	var others []string
	for _, file := range names {
		if folder, ok := strings.CutSuffix("/"+file, "/"+descriptorFile); ok && len(others) < maxListed {
			others = append(others, shellword.Join(r.Commit[:7]+":"+path.Clean("."+folder)))
		}
	}

	if others == nil {
		return i18n.Errorf("the revision %s has no application; commit the model first, or name a later revision", name)
	}

	return i18n.Errorf("the revision %s has no application in the folder %s; to use one in another folder, name it: %s",
		name, root, strings.Join(others, ", "))
}

// exportCode adds the rest of the project to the files of a revision. Only a capacity prediction reads the code.
func (s *source) exportCode(ctx context.Context) error {
	if s.revision == nil {
		return nil
	}
	return s.revision.Export(ctx, s.root, s.exported)
}
