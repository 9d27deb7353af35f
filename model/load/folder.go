package load

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/textfile"
)

// The folders of a project.
const (
	descriptorDir  = "descriptor"
	descriptorFile = "descriptor/application.properties"
	graphDir       = "graph"
	instancesDir   = "instances"
	mavenDir       = "src/main/model" // MOD-11
)

var modelFolders = []string{
	descriptorDir, graphDir, instancesDir, commandsDir, rulesDir, probesDir, jobsDir, packages.Dir, installersDir,
}

// Snapshot is a file system that already has its files as text. The loader uses it instead of walking the folder and
// reading the files.
type Snapshot interface {
	textfile.Texts
	// Paths returns all regular files, sorted, without hidden ones.
	Paths() []string
}

// Successor is a Snapshot that can be compared with an earlier one of the same folder.
type Successor interface {
	Snapshot
	// Changed returns the files whose text differs from the earlier snapshot, added and removed files included. known
	// is false if this can only be found out by reading the files.
	Changed(since fs.FS) (names []string, known bool)
}

// Lister is a file system that finds its files faster than fs.WalkDir does.
type Lister interface {
	// List returns all files below root in any order, without hidden ones. The caller will read most of the files below
	// the folder needed.
	List(root, needed string) []string
}

// folder is the folder of a project in a file system.
type folder struct {
	fsys fs.FS
	// base is "" or "src/main/model".
	base string
}

func openFolder(fsys fs.FS) folder {
	f := folder{fsys: fsys}
	if !f.hasDir(graphDir) && f.hasDir(mavenDir) {
		f.base = mavenDir
	}
	return f
}

// Model returns the folder of the application in a file system. In a Maven project this is the folder of the model
// (MOD-11), otherwise it is the whole file system.
func Model(fsys fs.FS) (fs.FS, error) {
	if base := openFolder(fsys).base; base != "" {
		return fs.Sub(fsys, base)
	}
	return fsys, nil
}

// Folders returns the folders that can have files of the model, whether they exist or not.
func Folders(fsys fs.FS) []string {
	f := openFolder(fsys)
	all := slices.Clone(modelFolders)
	for i, name := range all {
		all[i] = f.path(name)
	}

	return all
}

// path joins the path of the project in the file system with the given elements.
func (f folder) path(elem ...string) string {
	return path.Join(f.base, path.Join(elem...))
}

func (f folder) hasDir(name string) bool {
	info, err := fs.Stat(f.fsys, f.path(name))
	return err == nil && info.IsDir()
}

// exists reports whether a file exists. It is also true for directories, and for files that cannot be accessed, because
// reading them then returns a more precise error.
func (f folder) exists(name string) bool {
	_, err := fs.Stat(f.fsys, name)
	return err == nil || errors.Is(err, fs.ErrPermission)
}

// errNoText is the reason why a file of the model is not read.
var errNoText = errors.New("it is not a text, or is saved as UTF-16 or UTF-32 without a byte-order mark; save it as UTF-8")

func (f folder) read(name string) (string, error) {
	text, _, err := f.readWithForm(name)
	return text, err
}

// readWithForm returns the text of a file, and the form in which the text is stored on disk.
func (f folder) readWithForm(name string) (string, textfile.Form, error) {
	text, form, err := textfile.Read(f.fsys, name)
	if err == nil && form.Encoding == textfile.Binary {
		err = errNoText
	}
	return text, form, err
}

// listing is the list of files of a folder.
type listing struct {
	// snapshotPaths is the list that a Snapshot returned. If a later list is the same slice, no file was added or
	// removed.
	snapshotPaths []string
	// all is sorted by file name (MOD-12).
	all                 []string
	filesByRecipeFolder map[string][]string
	// models are the graph and instances files in all. scripts are the command, rule, probe and job files in all.
	models, scripts []string
	// configured are the folders of graph/ that have a recipe.properties or a run script, sorted.
	configured []string
	// byLowerName returns a map from each name in lower case to the first file with that name.
	byLowerName func() map[string]string
	packages    packageListing
}

