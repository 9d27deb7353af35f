package check

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
)

// checkFileImports checks the locations that the import statements of files name.
func checkFileImports(s *checker) (found []diag.Problem) {
	if s.fsys == nil {
		return nil
	}

	seen := make(map[[2]string]load.Import) // The key is the pair of the importing and the imported file.
	for _, i := range s.result.Imports() {
		target := path.Clean(i.Target)
		first, again := seen[[2]string{i.Place.File, target}]
		seen[[2]string{i.Place.File, target}] = i
		switch {
		case again:
			p := s.duplicateImportProblem(i)
			p.Related = relatedPlace(first.Place, diag.Say("already imported here"))
			found = append(found, p)
		case target == i.Place.File:
			found = append(found, s.duplicateImportProblem(i))
		}

		if p, ok := checkImportLocation(i); ok {
			found = append(found, p)
		}

		if other := s.result.InAnotherCase(target); other != "" && strings.HasPrefix(other, i.Root+"/") {
			found = append(found, pathCaseProblem(i.Place, i.Location, strings.TrimPrefix(other, i.Root+"/"), other))
		}
	}

	return found
}

// duplicateImportProblem returns the finding for a repeated import, which has no effect because each file is read only
// once (DSL-73).
func (s *checker) duplicateImportProblem(i load.Import) diag.Problem {
	p := diag.Problem{
		Code:    diag.XRedundantImport,
		Place:   i.Place,
		Details: []diag.Detail{detail(diag.KindFile, i.Location)},
	}
	p.Fixes = s.removeLineFix(diag.Say("Remove the import"), i.Place)
	return p
}

