package edit

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/packages"
)

// Upgrade replaces packages with other versions. A bare package name means the newest compatible version at the
// package's source. If refs is empty, all packages are upgraded.
func (d *Draft) Upgrade(ctx context.Context, refs []catalogue.Ref) error {
	if len(refs) == 0 {
		for _, l := range d.lock {
			refs = append(refs, catalogue.Ref{Kind: catalogue.FromProgram, Location: l.Name})
		}
	}

	before := d.lock

	for _, ref := range refs {
		if err := d.upgradePackage(ctx, ref); err != nil {
			return err
		}
	}

	if err := d.checkRequirements(); err != nil {
		return err
	}

	for _, l := range d.lock {
		if old, was := before.Find(l.Name); was && old.Version != l.Version {
			d.note("%s %s -> %s", l.Name, old.Version, l.Version)
		}
	}

	d.noteVariables()
	d.noteOverridden()
	d.noteRestarts()

	return nil
}

// findLocked returns the lock file entry of the named package. If there is none, the error suggests other names.
func (d *Draft) findLocked(name string) (packages.Locked, error) {
	l, ok := d.lock.Find(name)
	if ok {
		return l, nil
	}

	var names []string
	for _, l := range d.lock {
		names = append(names, l.Name)
	}

	return l, i18n.Errorf("%s has no package %s%s", packages.LockFile, name, suggestNames(name, names))
}

// upgradePackage installs the version of one package that ref names. Unless the user chose the version explicitly, it
// skips an older or incompatible version with a note.
func (d *Draft) upgradePackage(ctx context.Context, ref catalogue.Ref) error {
	chosen := ref.Kind != catalogue.FromProgram || ref.Tag != ""

	if ref.Kind == catalogue.FromProgram {
		var err error
		if ref, err = d.resolveUpgradeRef(ctx, ref); err != nil {
			return err
		}
	}

	p, err := catalogue.Fetch(ctx, ref, d.dir)
	if err != nil {
		return err
	}

	l, err := d.findLocked(p.Name)
	switch {
	case err != nil:
		return err
	case !chosen && p.Version.Compare(l.Version) < 0:
		d.note("%s stays at %s, because %s has only %s", l.Name, l.Version, l.Source, p.Version)
		return nil
	case !chosen && p.Version.Major != l.Version.Major:
		d.note("%s stays at %s, because %s is not compatible; to take it: roboconf packages upgrade %[1]s@%[3]s",
			l.Name, l.Version, p.Version)
		return nil
	case !p.Version.Satisfies(l.Version):
		d.caution("%s %s may not read the data of %s", l.Name, p.Version, l.Version)
	}

	return d.install(ctx, p)
}

// resolveUpgradeRef turns a package name, with or without a version, into a reference to the package's locked source.
// Without a version, it picks the newest compatible one.
func (d *Draft) resolveUpgradeRef(ctx context.Context, named catalogue.Ref) (catalogue.Ref, error) {
	l, err := d.findLocked(named.Location)
	if err != nil {
		return named, err
	}

	ref, err := catalogue.RefOf(l)
	switch {
	case err != nil, ref.Kind == catalogue.FromProgram:
		return named, err
	case named.Tag == "":
		ref, skipped, err := catalogue.Latest(ctx, ref, d.dir, l.Version)
		for _, cause := range skipped {
			d.note("%v, so it is skipped", cause)
		}
		return ref, err
	}

	v, err := packages.ParseVersion(named.Tag)
	return ref.At(v), err
}

// Restore discards the user's edits to a package by fetching the version in the lock file again.
func (d *Draft) Restore(ctx context.Context, name string) error {
	l, err := d.findLocked(name)
	if err != nil || !d.Edited(l) {
		return err
	}

	ref, err := catalogue.RefOf(l)
	if err != nil {
		return err
	}

	p, err := catalogue.Fetch(ctx, ref, d.dir)
	if err != nil {
		return err
	}

	dir := path.Join(packages.Dir, name)

	if p.Version != l.Version {
		return i18n.Errorf("%s has %s %s now, not %s; restore %s from version control, or delete it and run: "+
			"roboconf packages upgrade %[2]s", l.Source, name, p.Version, l.Version, dir)
	}

	if !p.HasContentOf(l) {
		return d.install(ctx, p) // install returns the error about the changed checksum
	}

	d.copyPackage(p)
	d.note("%s gets the files of version %s again", dir, l.Version)
	return nil
}

