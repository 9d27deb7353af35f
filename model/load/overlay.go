package load

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/properties"
)

// Overlay is a recipe whose files come from several places (MOD-58). All paths are relative to Result.Base.
type Overlay struct {
	// Folders are the layers of the recipe. If several layers have a file with the same name, the first layer wins.
	Folders []string
	// Settings are the files that recipe.properties is merged from, in the same order.
	Settings []string
	// Source is the folder that KeySource names, or "" if there is none. Its files take precedence over the files of
	// all layers.
	Source string
	// Git means that Source consists of the files that git sees.
	Git bool
	// EnvFiles is the value of image.KeyEnvFiles for Source, and SourceRecipe the file that has it.
	EnvFiles, SourceRecipe string
	// Installer is the file of an external installer. It is "" if there is none.
	Installer string

	// folderByFile maps each file to the layer that provides it.
	folderByFile map[string]string
}

// RecipePath returns the path in the project of a file that Resources lists for a folder. For any other file, it is
// the place where the application would have it.
func (r *Result) RecipePath(folder, file string) string {
	if o := r.Overlays[folder]; o != nil && o.folderByFile[file] != "" {
		return path.Join(r.Base, o.folderByFile[file], file)
	}

	if r.Base == "" {
		return graphDir + "/" + folder + "/" + file
	}

	return r.Base + "/" + graphDir + "/" + folder + "/" + file
}

// SplitRecipePath splits the path of a file in a recipe folder of the application or of a package. The folder is
// relative to Base, such as graph/Shop. It returns "" for any other file.
func (r *Result) SplitRecipePath(file string) (folder, inside string) {
	root := path.Join(r.Base, graphDir) + "/"
	if p := r.PackageOf(file); p != nil {
		root = p.Dir + "/" + graphDir + "/"
	}

	rest, below := strings.CutPrefix(file, root)
	name, inside, deeper := strings.Cut(rest, "/")
	if !below || !deeper {
		return "", ""
	}

	return strings.TrimPrefix(root, r.Base+"/") + name, inside
}

// RecipeFolders returns the folders of the recipe of a component, relative to Base: the layers of its overlay, or else
// the folder of the nearest component that has one (MOD-55).
func (r *Result) RecipeFolders(c *model.Component) []string {
	if o := r.Overlays[c.Name]; o != nil {
		return o.Folders
	}

	for _, super := range r.App.Graph.Supers(c) {
		if _, ok := r.Resources[super.Name]; ok {
			return []string{graphDir + "/" + super.Name}
		}
	}

	return nil
}

// readOverlays finds the components whose recipe has a packaged folder or an external installer. Resources then has
// the files of all layers.
func (l *loader) readOverlays() {
	if len(l.Packages)+len(l.Installers) == 0 {
		return
	}

	for _, c := range l.App.Graph.Components() {
		if l.App.Graph.IsMachine(c) || c.Name == "" {
			continue
		}

		folders, packaged := l.layersOf(c)
		installer := l.externalInstaller(c)
		if !packaged && installer == "" {
			continue
		}

		if !packaged {
			folders = folders[:min(1, len(folders))] // MOD-55
		}

		l.addOverlay(c.Name, folders, installer)
	}
}

// layersOf returns the folders of a component and of the components that it extends, nearest first. packaged is true if
// one of the folders is in a package.
func (l *loader) layersOf(c *model.Component) (folders []string, packaged bool) {
	g := l.App.Graph

	add := func(name string) {
		if folder, ok := l.listing.packages.folders[name]; ok && !slices.Contains(folders, l.relativeToBase(folder)) {
			folders = append(folders, l.relativeToBase(folder))
			packaged = true
		}
	}

	for _, super := range g.Supers(c) {
		if _, ok := l.listing.filesByRecipeFolder[super.Name]; ok {
			folders = append(folders, path.Join(graphDir, super.Name))
		}

		add(super.Name)

		for _, ref := range super.Facets {
			add(ref.Name)
		}
	}

	for _, f := range g.FacetsOf(c) { // This adds the facets that other facets extend.
		add(f.Name)
	}

	return folders, packaged
}

// externalInstaller returns the file of the installer of a component, or "" if it is built in or unknown.
func (l *loader) externalInstaller(c *model.Component) string {
	name := strings.ToLower(l.App.Graph.Installer(c))
	if slices.Contains(model.BuiltinInstallers(), name) {
		return ""
	}
	return l.relativeToBase(l.Installers[name])
}

// relativeToBase returns a path of the project without Base.
func (l *loader) relativeToBase(name string) string { return strings.TrimPrefix(name, l.Base+"/") }

// addOverlay records the layers of a component.
func (l *loader) addOverlay(component string, folders []string, installer string) {
	o := &Overlay{Folders: folders, Installer: installer, folderByFile: map[string]string{}}
	var files []string
	for _, folder := range folders {
		inside, packaged := l.listing.packages.files[l.folder.path(folder)]
		if !packaged {
			inside = l.listing.filesByRecipeFolder[path.Base(folder)]
		}

		for _, file := range inside {
			if file == RecipeFile {
				o.Settings = append(o.Settings, path.Join(folder, file))
			}

			if o.folderByFile[file] == "" {
				o.folderByFile[file] = folder
				files = append(files, file)
			}
		}
	}

	if installer != "" && l.Has(l.folder.path(installer+".properties")) {
		o.Settings = append(o.Settings, installer+".properties")
	}

	if l.Overlays == nil {
		// Other results share the listing.
		l.Overlays = map[string]*Overlay{}
		l.Resources = maps.Clone(l.Resources)
	}

	sortByFileName(files)
	l.Overlays[component] = o
	l.Resources[component] = files
}

// MergeSettings returns the recipe.properties of an overlay from the texts of its Settings. It begins with the first
// text, so that its lines keep their numbers. The first text with a key decides, except that packages add up.
func MergeSettings(texts []string) string {
	if len(texts) == 0 {
		return ""
	}

	merged := texts[0]
	for _, text := range texts[1:] {
		have := properties.Parse(merged)
		lower := properties.Parse(text)
		for _, e := range lower.Entries {
			last, _ := lower.Find(e.Key)
			switch upper, set := have.Find(e.Key); {
			case last.KeySpan != e.KeySpan:
			case !set:
				merged += "\n\n" + strings.TrimRight(lower.LineOf(e).Of(text), "\r\n")
			case e.Key == KeyPackages:
				merged += "\n\n" + KeyPackages + " = " + upper.Value + " " + e.Value
			}
		}
	}

	return merged
}
