package refactor

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/editor/names"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/probe"
	recipes "github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/source"
)

// Renaming is the result of renaming an object.
type Renaming struct {
	Name names.Name
	source.Change
	// Recipes holds the edits of scripts, templates and manifests. They are separate, because the meaning of a word in
	// a program is not certain.
	Recipes []source.Edit
	// Beside holds the edits in other open applications, sorted by folder, because they use external prefixes and
	// aliases too.
	Beside []Beside
}

// Beside is a list of edits of another open application.
type Beside struct {
	// Dir is the absolute folder of the application. The files of the edits are relative to it.
	Dir   string
	Edits []source.Edit
}

// Renamable returns the span and the text of the name at a place, or an error that says why the name cannot be changed.
// The span is empty if there is no name.
func Renamable(snap langquery.Snapshot, file string, at int) (source.Span, string, error) {
	use, ok := names.At(snap, file, at)
	if !ok {
		return source.Span{}, "", nil
	}

	r := &renamer{Snapshot: snap, name: use.Name, uses: names.Uses(snap, use.Name)}
	if err := r.checkRenamable(); err != nil {
		return source.Span{}, "", i18n.Errorf("rename %s: %w", r.oldName(), err)
	}

	text, _ := snap.Text(use.Place.File)
	return use.Place.Span, use.Place.Span.Of(text), nil
}

// Rename renames the object at a place everywhere: in graph, instances, descriptor, commands, rules, probes, recipe
// folders and file names. The error says why the new name is not possible: it is invalid, already used, or would hide
// another name.
//
// If the new name of a file has no folder, the file stays in its folder. Otherwise it moves to that folder, relative to
// the folder of its language.
func Rename(snap langquery.Snapshot, file string, at int, to string) (Renaming, error) {
	use, ok := names.At(snap, file, at)
	if !ok {
		return Renaming{}, nil
	}
	return RenameName(snap, use.Name, to)
}

// RenameName works like Rename, but takes a known name instead of a place.
func RenameName(snap langquery.Snapshot, n names.Name, to string) (Renaming, error) {
	r := &renamer{Snapshot: snap, name: n, newName: to, uses: names.Uses(snap, n)}
	r.out.Name = n
	if err := r.rename(); err != nil {
		return Renaming{}, i18n.Errorf("rename %s to %s: %w", r.oldName(), to, err)
	}

	return r.out, nil
}

// renamer computes the consequences of a new name.
type renamer struct {
	langquery.Snapshot
	name    names.Name
	newName string
	uses    []names.Use
	out     Renaming
}

// oldName returns the name as written in the files.
func (r *renamer) oldName() string {
	switch r.name.Kind {
	case names.Instance:
		for _, u := range r.uses {
			if text, ok := r.Text(u.Place.File); ok && u.Role == names.Declaration {
				return u.Place.Span.Of(text) // without the index that a count adds
			}
		}
		return path.Base(r.name.Text)
	case names.File:
		return path.Base(r.name.Text)
	}

	return r.name.Text
}

// rename checks that the name can be changed, then collects all edits and moves in r.out.
func (r *renamer) rename() error {
	if r.name.Kind != names.Instance { // in the name of an instance, the index of a replica may follow a blank
		r.newName = strings.TrimSpace(r.newName)
	}

	if err := r.checkRenamable(); err != nil {
		return err
	}

	if err := r.checkFilesReadable(); err != nil {
		return err
	}

	if r.oldName() == r.newName {
		return nil
	}

	if err := r.checkNewName(); err != nil {
		return err
	}

	for _, u := range r.uses {
		r.renameUse(u)
	}

	if err := r.addMoves(); err != nil {
		return err
	}

	if err := r.checkCommandsStillRun(); err != nil {
		return err
	}

	sortEdits(r.out.Edits)
	sortEdits(r.out.Recipes)
	return nil
}

// checkNewName returns an error if the new name is not possible.
func (r *renamer) checkNewName() error {
	switch r.name.Kind {
	case names.Component, names.Facet:
		return r.checkTypeName()
	case names.Variable:
		return r.checkVariableName()
	case names.Instance:
		return r.checkNewInstanceName()
	case names.File:
		return r.checkFileName()
	case names.Prefix:
		return r.checkPrefixName()
	case names.Alias:
		return r.checkAliasName()
	}

	return r.checkSimpleName()
}

// renameUse adds the edit that writes the new name at an occurrence.
func (r *renamer) renameUse(u names.Use) {
	if u.Place.Span.Len() == 0 {
		return // the file itself has the name
	}

	e := source.Edit{Place: u.Place, With: r.newName}
	switch {
	case u.Role == names.Recipe:
		e.With = recipes.Mangle(r.newName)
		if recipes.LanguageOf(path.Base(u.Place.File), "") == recipes.Manifest {
			e.With = strings.ToLower(e.With)
		}
		r.out.Recipes = append(r.out.Recipes, e)
		return
	case u.Dir != "":
		r.addNeighbourEdit(u.Dir, e)
		return
	case r.name.Kind == names.File:
		e = r.relocate(u.Place, r.name.Text, r.newFilePath())
	}

	r.out.Edits = append(r.out.Edits, alignEdit(r.Result, e))
}

