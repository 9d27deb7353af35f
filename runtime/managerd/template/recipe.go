package template

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/model/probe"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/message"
)

// Recipe lists the files of one component, sorted by name (PL-11, PL-12).
type Recipe struct {
	Component string
	Files     []message.File
	Sources   []string // the path in the application of each of Files; "" for a generated file

	generators map[string]func(io.Writer) error // write the content of the generated files, by name
}

// Open returns the content of Files[i].
func (r *Recipe) Open(fsys fs.FS, i int) (io.ReadCloser, error) {
	if r.Sources[i] != "" {
		return fsys.Open(r.Sources[i])
	}

	in, out := io.Pipe()
	go func() { out.CloseWithError(r.generators[r.Files[i].Name](out)) }() // returns when in is closed
	return in, nil
}

// recipeFile is a file of a recipe, together with where its content comes from.
type recipeFile struct {
	message.File
	path    string
	write   func(io.Writer) error // only for a file without a path
	fromGit bool                  // the file is part of a source that git selects
}

// generatedFile returns a recipe file with the given content.
func generatedFile(name string, content []byte) recipeFile {
	sum := sha256.Sum256(content)
	file := message.File{Name: name, SHA256: hex.EncodeToString(sum[:]), Size: int64(len(content)), Mode: "0644"}
	return recipeFile{File: file, write: func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	}}
}

// recipeFolderOf returns the recipe folder of a component. If the component has none, the folder of the component that
// it extends is used, and so on (PL-10). The result is "" if there is no such folder.
func recipeFolderOf(fsys fs.FS, g *model.Graph, c *model.Component) string {
	for _, s := range g.Supers(c) {
		dir := path.Join("graph", s.Name)
		if info, err := fs.Stat(fsys, dir); err == nil && info.IsDir() {
			return dir
		}
	}
	return ""
}

// Recipes returns the recipe files of all components, sorted by component. Machines only have probe files. An error
// names a file that cannot be sent: a link, an invalid name, or too much data.
func Recipes(fsys fs.FS, loaded *load.Result) ([]Recipe, error) {
	return recipesWithGitSources(fsys, loaded, nil)
}

// recipesWithGitSources is like Recipes, and also takes the result of readGitSources.
func recipesWithGitSources(fsys fs.FS, loaded *load.Result, parts map[string][]recipeFile) ([]Recipe, error) {
	rules, err := recipe.ReadIgnore(fsys)
	if err != nil {
		return nil, err
	}

	var list []Recipe
	g := loaded.App.Graph
	folders := folderCache{fsys, rules, map[string][]recipeFile{}, parts}
	for _, c := range g.Components() {
		var files []recipeFile
		if o := loaded.Overlays[c.Name]; o != nil {
			files, err = folders.overlayFiles(o)
		} else if dir := recipeFolderOf(fsys, g, c); dir != "" && !g.IsMachine(c) {
			files, err = folders.files(dir)
		}

		if err != nil {
			return nil, i18n.Errorf("read the recipe of %s: %w", c.Name, err)
		}

		probes, err := probeFiles(fsys, c.Name)
		if err != nil {
			return nil, i18n.Errorf("read the probes of %s: %w", c.Name, err)
		}

		files = append(files, probes...)
		if len(files) > 0 {
			slices.SortFunc(files, func(x, y recipeFile) int { return strings.Compare(x.Name, y.Name) })
			if err := checkRecipeFiles(files); err != nil {
				return nil, i18n.Errorf("read the recipe of %s: %w", c.Name, err)
			}
			list = append(list, recipeOf(c.Name, files))
		}
	}

	slices.SortFunc(list, func(x, y Recipe) int { return strings.Compare(x.Component, y.Component) })
	return list, nil
}

func recipeOf(component string, files []recipeFile) Recipe {
	r := Recipe{Component: component, generators: map[string]func(io.Writer) error{}}
	for _, f := range files {
		r.Files = append(r.Files, f.File)
		r.Sources = append(r.Sources, f.path)
		if f.path == "" {
			r.generators[f.Name] = f.write
		}
	}

	return r
}

