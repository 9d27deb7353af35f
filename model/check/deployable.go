package check

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/source"
)

// maxRefused limits the findings of one kind, because a folder such as node_modules may have thousands of links.
const maxRefused = 20

// inventory describes the files that a manager would store. It does not depend on the graph.
type inventory struct {
	found []diag.Problem
	// recipes is keyed by the name of the folder below graph/.
	recipes map[string]*recipeInventory
}

// recipeInventory describes the files of one recipe folder.
type recipeInventory struct {
	files int
	bytes int64
	// unsendableNames are the file names that cannot be sent to an agent. probeNames are the file names that a probe
	// file may have too.
	unsendableNames, probeNames []string
}

// checkDeployable reports the files that a manager refuses to store or to send.
func checkDeployable(s *checker) []diag.Problem {
	if s.fsys == nil || s.result.Recipe {
		return nil
	}

	m := s.options.Memo
	if m == nil {
		m = &Memo{}
	}

	if m.inventory == nil || m.result == nil || !s.result.SameFiles(m.result) ||
		!slices.Equal(s.result.GitSources(), m.result.GitSources()) {
		m.inventory = takeInventory(s.fsys, s.result.Base, s.result.Stored())
	}

	found := slices.Clone(m.inventory.found)

	if len(m.inventory.recipes) == 0 {
		return found
	}

	r := getRecipeChecker(s)
	for _, c := range s.graph.Components() {
		if dir, _ := r.folderOf(c); m.inventory.recipes[dir] != nil && !s.graph.IsMachine(c) {
			found = append(found, r.checkSendable(c, dir, m.inventory.recipes[dir])...)
		}
	}

	return found
}

// checkSendable reports the reasons why the recipe of a component cannot be sent to an agent.
func (r *recipeChecker) checkSendable(c *model.Component, dir string, size *recipeInventory) (found []diag.Problem) {
	names := slices.Clone(size.unsendableNames)
	if measures := c.Name + ".measures"; r.result.Has(path.Join(r.result.Base, "probes", measures)) {
		for _, name := range size.probeNames {
			if name == measures || name == measures+".json" ||
				(name == measures+".properties" && r.result.Has(path.Join(r.result.Base, "probes", name))) {
				names = append(names, name)
			}
		}
	}

	for _, name := range names {
		found = append(found, problemOnFile(diag.XRecipeFileName, r.path(dir, name)))
	}

	if size.files > recipe.MaxFiles || size.bytes > recipe.MaxBytes {
		found = append(found, tooLargeProblem(path.Join(r.root, dir), recipe.MaxFiles, recipe.MaxBytes))
	}

	return found
}

func problemOnFile(code diag.Code, name string) diag.Problem {
	quoted := strconv.Quote(name) // The name may contain control characters.
	return diag.Problem{
		Code:    code,
		Place:   source.Place{File: name},
		Details: []diag.Detail{detail(diag.KindFile, quoted[1:len(quoted)-1])},
	}
}

func tooLargeProblem(dir string, files, bytes int) diag.Problem {
	return diag.Problem{Code: diag.XTooLarge, Place: source.Place{File: dir}, Details: []diag.Detail{
		detail(diag.KindDirectory, dir), detail(diag.KindExpected, strconv.Itoa(files)),
		detail(diag.KindValue, strconv.Itoa(bytes>>20)),
	}}
}

// takeInventory walks the files that a manager stores. The inventory lists only the recipe folders that may be refused.
func takeInventory(project fs.FS, base string, stored func(name string, folder bool) bool) *inventory {
	inv := &inventory{recipes: map[string]*recipeInventory{}}

	fsys, err := load.Model(project)
	if err != nil {
		return inv // the loader reports a folder that cannot be read
	}

	rules, err := recipe.ReadIgnore(fsys)
	if invalid, ok := errors.AsType[*recipe.PatternError](err); ok {
		p := diag.Problem{Code: diag.XIgnorePattern, Details: []diag.Detail{detail(diag.KindValue, invalid.Pattern)}}
		p.Place = source.Place{File: path.Join(base, invalid.File), Span: invalid.Span}
		p.Range = invalid.Range
		inv.found = append(inv.found, p)
		return inv
	}

	entries := 0
	bytes := int64(0)
	_ = rules.Walk(fsys, func(name string, d fs.DirEntry, err error) error { // the callback returns no error
		switch {
		case err != nil:
			return nil
		case !stored(name, d.IsDir()) && d.IsDir():
			return fs.SkipDir
		case !stored(name, d.IsDir()):
			return nil
		}

		entries++

		if !d.IsDir() {
			bytes += inv.add(base, name, d)
		}

		if entries > recipe.MaxApplicationEntries || bytes > recipe.MaxApplicationBytes {
			inv.found = append(inv.found,
				tooLargeProblem(path.Clean(base), recipe.MaxApplicationEntries, recipe.MaxApplicationBytes))
			return fs.SkipAll
		}

		return nil
	})

	for dir, size := range inv.recipes { // The order does not matter, because the loop only deletes.
		if len(size.unsendableNames)+len(size.probeNames) == 0 &&
			size.files <= recipe.MaxFiles && size.bytes <= recipe.MaxBytes {
			delete(inv.recipes, dir)
		}
	}

	return inv
}

// add adds a file to the inventory, and returns its size.
func (inv *inventory) add(base, name string, d fs.DirEntry) int64 {
	if !d.Type().IsRegular() {
		code := diag.XSpecialFile
		if d.Type()&fs.ModeSymlink != 0 {
			code = diag.XSymbolicLink
		}

		if len(inv.found) < maxRefused {
			inv.found = append(inv.found, problemOnFile(code, path.Join(base, name)))
		}

		return 0
	}

	info, err := d.Info()
	if err != nil {
		return 0 // The file has just been deleted.
	}

	inside, inGraph := strings.CutPrefix(name, "graph/")
	dir, file, inRecipe := strings.Cut(inside, "/")
	if !inGraph || !inRecipe || d.Name() == recipe.IgnoreFile {
		return info.Size()
	}

	size := inv.recipes[dir]
	if size == nil {
		size = &recipeInventory{}
		inv.recipes[dir] = size
	}

	size.files, size.bytes = size.files+1, size.bytes+info.Size()

	if !recipe.ValidName(file) && len(size.unsendableNames) < maxRefused {
		size.unsendableNames = append(size.unsendableNames, file)
	}
	if strings.Contains(file, ".measures") {
		size.probeNames = append(size.probeNames, file)
	}

	return info.Size()
}
