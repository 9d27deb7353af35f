package check

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/source"
)

// checkRecipe checks that the recipe folder of a component exists, and that it has the files that the installer needs.
func checkRecipe(s *checker, c *model.Component) []diag.Problem {
	if s.fsys == nil || s.result.GraphFile == "" || c.Name == "" {
		return nil
	}
	r := getRecipeChecker(s)
	return r.setRanges(r.checkComponent(c, s.graph.Installer(c)))
}

// recipeChecker checks recipes. It holds the listing of the recipe folders, so that the disk is not read for each
// component.
type recipeChecker struct {
	*checker
	root string
	// files maps each recipe folder to its files, whose paths are relative to that folder.
	files map[string][]string
	memo  *recipeMemo
	// unownedByLowerName maps a lower-case name to the first folder with that name that belongs to no component. It is
	// nil until first use.
	unownedByLowerName map[string]string
	// overlayFiles caches the overlay files that this check has read, because many components share an overlay.
	overlayFiles map[string]*recipeFile
}

// getRecipeChecker returns the recipe checker of s, which it creates and caches on the first call. If the options have
// a Memo, the recipe checker keeps its files there for later checks.
func getRecipeChecker(s *checker) *recipeChecker {
	if s.cache.recipes != nil {
		return s.cache.recipes
	}

	r := &recipeChecker{
		checker: s,
		root:    path.Join(s.result.Base, "graph"),
		files:   s.result.Resources,
		memo:    new(recipeMemo),
	}
	if s.options.Memo != nil {
		r.memo = &s.options.Memo.recipes
	}

	if r.memo.files == nil {
		r.memo.files = make(map[string]*recipeFile, len(s.result.All))
		r.memo.puppet = make(map[string]puppetResult)
	}

	r.overlayFiles = map[string]*recipeFile{}
	s.cache.recipes = r
	return r
}

// checkComponent checks the recipe of one component. If the recipe folder is missing, nothing else is checked.
func (r *recipeChecker) checkComponent(c *model.Component, installer string) []diag.Problem {
	dir, ok := r.folderOf(c)

	// Such a component may have the Dockerfile of its images in its folder.
	groups := r.isOnlyExtendedByImages(c) &&
		(len(r.files[dir]) == 0 || slices.Equal(r.files[dir], []string{"Dockerfile"}))
	if ok && !groups {
		return r.checkFolder(c, installer, dir)
	}

	if groups || r.hasUnknownAncestors(c) || r.hasFolderOfUndeclaredType() {
		r.mustRecheck = true
		return nil
	}

	p := problemOnType(diag.ProjNoResourceDirectory, c.Name, c.Origin, detail(diag.KindComponent, c.Name))

	other := r.findMiscasedFolder(c)
	if other == "" {
		return []diag.Problem{p} // the content of the new folder is computed when the fix is requested
	}

	return []diag.Problem{p, r.wrongCaseProblem(c, other)}
}

// hasFolderOfUndeclaredType reports whether a folder has the name of an undeclared type. Such a folder may belong to
// any component.
func (r *recipeChecker) hasFolderOfUndeclaredType() bool {
	for name := range r.undeclaredNames() { // the order does not matter, because one match is enough
		if _, there := r.files[name]; there {
			return true
		}
	}
	return false
}

// findMiscasedFolder returns a folder whose name differs from the name of a super component only in letter case.
func (r *recipeChecker) findMiscasedFolder(c *model.Component) string {
	if r.unownedByLowerName == nil {
		r.unownedByLowerName = make(map[string]string)
		for _, name := range r.folders() {
			if key := strings.ToLower(name); r.unownedByLowerName[key] == "" && r.graph.Component(name) == nil {
				r.unownedByLowerName[key] = name
			}
		}
	}

	for _, super := range r.graph.Supers(c) {
		if name := r.unownedByLowerName[strings.ToLower(super.Name)]; name != "" {
			return name
		}
	}

	return ""
}