// urlPattern matches the start of a URL.
var urlPattern = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9+.-]+:/`)

// checkImportLocation reports an import whose location is a URL (DSL-72), or is outside the folder of its language
// (DSL-71).
func checkImportLocation(i load.Import) (diag.Problem, bool) {
	clean := path.Clean(strings.ReplaceAll(i.Location, `\`, "/"))
	p := diag.Problem{Place: i.Place, Details: []diag.Detail{detail(diag.KindFile, i.Location)}}
	switch {
	case urlPattern.MatchString(i.Location):
		p.Code = diag.XRemoteImport
	case path.IsAbs(clean), clean == "..", strings.HasPrefix(clean, "../"), len(clean) > 1 && clean[1] == ':':
		p.Code = diag.XImportOutside
	default:
		return p, false
	}

	return p, true
}

// pathCaseProblem returns the finding for a path that exists only in another letter case, because some systems would
// not find the file.
func pathCaseProblem(at source.Place, location, right, file string) diag.Problem {
	p := diag.Problem{Code: diag.XPathCase, Place: at, Details: []diag.Detail{detail(diag.KindFile, file)}}
	p.Fixes = replaceFix(diag.Say("Replace %s by %s", location, right), at, right)
	return p
}

// checkEntryFiles checks the letter case of the entry files (MOD-13).
func checkEntryFiles(s *checker) (found []diag.Problem) {
	if s.result.Descriptor == nil || s.fsys == nil {
		return nil
	}

	for _, entry := range []struct{ key, dir string }{
		{load.KeyGraphEntry, "graph"},
		{load.KeyInstanceEntry, "instances"},
	} {
		e, _ := s.result.Descriptor.Key(entry.key)
		root := path.Join(s.result.Base, entry.dir)
		if e.Value == "" {
			continue
		}

		if other := s.result.InAnotherCase(path.Join(root, e.Value)); strings.HasPrefix(other, root+"/") {
			at := source.Place{File: s.descriptorFile(), Span: e.ValueSpan}
			found = append(found, pathCaseProblem(at, e.Value, strings.TrimPrefix(other, root+"/"), other))
		}
	}

	return found
}

// checkUnusedFolders reports folders beside the graph that are neither the recipe of a component nor contain graph
// files. It reports nothing if types may be missing from the graph.
func checkUnusedFolders(s *checker) (found []diag.Problem) {
	if s.fsys == nil || !s.result.HasGraph || s.result.Holes || s.result.Broken || s.result.GraphFile == "" {
		return nil
	}

	r := getRecipeChecker(s)
	var owners *near.Known
	var guesses load.Guesses
	wanted := r.miscasedFolders()
	for _, name := range r.folders() {
		if r.isFolderUsed(name) || wanted[name] {
			continue
		}

		if owners == nil {
			owners = near.Among(r.componentsWithoutFolder(), nil)
		}

		p := diag.Problem{Code: diag.XUnusedResourceDirectory, Place: source.Place{File: path.Join(r.root, name)}}
		p.Details = []diag.Detail{detail(diag.KindDirectory, path.Join(r.root, name))}
		p.Related, p.Fixes = r.proposeOwner(name, guesses.Among(owners))
		found = append(found, p)
	}

	return found
}

// isFolderUsed reports whether a folder below graph/ is used.
func (r *recipeChecker) isFolderUsed(name string) bool {
	isGraph := func(file string) bool { return strings.EqualFold(path.Ext(file), ".graph") }
	return strings.HasPrefix(name, ".") || r.graph.Component(name) != nil || slices.ContainsFunc(r.files[name], isGraph)
}

// miscasedFolders returns the folders that are already reported because they match a component except for letter case.
func (r *recipeChecker) miscasedFolders() map[string]bool {
	out := make(map[string]bool)
	for _, c := range r.graph.Components() {
		if _, ok := r.folderOf(c); !ok {
			out[r.findMiscasedFolder(c)] = true
		}
	}
	return out
}

// componentsWithoutFolder returns the components without a folder of their own.
func (r *recipeChecker) componentsWithoutFolder() (names []string) {
	for _, c := range r.graph.Components() {
		if _, ok := r.files[c.Name]; !ok && c.Name != "" {
			names = append(names, c.Name)
		}
	}
	return names
}

// proposeOwner suggests components that have no folder and whose names are similar to the name of an unused folder. It
// suggests nothing if bare is nil.
func (r *recipeChecker) proposeOwner(folder string, bare *near.Known) ([]diag.Related, []diag.Fix) {
	if bare == nil {
		return nil, nil
	}

	names := bare.Names(folder)
	if len(names) == 0 {
		return nil, nil
	}

	beside := relatedPlace(headerPlace(r.graph.Component(names[0]).Origin), diag.DidYouMean(names))

	if len(names) > 1 {
		return beside, nil
	}

	move := source.Move{From: path.Join(r.root, folder), To: path.Join(r.root, names[0])}
	return beside, []diag.Fix{{Title: diag.Say("Rename the folder to %s", names[0]), Moves: []source.Move{move}}}
}

// checkReusableRecipe checks a folder that is meant as a reusable recipe: it must have a readme file and no instances.
func checkReusableRecipe(s *checker) (found []diag.Problem) {
	if s.fsys == nil || !s.result.AskedAsRecipe() {
		return nil
	}

	if !hasReadme(s.fsys) {
		p := diag.Problem{Code: diag.RecMissingReadme}
		text := "# What this recipe is for\n\nSay here what it installs, what it imports and exports, and how to use it.\n"
		p.Fixes = []diag.Fix{
			{Title: diag.Say("Add %s", "README.md"), Files: []source.File{{Name: "README.md", Text: text}}},
		}
		found = append(found, p)
	}

	below := path.Join(s.result.Base, "instances") + "/"
	if slices.ContainsFunc(s.result.All, func(name string) bool {
		return strings.HasPrefix(name, below) && strings.EqualFold(path.Ext(name), ".instances")
	}) {
		found = append(found, diag.Problem{Code: diag.RecAvoidInstances})
	}

	return found
}

// hasReadme reports whether the folder where the build starts has a file called readme or readme.*, in any letter case.
func hasReadme(fsys fs.FS) bool {
	entries, _ := fs.ReadDir(fsys, ".") // a folder that cannot be read was already reported
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		name := strings.ToLower(e.Name())
		return !e.IsDir() && (name == "readme" || strings.HasPrefix(name, "readme."))
	})
}
