package weak

import (
	"io/fs"
	"slices"

	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/simulator/visitor"
)

// findUnconnected sets s.unconnected to the services that may accept requests, but to which no known call leads.
func (s *Subject) findUnconnected(r *load.Result) {
	s.unconnected = visitor.Unconnected(s.App.Graph, s.Services, nil, func(component string) bool {
		return r.Images[component] != nil && r.Images[component].Values[image.KeyCommand] != ""
	})
}

// Judge returns what a visitor has noticed of a loss so far. If it has noticed nothing, but the callers of the lost
// service are not known, the impact is Unknown.
func (s *Subject) Judge(l Loss, v *visitor.Visitor) Outcome {
	o := Seen(v)
	unconnected := func(name string) bool { return slices.Contains(s.unconnected, name) }
	if o.Visitors == Unnoticed && slices.ContainsFunc(l.Services, unconnected) {
		o.Visitors = Unknown
	}

	return o
}

// Instruct configures a visitor with the load balancers that retry and with the guessed calls, and keeps it away from
// the ports of databases. It returns v.
func (s *Subject) Instruct(v *visitor.Visitor) *visitor.Visitor {
	v.Retry(s.balancers)

	v.Avoid(func(at string) bool {
		service := s.Services.At(at)
		return service != nil && !service.Entry
	})

	v.Follow(s.Services, s.unconnected)
	return v
}

// Guide returns a function that configures a visitor for the given files, as Instruct does.
func Guide(files fs.FS, r *load.Result) func(*visitor.Visitor) {
	return func(v *visitor.Visitor) {
		s := &Subject{App: r.App, Services: services.Of(r.App), balancers: Balancers(files, r)}
		s.findUnconnected(r)
		s.Instruct(v)
	}
}

// isGuessedCallee reports whether a guessed call leads to a service.
func (s *Subject) isGuessedCallee(service string) bool {
	return slices.ContainsFunc(s.Services.Guessed, func(d services.Dependency) bool { return d.To == service })
}