// folders returns the folders directly below graph/, sorted.
func (r *recipeChecker) folders() []string {
	if r.cache.folders == nil {
		r.cache.folders = make([]string, 0, len(r.files))
		for name := range r.files {
			r.cache.folders = append(r.cache.folders, name)
		}
		slices.Sort(r.cache.folders)
	}

	return r.cache.folders
}

// wrongCaseProblem returns the finding for a folder that only some systems find for the component, because its letter
// case differs.
func (r *recipeChecker) wrongCaseProblem(c *model.Component, folder string) diag.Problem {
	p := problemOnType(diag.XPathCase, c.Name, c.Origin, detail(diag.KindDirectory, path.Join(r.root, folder)))
	owner := c.Name
	for _, super := range r.graph.Supers(c) {
		if strings.EqualFold(super.Name, folder) {
			owner = super.Name
		}
	}

	move := source.Move{From: path.Join(r.root, folder), To: path.Join(r.root, owner)}
	p.Fixes = []diag.Fix{{Title: diag.Say("Rename the folder to %s", owner), Moves: []source.Move{move}}}
	return p
}

// createFilesFix returns the fix that creates files in a recipe folder.
func (r *recipeChecker) createFilesFix(title diag.Phrase, dir string, files []source.File) []diag.Fix {
	made := make([]source.File, len(files))
	for i, f := range files {
		made[i] = f
		made[i].Name = r.path(dir, f.Name)
	}
	return []diag.Fix{{Title: title, Files: made}}
}

// sketch returns the data from which a recipe for a component is generated.
func (r *recipeChecker) sketch(c *model.Component, installer string) recipe.Sketch {
	s := recipe.Sketch{Component: c.Name, Installer: installer, Exports: r.localExports(c)}
	for _, i := range r.graph.Imports(c) {
		if !slices.Contains(s.Imports, i.Prefix) {
			s.Imports = append(s.Imports, i.Prefix)
		}
	}
	return s
}

// localExports returns the local names under which a component exports, sorted.
func (r *recipeChecker) localExports(c *model.Component) (names []string) {
	for _, v := range r.graph.Exports(c) {
		_, local := model.SplitName(v.Name)
		names = append(names, local)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// folderOf returns the folder of the first super component that has one (MOD-55).
func (r *recipeChecker) folderOf(c *model.Component) (string, bool) {
	if len(r.files) == 0 {
		return "", false
	}

	if _, ok := r.files[c.Name]; ok {
		return c.Name, true
	}

	for _, super := range r.graph.Supers(c) {
		if _, ok := r.files[super.Name]; ok {
			return super.Name, true
		}
	}

	return "", false
}

// checkFolder checks the files of a recipe folder: the target definitions of a machine, or else the files of the
// installer and the recipe settings.
func (r *recipeChecker) checkFolder(c *model.Component, installer, dir string) []diag.Problem {
	if strings.EqualFold(installer, model.MachineInstaller) {
		return r.checkTargets(c, dir)
	}
	return append(r.checkInstallerFiles(c, installer, dir), r.checkRecipeSettings(c, dir)...)
}

// checkInstallerFiles checks the files that the installer of a component needs.
func (r *recipeChecker) checkInstallerFiles(c *model.Component, installer, dir string) []diag.Problem {
	switch {
	case strings.EqualFold(installer, "script"):
		return r.checkScriptRecipe(c, dir)
	case strings.EqualFold(installer, "puppet"):
		return r.checkPuppetRecipe(c, dir)
	case strings.EqualFold(installer, "file"):
		return r.checkFileInstructions(c, dir)
	}

	return nil
}

func (r *recipeChecker) path(dir, file string) string { return r.result.RecipePath(dir, file) }

// open reads a file of a recipe folder.
func (r *recipeChecker) open(dir, file string) *recipeFile {
	name := r.path(dir, file)

	if r.result.Overlays[dir] == nil {
		return r.memo.readFile(r.fsys, name)
	}

	if r.overlayFiles[name] == nil {
		r.overlayFiles[name] = r.memo.readFile(r.fsys, name)
	}

	return r.overlayFiles[name]
}