// noteVariables adds a note for each variable of a packaged type that is added, is removed, or gets a new default.
func (d *Draft) noteVariables() {
	before := packagedVariables(d.original)
	after := packagedVariables(d.Model())
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if now, there := after[name]; !there {
			d.note("the variable %s is gone", name)
		} else if now != before[name] {
			d.note("the default of %s changes from %q to %q", name, before[name].Text, now.Text)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(after)) {
		if _, was := before[name]; !was {
			d.note("new variable %s = %q", name, after[name].Text)
		}
	}
}

// packagedVariables returns the default values of all variables that the types of packages export, keyed by full name.
func packagedVariables(r *load.Result) map[string]model.Value {
	all := map[string]model.Value{}
	add := func(file, owner string, list []model.Variable) {
		for _, v := range list {
			if r.PackageOf(file) != nil {
				all[model.FullName(owner, v.Name)] = v.Value
			}
		}
	}

	for _, c := range r.App.Graph.Components() {
		add(c.File, c.Name, c.Exports)
	}

	for _, f := range r.App.Graph.Facets() {
		add(f.File, f.Name, f.Exports)
	}

	return all
}

// isChanged reports whether a file has different content in the draft than on disk.
func (d *Draft) isChanged(name string) bool {
	if d.files.written[name] == nil && !d.files.deleted[name] {
		return false
	}

	before, _ := readFileOrNil(d.files.base, name) // Finish reports a file that cannot be read
	after, _ := readFileOrNil(d.files, name)
	return !sameContent(before, after)
}

// noteOverridden adds a note for each file of the application that overrides a package file which has changed.
func (d *Draft) noteOverridden() {
	r := d.Model()
	for _, component := range slices.Sorted(maps.Keys(r.Overlays)) {
		for _, file := range r.Resources[component] {
			own := r.RecipePath(component, file)
			for _, folder := range r.Overlays[component].Folders {
				if theirs := path.Join(folder, file); file != load.RecipeFile &&
					r.PackageOf(own) == nil && d.isChanged(theirs) {
					d.note("your %s hides %s, which changes: compare them", own, theirs)
				}
			}
		}
	}
}

// noteRestarts adds a note that lists the instances whose recipe or variables change.
func (d *Draft) noteRestarts() {
	var paths []string
	known := map[string]bool{}
	for path, i := range model.Walk(d.Model().App.Instances) {
		if _, done := known[i.Component]; !done {
			known[i.Component] = d.isComponentChanged(i.Component)
		}

		if known[i.Component] {
			paths = append(paths, path)
		}
	}

	if len(paths) > 0 {
		d.note("the next up or deploy restarts or reloads %s, and what depends on that", strings.Join(paths, ", "))
	}
}

// isComponentChanged reports whether the draft changes the recipe files or the exported values of a component.
func (d *Draft) isComponentChanged(component string) bool {
	values := func(r *load.Result) (list []string) {
		for _, v := range r.App.Graph.Exports(r.App.Graph.Component(component)) {
			list = append(list, v.Name, v.Value.Text)
		}
		return list
	}

	for _, r := range []*load.Result{d.original, d.Model()} {
		o := r.Overlays[component]
		if o == nil {
			continue
		}

		if slices.ContainsFunc(o.Settings, d.isChanged) || d.isChanged(o.Installer) ||
			slices.ContainsFunc(r.Resources[component],
				func(file string) bool { return d.isChanged(r.RecipePath(component, file)) }) {
			return true
		}
	}

	return !slices.Equal(values(d.original), values(d.Model()))
}
