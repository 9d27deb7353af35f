package weak

import (
	"io/fs"
	"slices"

	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/simulator/visitor"
)

func (s *Subject) findUnconnected(r *load.Result) {
	s.unconnected = visitor.Unconnected(s.App.Graph, s.Services, nil, func(component string) bool {
		return r.Images[component] != nil && r.Images[component].Values[image.KeyCommand] != ""
	})
}

// Judge returns what a visitor has noticed of a loss so far. That it has noticed nothing says little if the callers of
// the lost service are not known.
func (s *Subject) Judge(l Loss, v *visitor.Visitor) Outcome {
	o := Seen(v)
	unconnected := func(name string) bool { return slices.Contains(s.unconnected, name) }
	if o.Visitors == Unnoticed && slices.ContainsFunc(l.Services, unconnected) {
		o.Visitors = Unknown
	}

	return o
}

// Instruct tells a visitor of the balancers and of the guessed calls, and keeps it from the ports of databases.
func (s *Subject) Instruct(v *visitor.Visitor) *visitor.Visitor {
	v.Retry(s.balancers)

	v.Avoid(func(at string) bool {
		service := s.Services.At(at)
		return service != nil && !service.Entry
	})

	v.Follow(s.Services, s.unconnected)
	return v
}

// Guide returns the Instruct of some files.
func Guide(files fs.FS, r *load.Result) func(*visitor.Visitor) {
	return func(v *visitor.Visitor) {
		s := &Subject{App: r.App, Services: services.Of(r.App), balancers: Balancers(files, r)}
		s.findUnconnected(r)
		s.Instruct(v)
	}
}

// isNamed reports whether a guessed call leads to a service.
func (s *Subject) isNamed(service string) bool {
	return slices.ContainsFunc(s.Services.Guessed, func(d services.Dependency) bool { return d.To == service })
}
