package check

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/near"
)

// lazyTables holds intermediate results that only some applications need. Each table is built on first use.
type lazyTables struct {
	settersByVariable map[string][]*model.Component
	referencedTypeSet map[string]bool
	// texts maps the name of a recipe file to its text.
	texts  map[string]string
	types  *near.Known
	family []*model.Component
	// references are the variables that values refer to. See referencedVariables.
	references map[reference]bool
	// misspelt are the types that the user probably meant by unknown names. See isProbablyIntended.
	misspelt map[string]bool
	// undeclared are the undeclared names that the graph refers to. See undeclaredNames.
	undeclared map[string]bool
	// lastFolder is the recipe folder that was opened last, and lastFolderTexts are the texts of its files.
	lastFolder      string
	lastFolderTexts []recipeText
	// recipes holds the recipe folders, and folders holds their sorted names.
	recipes *recipeChecker
	folders []string
}

// setters maps the local name of a variable to the components whose instances set it.
func (t *lazyTables) setters(s *checker) map[string][]*model.Component {
	if t.settersByVariable == nil {
		t.settersByVariable = make(map[string][]*model.Component)
		for k := range s.instances {
			l := &s.instances[k]
			for _, o := range l.Overrides {
				name := o.Name
				prefix, local := model.SplitName(name)
				if prefix != "" && (s.graph.Component(prefix) != nil || s.graph.Facet(prefix) != nil) {
					name = local
				}
				if l.component != nil && !slices.Contains(t.settersByVariable[name], l.component) {
					t.settersByVariable[name] = append(t.settersByVariable[name], l.component)
				}
				t.settersByVariable[name] = append(t.settersByVariable[name], l.intendedComponents...)
			}
		}
	}

	return t.settersByVariable
}

// referencedTypes returns the types that are in a list of children, or before the dot of an import.
func (t *lazyTables) referencedTypes(s *checker) map[string]bool {
	if t.referencedTypeSet == nil {
		t.referencedTypeSet = make(map[string]bool)
		for _, c := range s.graph.Components() {
			for _, r := range c.Children {
				t.referencedTypeSet[r.Name] = true
			}

			for _, i := range c.Imports {
				t.referencedTypeSet[i.Prefix] = true
			}
		}

		for _, f := range s.graph.Facets() {
			for _, r := range f.Children {
				t.referencedTypeSet[r.Name] = true
			}
		}
	}

	return t.referencedTypeSet
}
