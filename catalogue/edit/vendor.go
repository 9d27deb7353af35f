package edit

import (
	"context"
	"io/fs"
	"path"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/packages"
)

// Lock returns the lines of the lock file.
func (d *Draft) Lock() packages.Lock { return d.lock }

// setLock replaces the lock file, or deletes it if lock is empty. It creates or deletes the files that tell git how to
// store the packages with it.
func (d *Draft) setLock(lock packages.Lock) {
	attributes := path.Join(packages.Dir, ".gitattributes")
	ignore := path.Join(packages.Dir, ".gitignore")
	d.lock = lock
	d.loaded = nil

	if len(lock) == 0 {
		d.files.remove(packages.LockFile)
		d.files.remove(attributes)
		d.files.remove(ignore)
		return
	}

	// See gitattributes(5).
	d.createIfMissing(attributes,
		"# Git must not change line ends here, because packages.lock has checksums.\n* -text linguist-generated\n")
	d.createIfMissing(ignore, "# The packages need all their folders, also if the project ignores a name such as lib/.\n!*/\n")
	d.setText(packages.LockFile, lock.String())
}

// Package returns a package of the application, as its files are now.
func (d *Draft) Package(name string) (*catalogue.Package, error) {
	have := d.Model().Package(name)
	if have == nil {
		return nil, i18n.Errorf("the application has no package %s; roboconf packages lists them", name)
	}

	fsys, _ := fs.Sub(d.files, have.Dir) // the name is valid
	p, err := catalogue.Read(fsys)
	if err != nil {
		return nil, i18n.Errorf("%s: %w", have.Dir, err)
	}

	l, _ := d.lock.Find(name)
	p.Name = name
	p.Source = l.Source
	p.Commit = l.Commit

	return p, nil
}

// Edited reports whether the files of a package no longer match the checksum in the lock file.
func (d *Draft) Edited(l packages.Locked) bool {
	sum, err := packages.Sum(d.files, path.Join(packages.Dir, l.Name))
	return err != nil || sum != l.Sum
}

// ensurePackage returns the package that ref names, and first installs it if the application does not have it.
func (d *Draft) ensurePackage(ctx context.Context, ref catalogue.Ref) (*catalogue.Package, error) {
	if ref.Kind == catalogue.FromProgram && ref.Tag == "" && d.Model().Package(ref.Location) != nil {
		return d.Package(ref.Location)
	}

	p, err := catalogue.Fetch(ctx, ref, d.dir)
	if err != nil {
		return nil, err
	}

	if l, locked := d.lock.Find(p.Name); locked && l.Version != p.Version {
		return nil, i18n.Errorf("the application has %s %s from %s, and can have only one version of it; "+
			"for %s, run: roboconf packages upgrade %s", p.Name, l.Version, l.Source, p.Version, ref)
	}

	if err := d.install(ctx, p); err != nil {
		return nil, err
	}

	return p, d.checkRequirements()
}

// install copies a package and its requirements into the application, replacing other versions.
func (d *Draft) install(ctx context.Context, p *catalogue.Package) error {
	l, locked := d.lock.Find(p.Name)
	dir := path.Join(packages.Dir, p.Name)
	there := d.files.exists(path.Join(dir, packages.ManifestFile))
	switch {
	case locked && l.Version == p.Version && !p.HasContentOf(l):
		return i18n.Errorf("%s %s from %s has other content than the one in %s, from %s: a version must never change; "+
			"its author has to give it a new number", p.Name, p.Version, p.Source, packages.LockFile, l.Source)
	case locked && l.Version == p.Version && there:
		return nil
	case !locked && d.files.exists(dir):
		return i18n.Errorf("the folder %s exists, and is not in %s; move it away first", dir, packages.LockFile)
	case there && d.Edited(l):
		return i18n.Errorf("%s was edited, and those changes would be lost; move them to graph/, then run: "+
			"roboconf packages restore %s", dir, p.Name)
	}

	if p.Source != packages.Builtin {
		d.caution("%s %s comes from %s; its recipes will run as root on your machines", p.Name, p.Version, p.Source)
	}

	d.copyPackage(p)

	for _, need := range p.Requires {
		if err := d.installRequirement(ctx, p, need); err != nil {
			return err
		}
	}

	return nil
}