// probeFiles returns the probe files of a component, which are named exactly like the component. The properties file
// only counts if the measures file exists (PL-12). The last file is generated and contains the parsed checks, because
// agents have no parser.
func probeFiles(fsys fs.FS, component string) (list []recipeFile, err error) {
	var texts [2]string
	for i, name := range []string{component + ".measures", component + ".measures.properties"} {
		file, err := describeFile(fsys, "probes/"+name, name)
		if errors.Is(err, fs.ErrNotExist) {
			break
		}

		if err == nil {
			texts[i], _, err = textfile.Read(fsys, file.path)
		}

		if err != nil {
			return nil, err
		}

		list = append(list, file)
	}

	if len(list) == 0 {
		return nil, nil
	}

	parameters, _ := load.ParseProperties(texts[1]) // entries before an error are still valid
	values := map[string]string{}
	for _, e := range parameters.Entries {
		values[e.Key] = e.Value
	}

	checks, err := json.Marshal(measure.ForAgents(probe.Parse(component, texts[0], values).Checks()))
	return append(list, generatedFile(component+message.ParsedProbes, checks)), err
}

// describeFolder returns the descriptions of all files below a folder, with names relative to the folder (PL-11).
func describeFolder(fsys fs.FS, dir string, rules recipe.Ignore) ([]recipeFile, error) {
	var names []string
	var size int64
	err := fs.WalkDir(fsys, dir, func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case name != dir && rules.Skips(name, d.IsDir()), dir == "." && load.OutsideSource(name):
			if d.IsDir() {
				return fs.SkipDir
			}
			return nil
		case d.IsDir():
			return nil
		}

		info, err := d.Info()
		if err == nil {
			names, size = append(names, name), size+info.Size()
		}

		return err
	})
	if err = cmp.Or(err, checkSize(len(names), size)); err != nil { // before any file is read
		return nil, err
	}

	var list []recipeFile
	for _, name := range names {
		file, err := describeFile(fsys, name, strings.TrimPrefix(name, dir+"/"))
		if err != nil {
			return nil, err
		}
		list = append(list, file)
	}

	return list, nil
}

// describeFile returns the metadata and the checksum of the file name. recipeName is its name in the recipe. It rejects
// files that cannot be sent.
func describeFile(fsys fs.FS, name, recipeName string) (recipeFile, error) {
	info, err := fs.Lstat(fsys, name)
	if err != nil {
		return recipeFile{}, err
	}

	switch {
	case info.Mode()&fs.ModeSymlink != 0:
		return recipeFile{}, i18n.Errorf("%s is a symbolic link: recipes must not contain links; copy the file instead",
			name)
	case !info.Mode().IsRegular():
		return recipeFile{}, i18n.Errorf("%s is not a regular file: remove it from the recipe", name)
	case !recipe.ValidName(recipeName):
		return recipeFile{}, i18n.Errorf("%q cannot be sent: names have at most %d bytes, "+
			"without control characters or backslashes; rename it", name, recipe.MaxNameLength)
	}

	f, err := fsys.Open(name)
	if err != nil {
		return recipeFile{}, err
	}
	defer f.Close()

	h := sha256.New()
	size, err := io.Copy(h, f)
	if err != nil {
		return recipeFile{}, i18n.Errorf("read %s: %w", name, err)
	}

	mode := "0644"
	if info.Mode().Perm()&0o111 != 0 {
		mode = "0755"
	}

	return recipeFile{
		File: message.File{Name: recipeName, SHA256: hex.EncodeToString(h.Sum(nil)), Size: size, Mode: mode},
		path: name,
	}, nil
}

// checkRecipeFiles returns an error if the sorted files of a recipe have a duplicate name or exceed the limits.
func checkRecipeFiles(files []recipeFile) error {
	var size int64
	for i, f := range files {
		if !f.fromGit { // a git source has its own limits
			size += f.Size
		}

		if i > 0 && files[i-1].Name == f.Name {
			return i18n.Errorf("both the recipe and the probes have a file %s; rename the one of the recipe", f.Name)
		}
	}

	return checkSize(len(files), size)
}

func checkSize(files int, size int64) error {
	switch {
	case files > recipe.MaxFiles:
		return i18n.Errorf("it has %d files, more than %d; leave out what it does not need (.rbcignore)",
			files, recipe.MaxFiles)
	case size > recipe.MaxBytes:
		return i18n.Errorf("it has %d MiB, more than %d; let the recipe download large files, "+
			"or leave them out (.rbcignore)",
			size>>20, recipe.MaxBytes>>20)
	}

	return nil
}
