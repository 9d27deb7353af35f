package check

import (
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// droppedForPackages reports whether a finding is left out for an application with packages. In a package, these are
// hints, which its user cannot follow, and what only means that the application does not use all of it. Elsewhere they
// are the hints about other tools, because those cannot read packages at all.
func (s *subject) droppedForPackages(p diag.Problem) bool {
	if s.result.PackageOf(p.Place.File) == nil {
		return p.Level() == diag.Hint && (p.Code == diag.XCmdExtension || p.Code == diag.XRuleExtension ||
			p.Code == diag.XRandomInherited)
	}

	switch p.Code {
	case diag.XUnusedExport, diag.XUnusedFacet, diag.XNeverInstantiated, diag.XValuelessExport, diag.XSimilarNames:
		return true
	case diag.RMUnresolvableVariable, diag.RMUnresolvableFacetVariable:
		return !s.waitsInVain(p.On)
	}

	return p.Level() == diag.Hint || droppedForRecipes(p)
}

// waitsInVain reports whether a component needs what no type declares. A facet that no component has is different:
// the application may add a provider, and until then its instances have the finding.
func (s *subject) waitsInVain(component string) bool {
	c := s.graph.Component(component)
	if c == nil {
		return true
	}

	for _, i := range c.Imports {
		if !i.External && !s.graph.Exported(i) && s.graph.Facet(i.Prefix) == nil {
			return true
		}
	}

	return false
}

// adviseAdding returns the command that adds a provider of an import, as a related place. It returns nil unless the
// prefix is a facet that a built-in package provides, and the application has no type of its own with such a name.
func (s *subject) adviseAdding(c *model.Component, i model.Import) []diag.Related {
	if i.External || !slices.Contains(packages.ServiceFacets, i.Prefix) {
		return nil
	}

	f := s.graph.Facet(i.Prefix)
	alike := func(c *model.Component) bool { return strings.EqualFold(c.Name, i.Prefix) }
	if (f == nil && slices.ContainsFunc(s.graph.Components(), alike)) ||
		(f != nil && (s.result.PackageOf(f.File) == nil || !model.Answered(s.graph.FacetExports(f), i))) {
		return nil
	}

	return related(s.declaration(c, i), diag.Say("to get it, run roboconf add %s; in the workbench, ^K C", i.Prefix))
}

// lockedPackages compares the packages with the lock file.
func lockedPackages(s *subject) (found []diag.Problem) {
	file := path.Join(s.result.Base, packages.LockFile)
	if s.fsys == nil || (len(s.result.Packages) == 0 && !s.result.Has(file)) {
		return nil
	}

	text, _, _ := textfile.Read(s.fsys, file) // without a text, no package is locked
	lock, err := packages.ParseLock(text)
	if invalid, ok := errors.AsType[*packages.LockError](err); ok {
		lines := source.NewLines(text)
		at := lines.Span(min(invalid.Line, lines.Count()))
		return []diag.Problem{
			{Code: diag.XPackageLock, Place: source.Place{File: file, Span: at}, Range: lines.Range(at)},
		}
	}

	sums := s.packageSums()
	for _, l := range lock {
		at := source.Place{File: file}
		if p := s.result.Package(l.Name); p != nil && sums[p.Dir] == l.Sum {
			continue
		} else if p != nil {
			at = s.result.FirstLine(path.Join(p.Dir, packages.ManifestFile))
		}

		found = append(found, diag.Problem{Code: diag.XPackageEdited, Place: at, Details: []diag.Detail{
			detail(diag.KindName, l.Name),
		}})
	}

	return found
}

// packageSums returns the checksums of the packages by folder. It reads only those that have changed.
func (s *subject) packageSums() map[string]string {
	sums := map[string]string{}
	if m := s.options.Memo; m != nil {
		if m.result != nil {
			if changed, known := s.changedRecipes(m); known && m.sums != nil {
				sums = m.sums
				for _, file := range changed {
					if p := s.result.PackageOf(file); p != nil {
						delete(sums, p.Dir)
					}
				}
			}
		}

		m.sums = sums
	}

	for _, p := range s.result.Packages {
		if _, known := sums[p.Dir]; !known {
			sums[p.Dir], _ = packages.Sum(s.fsys, p.Dir) // after an error it differs from the locked one
		}
	}

	return sums
}