// copyPackage replaces the folder of a package with the files of p, and updates the lock file.
func (d *Draft) copyPackage(p *catalogue.Package) {
	dir := path.Join(packages.Dir, p.Name)
	d.files.removeAll(dir)
	for name, f := range p.InstalledFiles() { // any order: each has its own name
		d.files.write(path.Join(dir, name), f.Data, f.Mode)
	}

	d.setLock(d.lock.With(p.Locked()))
}

// installRequirement performs one step of minimal version selection. An installed version is kept if it is high enough,
// and is otherwise replaced by the required version.
func (d *Draft) installRequirement(ctx context.Context, by *catalogue.Package, need packages.Requirement) error {
	if have := d.Model().Package(need.Name); have != nil &&
		(have.Version.Major != need.Minimum.Major || have.Version.Satisfies(need.Minimum)) {
		return nil // checkRequirements reports another major version
	}

	ref, err := d.sourceOf(need)
	var p *catalogue.Package
	if err == nil {
		p, err = catalogue.Fetch(ctx, ref, d.dir)
	}
	if err == nil && (p.Name != need.Name || !p.Version.Satisfies(need.Minimum)) {
		err = i18n.Errorf("%s has %s %s", p.Source, p.Name, p.Version)
	}

	if err != nil {
		return i18n.Errorf("%s %s requires %s %s: %w", by.Name, by.Version, need.Name, need.Minimum, err)
	}

	if l, locked := d.lock.Find(p.Name); locked && l.Version != p.Version {
		d.caution("%s goes from %s to %s, because %s requires that", p.Name, l.Version, p.Version, by.Name)
	}

	return d.install(ctx, p)
}

// sourceOf returns the reference from which a required package is fetched. A locked package keeps its source, so that
// no other package can replace it.
func (d *Draft) sourceOf(need packages.Requirement) (catalogue.Ref, error) {
	if l, locked := d.lock.Find(need.Name); locked {
		ref, err := catalogue.RefOf(l)
		return ref.At(need.Minimum), err
	}

	if need.Source == "" {
		return catalogue.Ref{Kind: catalogue.FromProgram, Location: need.Name}, nil
	}

	ref, err := catalogue.ParseRef(need.Source + "@v" + need.Minimum.String())
	if err == nil && !ref.Remote() {
		err = i18n.Errorf("%s is not the address of a git repository, but a path that leaves the package", need.Source)
	}

	return ref, err
}

// checkRequirements returns an error if a package requires a version that the application does not have. The error
// names the sources of both packages.
func (d *Draft) checkRequirements() error {
	for _, p := range d.Model().Packages {
		for _, need := range p.Requires {
			if have := d.Model().Package(need.Name); have != nil && !have.Version.Satisfies(need.Minimum) {
				return i18n.Errorf("%s requires %s %s, but the application would have %s%s; it can have only one version",
					d.describePackage(p.Name), need.Name, need.Minimum,
					d.describePackage(need.Name), d.requiredByClause(need.Name, p.Name))
			}
		}
	}

	return nil
}

// describePackage returns the name of a package with its version and its source.
func (d *Draft) describePackage(name string) string {
	text := name + " " + d.Model().Package(name).Version.String()
	if l, locked := d.lock.Find(name); locked {
		text += " (" + l.Source + ")"
	}
	return text
}

// requiredByClause returns a clause for an error message that names a package which requires the package name. The
// package except is ignored. The result is empty if no other package requires it.
func (d *Draft) requiredByClause(name, except string) i18n.Text {
	for _, p := range d.Model().Packages {
		for _, need := range p.Requires {
			if need.Name == name && p.Name != except {
				return i18n.Textf(", which %s requires", d.describePackage(p.Name))
			}
		}
	}

	return ""
}
