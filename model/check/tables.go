package check

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/near"
)

// lazyTables holds intermediate results that only some applications need. Each table is built on first use.
type tables struct {
	set    map[string][]*model.Component
	listed map[string]bool
	// texts maps the name of a recipe file to its text.
	texts  map[string]string
	types  *near.Known
	family []*model.Component
	// references are the variables that values refer to. See referencedVariables.
	references map[reference]bool
	// misspelt are the types that the user probably meant by unknown names. See isProbablyIntended.
	misspelt map[string]bool
	// undeclared are the undeclared names that the graph refers to. See undeclaredNames.
	unknown map[string]bool
	// lastFolder is the recipe folder that was opened last, and lastFolderTexts are the texts of its files.
	opened string
	inside []recipeText
	// recipes holds the recipe folders, and folders holds their sorted names.
	recipes *recipes
	folders []string
}

// setters maps the local name of a variable to the components whose instances set it.
func (t *tables) setters(s *subject) map[string][]*model.Component {
	if t.set == nil {
		t.set = make(map[string][]*model.Component)
		for k := range s.instances {
			l := &s.instances[k]
			for _, o := range l.Overrides {
				name := o.Name
				prefix, local := model.SplitName(name)
				if prefix != "" && (s.graph.Component(prefix) != nil || s.graph.Facet(prefix) != nil) {
					name = local
				}
				if l.component != nil && !slices.Contains(t.set[name], l.component) {
					t.set[name] = append(t.set[name], l.component)
				}
				t.set[name] = append(t.set[name], l.meant...)
			}
		}
	}

	return t.set
}

// named returns the types that are in a list of children, or before the dot of an import.
func (t *tables) named(s *subject) map[string]bool {
	if t.listed == nil {
		t.listed = make(map[string]bool)
		for _, c := range s.graph.Components() {
			for _, r := range c.Children {
				t.listed[r.Name] = true
			}

			for _, i := range c.Imports {
				t.listed[i.Prefix] = true
			}
		}

		for _, f := range s.graph.Facets() {
			for _, r := range f.Children {
				t.listed[r.Name] = true
			}
		}
	}

	return t.listed
}