// addNeighbourEdit adds an edit for another application. It relies on occurrences being sorted by folder.
func (r *renamer) addNeighbourEdit(dir string, e source.Edit) {
	if n := len(r.out.Beside); n == 0 || r.out.Beside[n-1].Dir != dir {
		r.out.Beside = append(r.out.Beside, Beside{Dir: dir})
	}
	last := &r.out.Beside[len(r.out.Beside)-1]
	last.Edits = append(last.Edits, e)
}

func sortEdits(edits []source.Edit) {
	slices.SortFunc(edits, func(a, b source.Edit) int {
		return cmp.Or(strings.Compare(a.Place.File, b.Place.File), a.Place.Span.Start-b.Place.Span.Start)
	})
}

// checkRenamable returns an error if the name must not be changed. This is the case if it occurs in a package, if it is
// not declared, so that only its mentions could be corrected, or if the platform, a rollout or a check depends on it.
func (r *renamer) checkRenamable() error {
	if err := r.checkNotInPackage(); err != nil {
		return err
	}

	if len(r.uses) == 0 {
		return i18n.Errorf("it does not occur in any file")
	}

	if !slices.ContainsFunc(r.uses, func(u names.Use) bool { return u.Role == names.Declaration }) {
		switch r.name.Kind {
		case names.Prefix, names.Alias:
			return i18n.Errorf("no application that is open exports it; open the one that does")
		}
		return i18n.Errorf("it is declared nowhere; correct it where it stands, at %s", r.formatPlace(r.uses[0].Place))
	}

	if r.name.Kind == names.Variable && isNetwork(r.name.Text) {
		return i18n.Errorf("the platform gives its value to a variable of this very name; with another one it would have none")
	}

	if r.isReadByLoadBalancer() {
		return i18n.Errorf("the load balancer for the replicas reads the variable by this name")
	}

	if l, found := r.stagesUsingIt(); found {
		return i18n.Errorf("%s sets the variable of this name; remove that line first", l.Cite())
	}

	if at, found := r.placeInCheck(); found {
		return i18n.Errorf("%s reads the value by this name; a section [VALUE HANDLER NAME] can give it another",
			r.formatPlace(at))
	}

	return nil
}

// placeInCheck returns where the condition of a check names the quantity. The measured program chooses that name.
func (r *renamer) placeInCheck() (source.Place, bool) {
	for _, u := range r.uses {
		if r.name.Kind != names.Quantity || u.Role != names.Declaration {
			continue
		}

		text, _ := r.Text(u.Place.File)
		if !slices.ContainsFunc(probe.Rows(text), func(row probe.Row) bool { return row.Name.Span == u.Place.Span }) {
			return u.Place, true
		}
	}

	return source.Place{}, false
}

// checkNotInPackage returns an error if the name occurs in a package. The error names the declaration, if that is in
// the package.
func (r *renamer) checkNotInPackage() (err error) {
	for _, u := range r.uses {
		p := r.Result.PackageOf(u.Place.File)
		switch {
		case p == nil || u.Dir != "":
		case u.Role == names.Declaration:
			return i18n.Errorf("the package %s declares it, and packages cannot be edited", p.Name)
		case err == nil:
			err = i18n.Errorf("%s uses it, and packages cannot be edited", r.formatPlace(u.Place))
		}
	}

	return err
}

// checkFilesReadable returns an error if a file cannot be read completely, because occurrences in it would be missed.
func (r *renamer) checkFilesReadable() error {
	word := r.oldName()
	for _, name := range r.loadedFiles() {
		f := r.Result.Files[name]
		if f.Tree == nil || !strings.Contains(f.Text, word) {
			continue
		}

		for base, chunk := range f.Tree.Chunks() {
			if errs := chunk.Errors(); len(errs) > 0 && strings.Contains(chunk.Text(), word) && hasSevereError(errs) {
				at := source.Place{File: name, Span: errs[0].Span.Shift(base)}
				return i18n.Errorf("%s cannot be read, and it may mention the name; correct it first",
					r.formatPlace(at))
			}
		}
	}

	return nil
}

// formatPlace describes a place for users.
func (r *renamer) formatPlace(at source.Place) string {
	text, ok := r.Text(at.File)
	if !ok || at.Span.Len() == 0 {
		return at.File
	}
	return fmt.Sprintf("%s:%d", at.File, strings.Count(text[:min(at.Span.Start, len(text))], "\n")+1)
}
