package catalogue

import (
	"slices"
	"testing"

	"github.com/roboconf/workbench/model/packages"
)

// The checks advise roboconf add for these facets.
func TestServiceFacetsAreThoseOfTheProgram(t *testing.T) {
	var provided []string
	for _, p := range Builtin() {
		provided = append(provided, p.Provides()...)
	}

	for _, facet := range packages.ServiceFacets {
		if !slices.Contains(provided, facet) {
			t.Errorf("no built-in package provides %s", facet)
		}
	}

	for _, facet := range provided {
		if !slices.Contains(packages.ServiceFacets, facet) && Find("base").loadGraph().App.Graph.Facet(facet) != nil &&
			facet != "http-backend" && facet != "metrics" {
			t.Errorf("packages.ServiceFacets lacks %s", facet)
		}
	}
}
