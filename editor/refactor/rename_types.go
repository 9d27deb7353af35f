package refactor

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/names"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	recipes "github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/syntax"
)

// loadedFiles returns the names of the files that were read, sorted.
func (r *renamer) loadedFiles() []string { return slices.Sorted(maps.Keys(r.Result.Files)) }

func hasSevereError(errs []syntax.Error) bool {
	return slices.ContainsFunc(errs, func(e syntax.Error) bool { return diag.Lookup(e.Code).Level == diag.Severe })
}

func isNetwork(local string) bool { return model.IsNetworkName(local) }

// isReadByLoadBalancer reports whether the renamed variable configures the load balancing of a component.
func (r *renamer) isReadByLoadBalancer() bool {
	read := []string{"port", model.LoadBalancing, model.PrimaryCheck}
	if r.name.Kind != names.Variable || !slices.Contains(read, r.name.Text) {
		return false
	}

	balancing := names.Name{Kind: names.Variable, Owner: r.name.Owner, Text: model.LoadBalancing}
	return len(names.Uses(r.Snapshot, balancing)) > 0
}

// stagesUsingIt returns a line of a rollout file whose stages set the variable that is renamed.
func (r *renamer) stagesUsingIt() (rollout.Line, bool) {
	if r.name.Kind != names.Variable || r.name.Text != rollout.WeightVariable {
		return rollout.Line{}, false
	}

	g, owners := r.Result.App.Graph, names.Owners(r.Snapshot, r.name)
	exports := func(c *model.Component) bool { return g.Admits(owners, c.Name) }
	for _, file := range config.Rollouts(r.FS, r.Result.Base) {
		text, _ := r.Text(file) // a missing file has no lines
		for _, l := range rollout.Parse(file, text).Statements {
			staged := l.Valid && (l.Kind == rollout.Canary || l.Kind == rollout.BlueGreen)
			if staged && slices.ContainsFunc(rollout.Members(g, l.Subject.Type), exports) {
				return l.Line, true
			}
		}
	}

	return rollout.Line{}, false
}

// checkUnused returns an error if a name is already used, or mentioned without a declaration, because the renamed
// object would be confused with it.
func (r *renamer) checkUnused(n names.Name) error {
	uses := names.Uses(r.Snapshot, n)
	if len(uses) == 0 {
		return nil
	}

	u := uses[0]
	if u.Role == names.Declaration {
		return i18n.Errorf("the name is taken: see %s", r.formatPlace(u.Place))
	}

	return i18n.Errorf("%s mentions that name already and would come to mean this; correct it first",
		r.formatPlace(u.Place))
}

// checkTypeName checks the new name of a component or a facet.
func (r *renamer) checkTypeName() error {
	switch {
	case !model.IsTypeName(r.newName):
		return i18n.Errorf("this is not a valid name of a type: it starts with a letter or _, then has letters, digits, _ or -")
	case !declaresType(r.newName):
		return i18n.Errorf("this is a keyword: the block would be read as something else")
	case r.Result.App.Descriptor.ExportsPrefix == r.newName:
		return i18n.Errorf("the descriptor exports variables under this prefix; others could not tell them apart")
	}

	for _, k := range []names.Kind{names.Component, names.Facet, names.Prefix} {
		if err := r.checkUnused(names.Name{Kind: k, Text: r.newName}); err != nil {
			return err
		}
	}

	return r.checkNoVariableWithPrefix(r.newName)
}

// declaresType reports whether a block with this name in its header declares a type with the name.
func declaresType(name string) bool {
	for _, header := range []string{name + " {\n}\n", "facet " + name + " {\n}\n"} {
		tree := syntax.Parse(header)
		_, chunk := tree.ChunkAt(0)
		n := chunk.Item()
		if (n.Kind() != syntax.Component && n.Kind() != syntax.Facet) || n.Name().Of(chunk.Text()) != name {
			return false
		}
	}

	return true
}

// checkNoVariableWithPrefix returns an error if the name of a variable or an override starts with the new name and a
// dot, because that part would become a prefix.
func (r *renamer) checkNoVariableWithPrefix(prefix string) error {
	starts := func(name string) bool { return strings.HasPrefix(name, prefix+".") }
	found := func(o model.Origin, list []model.Variable) error {
		for _, v := range list {
			if starts(v.Name) {
				return i18n.Errorf("%s is a variable at %s; it would become one of this type",
					v.Name, r.formatPlace(o.Place(v.Span)))
			}
		}
		return nil
	}

	for _, c := range r.Result.App.Graph.Components() {
		if err := found(c.Origin, c.Exports); err != nil {
			return err
		}
	}

	for _, f := range r.Result.App.Graph.Facets() {
		if err := found(f.Origin, f.Exports); err != nil {
			return err
		}
	}

	for _, i := range model.Walk(r.Result.App.Instances) {
		for _, o := range i.Overrides {
			if starts(o.Name) {
				return i18n.Errorf("%s is set at %s; it would become a variable of this type",
					o.Name, r.formatPlace(i.Place(o.Span)))
			}
		}
	}

	return nil
}

// graphProperties are properties of types, so an override cannot have these names (DSL-60).
var graphProperties = []string{"installer", "children", "exports", "imports", "facets", "extends"}

