package refactor

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// Instantiate adds an instance as Add does, with placeholders for variables without a value (MOD-116). It creates the
// entry file if it is missing.
func Instantiate(r *load.Result, parent, component, name string) (source.Change, error) {
	edits, err := Add(r, parent, component, name)
	if err != nil {
		return source.Change{}, err
	}

	if t := r.App.Graph.Component(component); t != nil {
		addPlaceholders(edits, name, requiredVariables(r.App.Graph, t))
	}

	return editsToChange(r, edits), nil
}

// editsToChange wraps edits in a change, in which an edit of a missing file becomes a new file.
func editsToChange(r *load.Result, edits []source.Edit) (c source.Change) {
	for _, e := range edits {
		if r.Files[e.Place.File] == nil && !slices.Contains(r.All, e.Place.File) {
			c.Files = append(c.Files, source.File{Name: e.Place.File, Text: e.With})
		} else {
			c.Edits = append(c.Edits, e)
		}
	}

	return c
}

// addPlaceholders changes edits in place, so that they set each variable to a placeholder below the name of the new
// instance.
func addPlaceholders(edits []source.Edit, name string, variables []string) {
	for i, e := range edits {
		at := strings.Index(e.With, "name: "+name+";")
		if at < 0 {
			continue
		}

		start := strings.LastIndexByte(e.With[:at], '\n') + 1
		end := at + strings.IndexByte(e.With[at:], '\n') + 1

		nl := syntax.LineEnd(e.With[at:])
		var b strings.Builder
		for _, v := range variables {
			b.WriteString(e.With[start:at] + v + ": " + placeholder + ";" + nl)
		}

		edits[i].With = e.With[:end] + b.String() + e.With[end:]
	}
}

// isAtInstanceLimit reports whether one more instance of a component would violate an "at most" line of the rollout
// file.
func isAtInstanceLimit(app *model.Application, component string) bool {
	return slices.ContainsFunc(rollout.Of(app.Scripts), func(l rollout.Line) bool {
		if l.Kind != rollout.AtMost || l.Amount.Percent || l.Subject.Age != rollout.AnyAge ||
			!rollout.Is(app.Graph, component, l.Subject.Type) {
			return false
		}

		count := 0
		for _, i := range model.Walk(app.Instances) {
			if rollout.Is(app.Graph, i.Component, l.Subject.Type) {
				count++
			}
		}

		return count >= l.Amount.N
	})
}

// hasOtherImage reports whether the machine of the instance at path already runs an image that differs from the image
// of a component. A container can only have one image.
func hasOtherImage(r *load.Result, path, component string) bool {
	name, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	spec := r.Images[component]
	machine := model.Find(r.App.Instances, "/"+name)
	if spec == nil || machine == nil {
		return false
	}

	for _, i := range model.Walk(machine.Children) {
		if other := r.Images[i.Component]; other != nil && !spec.SameImage(other) {
			return true
		}
	}

	return false
}

// ownExports returns the variables that a component and the components that extend it export. These components inherit
// its imports, and none of them may import its own variables.
func ownExports(g *model.Graph, t *model.Component) []model.Variable {
	list := slices.Clone(g.Exports(t))
	for _, sub := range g.Subs(t) {
		list = append(list, g.Exports(sub)...)
	}
	return list
}

// addInstanceActions returns the actions that add an instance of a component: as a root, or below each possible parent.
func addInstanceActions(snap langquery.Snapshot, cache *fixCache, t *model.Component) (list []Action) {
	s := &fixSearch{Snapshot: snap, cache: cache, graph: snap.Result.App.Graph}
	add := func(parent string, title diag.Phrase) {
		name := s.reserveInstanceName(t.Name)
		change, err := Instantiate(snap.Result, parent, t.Name, name)
		if err == nil && !isAtInstanceLimit(snap.Result.App, t.Name) && !hasOtherImage(snap.Result, parent, t.Name) {
			list = append(list, Action{ID: "add.instance", Title: title, Kind: Insert, Change: change})
		}
	}

	if !model.IsTypeName(t.Name) {
		return nil
	}

	if s.graph.IsRoot(t) {
		if strings.EqualFold(s.graph.Installer(t), model.MachineInstaller) {
			add("", diag.Say("Add an instance of %s", t.Name))
		}
		return list
	}

	holders := map[string]bool{}
	for _, over := range s.graph.Ancestors(t) {
		holders[over.Name] = true
	}

	seen := map[source.Place]bool{}
	eachInstance(snap.Result.App.Instances, func(branch []*model.Instance) bool {
		if i := branch[len(branch)-1]; holders[i.Component] && !seen[i.Place(i.Header)] {
			seen[i.Place(i.Header)] = true
			path := pathOf(branch)
			add(path, diag.Say("Add an instance of %s to %s", t.Name, path))
		}
		return len(list) < maxSimilarFixes
	})

	return list
}

// insertActions returns the actions that add something at the selection: children, imports or instances.
func (sel selection) insertActions() (list []Action) {
	switch t := sel.enclosingComponent(); {
	case t != nil:
		list = append(list, sel.addChildActions(t)...)
		list = append(list, sel.addImportActions(t)...)
		list = append(list, addInstanceActions(sel.Snapshot, sel.cache, t)...)
	case sel.inInstance():
		list = append(list, sel.addChildInstanceActions()...)
	case sel.isAtInstancesTopLevel():
		for _, root := range firstN(sel.graph.Roots(), maxSimilarFixes) {
			list = append(list, addInstanceActions(sel.Snapshot, sel.cache, root)...)
		}
	}

	return list
}

