package model

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/source"
)

// ForProperty is the property of an instance that names the types that may import from it (MOD-117). It is kept among
// the overrides, because it sets a variable if the component exports one of that name.
const ForProperty = "for"

// ForOverride returns the property "for" of an instance. It returns nil if the instance has no such property, or if the
// property sets a variable.
func ForOverride(g *Graph, i *Instance) *Override {
	for k := len(i.Overrides) - 1; k >= 0; k-- {
		if o := &i.Overrides[k]; o.Name == ForProperty {
			if len(Overridden(g.Exports(g.Component(i.Component)), ForProperty).Local) > 0 {
				return nil
			}
			return o
		}
	}

	return nil
}

// ForTypes returns the names in the value of a property "for", with their spans in that value.
func ForTypes(value string) (types []Ref) {
	at := 0
	for piece := range strings.SplitSeq(value, ",") {
		if name := strings.TrimSpace(piece); name != "" {
			start := at + strings.Index(piece, name)
			types = append(types, Ref{Name: name, Span: source.Span{Start: start, End: start + len(name)}})
		}
		at += len(piece) + 1
	}

	return types
}

// Consumers returns the sorted types that may import from an instance, or nil if all types may.
func Consumers(g *Graph, i *Instance) (types []string) {
	if o := ForOverride(g, i); o != nil {
		for _, t := range ForTypes(o.Value) {
			types = append(types, t.Name)
		}
	}
	slices.Sort(types)
	return slices.Compact(types)
}

// MayImport reports whether the property "for" of an instance lets the instances of a component import from it. It does
// not tell whether the component has such an import.
func MayImport(g *Graph, component string, from *Instance) bool {
	return g.Admits(Consumers(g, from), component)
}

// Admits reports whether a list of consumer types includes a component, because the component is one of them, extends
// one, or has one as a facet. An empty list admits all components.
func (g *Graph) Admits(consumers []string, component string) bool {
	if len(consumers) == 0 {
		return true
	}

	c := g.Component(component)
	return c != nil && slices.ContainsFunc(consumers, func(name string) bool {
		super := g.Component(name)
		f := g.Facet(name)
		return (super != nil && g.Extends(c, super)) || (f != nil && g.HasFacet(c, f))
	})
}

// StandInMark appears among the consumers of an instance that stands in for a service that exists elsewhere (MOD-119).
// It is not a valid name, so files cannot contain it.
const StandInMark = "(own machine)"

// IsStandIn reports whether an instance stands for a service that exists elsewhere. Its variable ip keeps its value.
func IsStandIn(i *Instance) bool {
	return slices.ContainsFunc(i.Overrides, func(o Override) bool {
		return o.Name == ForProperty && strings.HasSuffix(o.Value, StandInMark)
	})
}

// Reaches reports whether the location of an exporter allows it to serve an importer. exporter and importer are
// instance paths, and consumers is the exporter's list of consumers. A stand-in serves only its own root instance,
// because each root has its own stand-in.
func Reaches(consumers []string, exporter, importer string) bool {
	return !slices.Contains(consumers, StandInMark) || strings.HasPrefix(importer, Parent(exporter)+"/")
}
