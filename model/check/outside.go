package check

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
)

// checkUnboundPrefixes reports external imports that no known application satisfies (MOD-133, MOD-134). It reports
// nothing if no other application is known.
func checkUnboundPrefixes(s *checker, c *model.Component) (found []diag.Problem) {
	if len(s.options.Beside) == 0 || !slices.ContainsFunc(c.Imports, func(i model.Import) bool { return i.External }) {
		return nil
	}

	known := s.externalPrefixes()
	s.mustRecheck = true
	for _, i := range c.Imports {
		if !i.External || slices.Contains(known, i.Prefix) {
			continue
		}

		at := c.Place(i.Span)
		p := problemOnWord(diag.XUnboundExternalPrefix, c.Name, at, detail(diag.KindName, i.Prefix))
		at.Span.End = at.Span.Start + len(i.Prefix)
		load.Suggest(&p, i.Prefix, near.Among(known, nil), at)
		found = append(found, p)
	}

	return found
}

// externalPrefixes returns the prefixes that the known applications export externally, this one included, sorted.
func (s *checker) externalPrefixes() (known []string) {
	for _, app := range append([]*model.Application{s.app}, s.options.Beside...) {
		if prefix := app.Descriptor.ExportsPrefix; prefix != "" {
			known = append(known, prefix)
		}
	}
	slices.Sort(known)
	return slices.Compact(known)
}

// checkPrefixIsNotType reports an external prefix that is also the name of a type, because both are easily confused
// (MOD-131).
func checkPrefixIsNotType(s *checker) []diag.Problem {
	prefix := s.app.Descriptor.ExportsPrefix
	if prefix == "" || !s.hasDescriptor() {
		return nil
	}

	var o *model.Origin
	if c := s.graph.Component(prefix); c != nil {
		o = &c.Origin
	} else if f := s.graph.Facet(prefix); f != nil {
		o = &f.Origin
	} else {
		return nil
	}

	p := diag.Problem{Code: diag.XPrefixIsLocal, Place: s.descriptorKeyPlace(load.KeyExportsPrefix)}
	p.Details = []diag.Detail{detail(diag.KindName, prefix)}
	p.Related = relatedPlace(headerPlace(*o), diag.Say("a type of that name"))

	return []diag.Problem{p}
}
