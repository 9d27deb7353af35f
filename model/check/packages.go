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

// isDroppedForPackages reports whether a finding is omitted for an application that uses packages. Inside a package, it
// omits hints, which the user cannot act on, and findings that only mean that the application does not use the whole
// package. Elsewhere it omits the hints about other tools, because those tools cannot read packages at all.
func (s *checker) isDroppedForPackages(p diag.Problem) bool {
	if s.result.PackageOf(p.Place.File) == nil {
		return p.Level() == diag.Hint && (p.Code == diag.XCmdExtension || p.Code == diag.XRuleExtension ||
			p.Code == diag.XRandomInherited)
	}

	switch p.Code {
	case diag.XUnusedExport, diag.XUnusedFacet, diag.XNeverInstantiated, diag.XValuelessExport, diag.XSimilarNames:
		return true
	case diag.RMUnresolvableVariable, diag.RMUnresolvableFacetVariable:
		return !s.importsUndeclaredVariable(p.On)
	}

	return p.Level() == diag.Hint || isDroppedForRecipes(p)
}

// importsUndeclaredVariable reports whether a component imports a variable that no type declares. An import from a
// facet that no component has does not count: the application may add a provider, and until then the finding is
// reported on the instances.
func (s *checker) importsUndeclaredVariable(component string) bool {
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

// suggestProviderPackage returns the command that adds a provider of an import, as a related place. It returns nil
// unless the prefix is a facet that a built-in package provides, and the application has no type of its own with such a
// name.
func (s *checker) suggestProviderPackage(c *model.Component, i model.Import) []diag.Related {
	if i.External || !slices.Contains(packages.ServiceFacets, i.Prefix) {
		return nil
	}

	f := s.graph.Facet(i.Prefix)
	alike := func(c *model.Component) bool { return strings.EqualFold(c.Name, i.Prefix) }
	if (f == nil && slices.ContainsFunc(s.graph.Components(), alike)) ||
		(f != nil && (s.result.PackageOf(f.File) == nil || !model.Answered(s.graph.FacetExports(f), i))) {
		return nil
	}

	return relatedPlace(s.importPlace(c, i),
		diag.Say("to get it, run roboconf add %s; in the workbench, ^K C", i.Prefix))
}

// checkPackageLock compares the packages with the lock file.
func checkPackageLock(s *checker) (found []diag.Problem) {
	file := path.Join(s.result.Base, packages.LockFile)
	if s.fsys == nil || (len(s.result.Packages) == 0 && !s.result.Has(file)) {
		return nil
	}

	text, _, _ := textfile.Read(s.fsys, file) // If the file cannot be read, no package is locked.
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

// packageSums returns the checksums of the packages by folder. It reads only the packages that have changed.
func (s *checker) packageSums() map[string]string {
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
			sums[p.Dir], _ = packages.Sum(s.fsys, p.Dir) // After an error, the sum differs from the locked sum.
		}
	}

	return sums
}