// checkVariableName checks the new name of a variable.
func (r *renamer) checkVariableName() error {
	switch {
	case !model.IsID(r.newName):
		return i18n.Errorf("this is not a valid name of a variable: it starts with a letter or _, then has letters, digits, _, - or dots")
	case syntax.IsInstanceProperty(r.newName) || syntax.IsData(r.newName) ||
		slices.Contains(graphProperties, r.newName):
		return i18n.Errorf("this is a property of the language: no instance could give the variable a value")
	case r.newName == model.ForProperty:
		return i18n.Errorf("this is a property of instances: with such a variable, they could not name their consumers")
	case isNetwork(r.newName):
		return i18n.Errorf("the platform gives its value to a variable of that name: the address of the machine")
	}

	g := r.Result.App.Graph
	if prefix, _ := model.SplitName(r.newName); prefix != "" && (g.Component(prefix) != nil || g.Facet(prefix) != nil) {
		return i18n.Errorf("what stands before the dot is a type: the name would mean a variable of it")
	}

	p := r.findPublishers()
	if err := r.checkFreeInPublishers(p); err != nil {
		return err
	}

	return r.checkNotMentioned(p)
}

// publishers holds the types that export the variable that is renamed.
type publishers struct {
	components []*model.Component
	facets     []*model.Facet
	seen       map[string]bool
}

// findPublishers collects the types that declare the variable, and the types that inherit it.
func (r *renamer) findPublishers() *publishers {
	p := &publishers{seen: make(map[string]bool)}
	g := r.Result.App.Graph
	for _, owner := range names.Owners(r.Snapshot, r.name) {
		if c := g.Component(owner); c != nil {
			p.add(append([]*model.Component{c}, g.Subs(c)...), nil)
			continue
		}

		f := g.Facet(owner)
		if f == nil {
			continue
		}

		p.add(g.Members(f), []*model.Facet{f})

		for _, other := range g.Facets() {
			if other != f && g.FacetExtends(other, f) {
				p.add(nil, []*model.Facet{other})
			}
		}
	}

	return p
}

func (p *publishers) add(components []*model.Component, facets []*model.Facet) {
	for _, c := range components {
		if !p.seen[c.Name] {
			p.seen[c.Name] = true
			p.components = append(p.components, c)
		}
	}

	for _, f := range facets {
		if !p.seen[f.Name] {
			p.seen[f.Name] = true
			p.facets = append(p.facets, f)
		}
	}
}

// checkFreeInPublishers returns an error if an exporting type already has the local name, or if its recipes could not
// distinguish it from another name (PL-38).
func (r *renamer) checkFreeInPublishers(p *publishers) error {
	taken := func(owner string, exports []model.Variable) error {
		for _, v := range exports {
			switch _, local := model.SplitName(v.Name); {
			case local == r.name.Text:
			case local == r.newName:
				return i18n.Errorf("%s exports a variable of that name already", owner)
			case recipes.Mangle(local) == recipes.Mangle(r.newName):
				return i18n.Errorf("%s exports %s, which is called the same in scripts", owner, local)
			}
		}

		return nil
	}

	g := r.Result.App.Graph
	for _, c := range p.components {
		if err := taken(c.Name, g.Exports(c)); err != nil {
			return err
		}
	}

	for _, f := range p.facets {
		if err := taken(f.Name, g.FacetExports(f)); err != nil {
			return err
		}
	}

	return nil
}

// checkNotMentioned returns an error if the name is already used for a missing variable of an exporting type.
func (r *renamer) checkNotMentioned(p *publishers) error {
	for _, c := range r.Result.App.Graph.Components() {
		for _, i := range c.Imports {
			if !i.External && i.Name == r.newName && p.seen[i.Prefix] {
				return i18n.Errorf("%s imports %s already; correct it first", r.formatPlace(c.Place(i.Span)), i.Full())
			}
		}
	}

	for _, x := range r.Result.App.Descriptor.Exports {
		if prefix, local := model.SplitName(x.Variable); local == r.newName && p.seen[prefix] {
			return i18n.Errorf("the descriptor exports %s already; correct it first", x.Variable)
		}
	}

	for path, i := range model.Walk(r.Result.App.Instances) {
		if !p.seen[i.Component] {
			continue
		}

		for _, o := range i.Overrides {
			prefix, local := model.SplitName(o.Name)
			switch {
			case o.Name == r.newName, local == r.newName && p.seen[prefix]:
				return i18n.Errorf("%s sets %s of its own at %s; it would override this",
					path, o.Name, r.formatPlace(i.Place(o.Span)))
			case o.Name == r.name.Text && r.sharesLocalName(i.Component):
				return i18n.Errorf("%s sets several variables at once by %s, at %s; write the full name of each",
					path, o.Name, r.formatPlace(i.Place(o.Span)))
			}
		}
	}

	return nil
}

// sharesLocalName reports whether a component exports other variables with the same local name, which are not renamed.
func (r *renamer) sharesLocalName(component string) bool {
	owners := names.Owners(r.Snapshot, r.name)
	g := r.Result.App.Graph
	for _, v := range g.Exports(g.Component(component)) {
		if _, local := model.SplitName(v.Name); local != r.name.Text {
			continue
		}

		for _, root := range names.Owners(r.Snapshot, names.VariableOf(r.Snapshot, component, v.Name)) {
			if !slices.Contains(owners, root) {
				return true
			}
		}
	}

	return false
}
