package check

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/services"
)

// checkSecondSources reports the instances that give a consumer a second server where it can use only one.
func checkSecondSources(s *checker) (found []diag.Problem) {
	if len(s.instances) == 0 || s.result.Holes || s.result.Unsettled || len(s.incompleteTypes) > 0 {
		return nil
	}

	exporters := services.ExportersOf(s.app)
	reported := map[*services.Source]bool{} // one mistake gives one finding, even if it has several consumers
	report := func(code diag.Code, consumer, variable string, sources []*services.Source) {
		if len(sources) > 1 && !reported[sources[1]] {
			reported[sources[1]] = true
			found = append(found, secondSourceProblem(code, consumer, variable, sources))
		}
	}

	if len(s.result.Packages) > 0 {
		for _, consumer := range exporters.Consumers() {
			for _, v := range s.packageVariables(consumer) {
				sources := exporters.Sources(consumer, v.Facets...)
				if len(sources) > 1 && !s.haveOneAddress(consumer, v.Facets, sources) {
					report(diag.XAmbiguousSource, consumer.Name, v.Name, sources)
				}
			}
		}
	}

	for _, split := range exporters.Splits() {
		report(diag.XSplitData, split.Consumer, "", split.Sources)
	}

	return found
}

// haveOneAddress reports whether a consumer reaches all sources through one load balancer, because it imports their
// load_balancing under one of the prefixes, and they are the same instance of different replicas of a service.
func (s *checker) haveOneAddress(consumer *model.Component, prefixes []string, sources []*services.Source) bool {
	importsBalancing := func(i model.Import) bool {
		return slices.Contains(prefixes, i.Prefix) && (i.Name == model.LoadBalancing || i.Name == "*") &&
			!slices.ContainsFunc(sources, func(source *services.Source) bool { return !s.isBalanced(source, i.Prefix) })
	}
	if !slices.ContainsFunc(s.graph.Imports(consumer), importsBalancing) {
		return false
	}

	all := services.Of(s.app)
	service := all.At(sources[0].Path())
	if service == nil {
		return false
	}

	found := 0
	for _, replica := range service.Copies {
		isOnReplica := func(source *services.Source) bool { return model.Within(source.Path(), replica.Path) }
		if slices.ContainsFunc(sources, isOnReplica) {
			found++
		}
	}

	return found == len(sources)
}

// isBalanced reports whether a source exports a valid load_balancing under a prefix.
func (s *checker) isBalanced(source *services.Source, prefix string) bool {
	exports := model.ResolvedExports(s.graph, source.Path(), source.Instance, "", model.FinderOf(s.app.Instances))

	return slices.ContainsFunc(exports, func(v model.Variable) bool {
		return v.Name == prefix+"."+model.LoadBalancing && model.Balancing(v.Value.Text).IsValid()
	})
}

// packageVariables returns the variables that a component gets from packages, each with the prefixes that it imports.
func (s *checker) packageVariables(c *model.Component) (variables []packages.ServiceVariable) {
	// Recipes of packages and images get variables such as DATABASE_URL. Other recipes read their imports themselves.
	getsEnvironment := s.graph.Policy(c.Name).Image ||
		slices.ContainsFunc(s.graph.Supers(c), func(super *model.Component) bool {
			return s.result.PackageOf(super.File) != nil
		})

	for _, v := range packages.ServiceVariables {
		imported := slices.DeleteFunc(slices.Clone(v.Facets), func(facet string) bool {
			return !s.importsPackageFacet(c, facet)
		})
		setsItself := slices.ContainsFunc(s.graph.Exports(c), func(own model.Variable) bool {
			return own.Name == c.Name+"."+v.Name
		})

		switch {
		case len(imported) == 0 || setsItself:
		case getsEnvironment:
			variables = append(variables, packages.ServiceVariable{Name: v.Name, Facets: imported})
		default:
			for _, facet := range imported {
				variables = append(variables, packages.ServiceVariable{Name: facet + ".url", Facets: []string{facet}})
			}
		}
	}

	return variables
}

func (s *checker) importsPackageFacet(c *model.Component, name string) bool {
	facet := s.graph.Facet(name)
	if facet == nil || s.result.PackageOf(facet.File) == nil {
		return false
	}

	return slices.ContainsFunc(s.graph.Imports(c), func(i model.Import) bool { return !i.External && i.Prefix == name })
}

// secondSourceProblem returns a finding that is placed on the second of several sources, or on the count that creates
// it.
func secondSourceProblem(code diag.Code, consumer, variable string, sources []*services.Source) diag.Problem {
	var paths []string
	for _, source := range sources[:min(len(sources), maxExporters)] {
		paths = append(paths, source.Path())
	}
	if len(sources) > maxExporters {
		paths = append(paths, "…")
	}

	first := sources[0]
	second := sources[1]
	p := problemOnInstance(code, second.Path(), second.Instance,
		detail(diag.KindComponent, consumer), detail(diag.KindConflicting, strings.Join(paths, ", ")))
	if variable != "" {
		p.Details = slices.Insert(p.Details, 1, detail(diag.KindVariable, variable))
	}

	if first.Origin != second.Origin {
		p.Related = relatedPlace(first.Place(first.Header), diag.Say("declared here"))
		return p
	}

	for a, b := first, second; a != b && a != nil && b != nil; a, b = a.Parent, b.Parent {
		if a.Parent == b.Parent && b.Count > 1 {
			p.Place = b.Place(b.CountSpan)
		}
	}

	return p
}