// addChildActions returns the actions that add a child to a component, types of the same file first.
func (sel selection) addChildActions(t *model.Component) (list []Action) {
	b, ok := bodyOf(sel.Result, t.Origin)
	if !ok {
		return nil
	}

	guests := PossibleChildren(sel.graph, t)
	for _, near := range []bool{true, false} {
		for _, child := range guests {
			if len(list) == maxSimilarFixes {
				return list
			}
			if (child.File == t.File) != near {
				continue
			}

			list = append(list, Action{
				ID:     "add.child",
				Kind:   Insert,
				Title:  diag.Say("Let %s run on %s", child.Name, t.Name),
				Change: source.Change{Edits: b.addListEntry("children", child.Name)},
			})
		}
	}

	return list
}

// needsSingleImports reports whether the installer of a component needs single imports instead of wildcards.
func needsSingleImports(g *model.Graph, t *model.Component) bool {
	return strings.EqualFold(g.Installer(t), "puppet")
}

// ancestorsOf returns the components that can contain t at any depth, together with t, the components that it extends,
// and the components that extend any of them.
func ancestorsOf(g *model.Graph, t *model.Component) map[*model.Component]bool {
	seen := map[*model.Component]bool{}
	for todo := slices.Clone(g.Supers(t)); len(todo) > 0; {
		one := todo[0]
		todo = todo[1:]
		if seen[one] {
			continue
		}
		seen[one] = true
		todo = append(append(todo, g.Ancestors(one)...), g.Subs(one)...)
	}

	return seen
}

// addImportActions returns the actions that add an import to a component: all variables of a type, or single variables
// if its installer needs that.
func (sel selection) addImportActions(t *model.Component) (list []Action) {
	b, ok := bodyOf(sel.Result, t.Origin)
	if !ok {
		return nil
	}

	known := map[string]bool{t.Name: true}
	for _, i := range sel.graph.Imports(t) {
		known[i.Prefix] = true
	}

	for _, v := range ownExports(sel.graph, t) {
		prefix, _ := model.SplitName(v.Name)
		known[prefix] = true
	}

	for _, near := range []bool{true, false} {
		for _, other := range sel.graph.Components() {
			if len(list) == maxSimilarFixes {
				return list
			}

			if (other.File == t.File) != near || known[other.Name] ||
				!model.IsTypeName(other.Name) || sel.graph.IsMachine(other) {
				continue
			}

			locals := exportedLocalNames(sel.graph, other.Name)
			if len(locals) == 0 {
				continue
			}

			entry := other.Name + ".*"
			if needsSingleImports(sel.graph, t) {
				entry = other.Name + "." + strings.Join(locals, ", "+other.Name+".")
			}

			list = append(list, Action{
				ID:     "add.import",
				Kind:   Insert,
				Title:  diag.Say("Import the variables of %s", other.Name),
				Change: source.Change{Edits: b.addListEntry("imports", entry)},
			})
		}
	}

	return list
}

// addChildInstanceActions returns the actions that add a child to the instance around the selection.
func (sel selection) addChildInstanceActions() (list []Action) {
	path := sel.instancePath()
	i := model.Find(sel.Result.App.Instances, path)
	if i == nil {
		return nil
	}

	holder := sel.graph.Component(i.Component)
	if holder == nil {
		return nil
	}

	s := &fixSearch{Snapshot: sel.Snapshot, cache: sel.cache, graph: sel.graph}
	for _, child := range firstN(sel.graph.Children(holder), 2*maxSimilarFixes) {
		change, err := Instantiate(sel.Result, path, child.Name, s.reserveInstanceName(child.Name))
		if err == nil && !isAtInstanceLimit(sel.Result.App, child.Name) &&
			!hasOtherImage(sel.Result, path, child.Name) {
			list = append(list, Action{
				ID:     "add.instance",
				Kind:   Insert,
				Title:  diag.Say("Add an instance of %s to %s", child.Name, path),
				Change: change,
			})
		}
	}

	return list
}

// instancePath returns the path of the innermost instance around the place.
func (sel selection) instancePath() string {
	at := sel.body.base + sel.body.node.Head().Start
	path := ""
	eachInstance(sel.Result.App.Instances, func(branch []*model.Instance) bool {
		if i := branch[len(branch)-1]; i.File == sel.file && i.Base+i.Header.Start == at {
			path = pathOf(branch)
		}
		return path == ""
	})

	return path
}

func (sel selection) inInstance() bool { return sel.inBlock && sel.body.node.Kind() == syntax.Instance }

// isAtInstancesTopLevel reports whether the selection is in a file of instances, outside of all blocks.
func (sel selection) isAtInstancesTopLevel() bool {
	f := sel.Result.Files[sel.file]
	return !sel.inBlock && f != nil && f.Tree != nil &&
		sel.file == projectPath(sel.Result, "instances", sel.Result.App.Descriptor.InstanceEntry)
}
