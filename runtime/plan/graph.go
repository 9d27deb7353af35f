package plan

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
)

// describeGraphChanges describes the differences between two graphs, or returns "" if they are equivalent. Positions,
// comments and order do not matter.
func describeGraphChanges(old, wanted *model.Graph) i18n.Text {
	if old == wanted {
		return ""
	}

	var words []i18n.Text
	for _, c := range wanted.Components() {
		if previous := old.Component(c.Name); previous == nil {
			words = append(words, i18n.Textf("%s is new", c.Name))
		} else if what := componentChanges(previous, c); what != "" {
			words = append(words, i18n.Textf("%s: %s", c.Name, what))
		} else if what := variableChanges(old, wanted, c.Name); what != "" {
			words = append(words, i18n.Textf("%s: %s", c.Name, what))
		} else if old.Policy(c.Name) != wanted.Policy(c.Name) {
			words = append(words, i18n.Textf("%s: %s", c.Name, "recipe.properties"))
		}
	}

	for _, c := range old.Components() {
		if wanted.Component(c.Name) == nil {
			words = append(words, i18n.Textf("%s was removed", c.Name))
		}
	}

	for _, f := range wanted.Facets() {
		if previous := old.Facet(f.Name); previous == nil {
			words = append(words, i18n.Textf("the facet %s is new", f.Name))
		} else if what := facetChanges(previous, f); what != "" {
			words = append(words, i18n.Textf("the facet %s: %s", f.Name, what))
		}
	}

	for _, f := range old.Facets() {
		if wanted.Facet(f.Name) == nil {
			words = append(words, i18n.Textf("the facet %s was removed", f.Name))
		}
	}

	slices.SortFunc(words, func(a, b i18n.Text) int { return strings.Compare(a.String(), b.String()) })
	return i18n.Join("; ", words...)
}

// variableChanges names the variables of a component that differ between two graphs, without their values. It returns
// "" if none differs.
func variableChanges(old, wanted *model.Graph, component string) i18n.Text {
	names := old.Policy(component).Variables.Changed(wanted.Policy(component).Variables)
	if len(names) == 0 {
		return ""
	}

	const limit = 4
	if len(names) > limit {
		names = append(names[:limit], "…")
	}

	return i18n.Textf("its variables changed (%s)", strings.Join(names, ", "))
}

// componentChanges lists the properties that differ between two versions of a component.
func componentChanges(a, b *model.Component) string {
	var words []string
	note := func(same bool, word string) {
		if !same {
			words = append(words, word)
		}
	}

	note(a.Installer.Name == b.Installer.Name, "installer")
	note(a.Extends.Name == b.Extends.Name, "extends")
	note(sameRefs(a.Facets, b.Facets), "facets")
	note(sameRefs(a.Children, b.Children), "children")
	note(sameVariables(a.Exports, b.Exports), "exports")
	note(slices.EqualFunc(a.Imports, b.Imports, sameImport), "imports")

	return strings.Join(words, ", ")
}

// facetChanges lists the properties that differ between two versions of a facet.
func facetChanges(a, b *model.Facet) string {
	var words []string
	note := func(same bool, word string) {
		if !same {
			words = append(words, word)
		}
	}

	note(a.Installer.Name == b.Installer.Name, "installer")
	note(sameRefs(a.Extends, b.Extends), "extends")
	note(sameRefs(a.Children, b.Children), "children")
	note(sameVariables(a.Exports, b.Exports), "exports")

	return strings.Join(words, ", ")
}

func sameRefs(a, b []model.Ref) bool {
	return slices.EqualFunc(a, b, func(x, y model.Ref) bool { return x.Name == y.Name })
}

func sameVariables(a, b []model.Variable) bool {
	return slices.EqualFunc(a, b, func(x, y model.Variable) bool {
		return x.Name == y.Name && x.Value == y.Value && x.Random == y.Random && x.Kind == y.Kind
	})
}

func sameImport(a, b model.Import) bool {
	return a.Prefix == b.Prefix && a.Name == b.Name && a.Optional == b.Optional && a.External == b.External
}