// list finds all files of the project, except hidden ones. Files that cannot be listed are left out, because the code
// that needs them reports the error. old is an earlier listing, or nil.
func (f folder) list(old *listing) *listing {
	n := &listing{}
	if s, ok := f.fsys.(Snapshot); ok {
		n.snapshotPaths = s.Paths()
		if old != nil && isSameSlice(n.snapshotPaths, old.snapshotPaths) {
			return old
		}

		for _, name := range n.snapshotPaths {
			if f.base == "" || strings.HasPrefix(name, f.base+"/") {
				n.all = append(n.all, name)
			}
		}
	} else {
		n.all = f.walk()
	}

	sortByFileName(n.all)
	n.filesByRecipeFolder = f.groupByRecipeFolder(n.all)
	n.packages = f.listPackages(n.all)
	for dir, files := range n.filesByRecipeFolder { // The result is sorted below.
		if slices.Contains(files, RecipeFile) || slices.Contains(files, model.RunScript) {
			n.configured = append(n.configured, dir)
		}
	}

	slices.Sort(n.configured)
	n.byLowerName = sync.OnceValue(n.indexByLowerName)

	var folders []string
	for _, l := range scriptLanguages {
		folders = append(folders, f.path(l.dir)+"/")
	}

	for _, name := range n.all {
		if slices.ContainsFunc(folders, func(dir string) bool { return strings.HasPrefix(name, dir) }) {
			n.scripts = append(n.scripts, name)
		}
		if hasExt(name, graphLanguage.ext) || hasExt(name, instancesLanguage.ext) {
			n.models = append(n.models, name)
		}
	}

	return n
}

// indexByLowerName returns a map from each name in lower case to the first file with that name.
func (n *listing) indexByLowerName() map[string]string {
	first := make(map[string]string, len(n.all))
	for _, name := range n.all {
		if key := strings.ToLower(name); first[key] == "" {
			first[key] = name
		}
	}
	return first
}

// sortByFileName orders by the last element of paths, then by path (MOD-12).
func sortByFileName(list []string) {
	type named struct{ base, path string }
	order := make([]named, len(list))
	for i, name := range list {
		order[i] = named{path.Base(name), name}
	}

	slices.SortFunc(order, func(a, b named) int {
		if c := strings.Compare(a.base, b.base); c != 0 {
			return c // the common case, and cheaper
		}
		return strings.Compare(a.path, b.path)
	})

	for i := range order {
		list[i] = order[i].path
	}
}

// SameFiles reports whether no file was added or removed since an earlier result. It is false for folders that were not
// listed by a Snapshot.
func (r *Result) SameFiles(earlier *Result) bool {
	return r.listing != nil && r.listing == earlier.listing
}

// Has reports whether the project has a file with exactly this name, hidden ones excluded.
func (r *Result) Has(name string) bool {
	_, found := slices.BinarySearchFunc(r.All, name, func(have, want string) int {
		return cmp.Or(strings.Compare(path.Base(have), path.Base(want)), strings.Compare(have, want))
	})
	return found
}

// InAnotherCase returns the file whose name differs only in letter case, or "" if the project has the name itself, or
// no such file. If there are several, the first counts.
func (r *Result) InAnotherCase(name string) string {
	if r.listing == nil || r.Has(name) {
		return ""
	}
	return r.listing.byLowerName()[strings.ToLower(name)]
}

// isSameSlice reports whether a and b are the same non-empty slice in memory.
func isSameSlice(a, b []string) bool { return len(a) > 0 && len(a) == len(b) && &a[0] == &b[0] }

// groupByRecipeFolder groups the files below each folder of graph/, by names relative to that folder. Empty folders are
// included.
func (f folder) groupByRecipeFolder(all []string) map[string][]string {
	out := make(map[string][]string)
	root := f.path(graphDir)
	for _, name := range all {
		if inside, ok := strings.CutPrefix(name, root+"/"); ok {
			if dir, file, ok := strings.Cut(inside, "/"); ok {
				out[dir] = append(out[dir], file)
			}
		}
	}

	entries, _ := fs.ReadDir(f.fsys, root) // a folder that cannot be listed was already reported as missing
	for _, e := range entries {
		if _, known := out[e.Name()]; e.IsDir() && !known && !textfile.IsStray(e.Name()) {
			out[e.Name()] = nil
		}
	}

	return out
}

// walk returns the files of the project, without hidden files and without the folders that projectFolderFilter
// excludes.
func (f folder) walk() (found []string) {
	root := path.Clean(f.path("."))

	ofProject := f.projectFolderFilter()
	if l, ok := f.fsys.(Lister); ok && ofProject == nil {
		return l.List(root, f.path(graphDir))
	}

	// The callback never returns an error.
	_ = fs.WalkDir(f.fsys, root, func(name string, d fs.DirEntry, err error) error {
		hidden := name != root && textfile.IsHidden(d.Name())
		switch {
		case d == nil || (err != nil && !d.IsDir()):
			return nil
		case err != nil, d.IsDir() && (hidden || (name != root && ofProject != nil && ofProject(name))):
			return fs.SkipDir
		case !hidden && !d.IsDir():
			found = append(found, name)
		}

		return nil
	})

	return found
}

// isBelow reports whether a file is in a folder of the project, at any depth.
func (f folder) isBelow(name, dir string) bool {
	return strings.HasPrefix(name, f.path(dir)+"/")
}

// hasExt reports whether a file name has an extension, ignoring letter case (MOD-12).
func hasExt(name, ext string) bool { return strings.EqualFold(path.Ext(name), ext) }
