package load

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/decl"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
)

// readInstances reads the instances that the descriptor names (MOD-13).
func (l *loader) readInstances() {
	entry := l.App.Descriptor.InstanceEntry
	hasDir := l.folder.hasDir(instancesDir)
	switch {
	case !l.HasGraph && hasDir:
		l.report(diag.Problem{Code: diag.COGraphCouldNotBeBuilt, Place: l.descriptorStart()})
	case entry == "" && l.HasGraph && l.labInstances() != nil:
		l.buildInstances(l.readLanguage(instancesLanguage, instancesDir, l.labInstances()...))
	case entry == "" || !l.HasGraph:
	case !hasDir:
		p := l.missingEntryProblem(diag.XInstancesDirMissing, KeyInstanceEntry, "")
		p.Details = nil
		l.report(p)
	default:
		name := path.Clean(l.folder.path(instancesDir, entry))
		if !l.folder.exists(name) {
			l.Loose = true
			p := l.missingEntryProblem(diag.ProjMissingInstanceEp, KeyInstanceEntry, name)
			l.suggestFile(&p, instancesLanguage, entry, new(Guesses))
			l.report(p)
			return
		}

		entries := append([]string{entry}, l.labInstances()...)
		l.buildInstances(l.readLanguage(instancesLanguage, instancesDir, entries...))
	}
}

// labInstances returns the location of model.LabInstancesFile in the folder of the instances, or nil if there is no
// such file.
func (l *loader) labInstances() []string {
	file := l.folder.path(model.LabInstancesFile)
	if !l.folder.hasDir(path.Dir(model.LabInstancesFile)) || !l.folder.exists(file) { // below a closed folder, every file seems to exist
		return nil
	}
	return []string{strings.TrimPrefix(model.LabInstancesFile, instancesDir+"/")}
}

// descriptorStart returns the place of line 1 of the descriptor, if there is a descriptor.
func (l *loader) descriptorStart() source.Place {
	name := l.folder.path(descriptorFile)
	if l.Files[name] == nil {
		return source.Place{}
	}
	return l.FirstLine(name)
}

// buildInstances combines the instances of all files. It checks that paths are unique, then creates the replicas
// (MOD-93, MOD-100).
func (l *loader) buildInstances(r languageFiles) {
	for _, u := range r.units {
		l.unparsed.addInstances(u.unparsed)
		l.Unsettled = l.Unsettled ||
			slices.ContainsFunc(u.problems, func(p diag.Problem) bool { return makesInstancesUnknown(p.Code) })
	}

	l.Loose = r.hasMissingFile || l.Unsettled

	if l.reuseInstances(r.units) {
		return
	}

	before := len(l.Problems)
	var declared []*model.Instance
	for _, u := range r.units {
		declared = append(declared, u.instances...)
	}

	if !l.options.Strict {
		declared = l.convertLegacyChannels(declared)
	}

	repeated := l.reportRepeatedPaths(declared)

	if !l.Holes {
		l.reportUnknownComponents(declared)
	}

	c := replicator{loader: l, repeated: repeated, remaining: l.MaxInstances()}
	roots := c.expandAll(declared)
	if c.hasReplicas {
		c.reportConflicts("", roots)
	}

	l.App.Instances = withApplicationName(roots, l.App.Descriptor.Name)

	if len(l.Problems) == before {
		l.cleanInstanceUnits = r.units
	}
}

// reuseInstances takes over the instances of the previous result, and returns true, if they would be the same: their
// files have not changed, and their types differ at most in values.
func (l *loader) reuseInstances(from []*fileUnit) bool {
	old := l.prev
	if old == nil || old.cleanInstanceUnits == nil || !slices.Equal(old.cleanInstanceUnits, from) ||
		!l.App.Graph.Alike(old.App.Graph) || l.App.Descriptor.Name != old.App.Descriptor.Name {
		return false
	}

	l.App.Instances = old.App.Instances
	l.cleanInstanceUnits = from
	return true
}

// SameInstances reports whether the instances were taken from an earlier result.
func (r *Result) SameInstances(earlier *Result) bool {
	now := r.App.Instances
	then := earlier.App.Instances
	return len(now) > 0 && len(now) == len(then) && &now[0] == &then[0]
}

// convertLegacyChannels reads the property "channel" of version 0.1 as channels, unless it overrides a variable.
func (l *loader) convertLegacyChannels(list []*model.Instance) []*model.Instance {
	var out []*model.Instance
	for k, i := range list {
		if now := l.convertLegacyChannel(i); now != i {
			if out == nil {
				out = slices.Clone(list)
			}
			out[k] = now
		}
	}

	if out == nil {
		return list
	}

	return out
}

// convertLegacyChannel returns the instance with the property "channel" converted to channels, also in its descendants.
// It copies an instance before it changes it.
func (l *loader) convertLegacyChannel(i *model.Instance) *model.Instance {
	result := i
	if children := l.convertLegacyChannels(i.Children); len(children) > 0 && &children[0] != &i.Children[0] {
		result = clone(result)
		result.Children = children
	}

	at := slices.IndexFunc(i.Overrides, func(o model.Override) bool { return o.Name == "channel" })
	if at < 0 || len(model.Overridden(l.App.Graph.Exports(l.App.Graph.Component(i.Component)), "channel").Local) > 0 {
		return result
	}

	channels, hint := decl.LegacyChannel(i.Overrides[at])
	l.report(placeProblem(hint, i.File, i.Base))
	result = clone(result)
	result.Channels = slices.Concat(i.Channels, channels)
	result.Overrides = slices.Delete(slices.Clone(i.Overrides), at, at+1)

	return result
}

func clone(i *model.Instance) *model.Instance {
	c := *i
	return &c
}

// withApplicationName adds the name of the application to the data of each root (MOD-105).
func withApplicationName(roots []*model.Instance, name string) []*model.Instance {
	if name == "" {
		return roots
	}

	named := make([]*model.Instance, len(roots))
	for k, i := range roots {
		root := *i
		root.Data = maps.Clone(i.Data)
		if root.Data == nil {
			root.Data = make(map[string]string, 1)
		}
		root.Data["application.name"] = name
		named[k] = &root
	}

	return named
}

// reportRepeatedPaths reports each of several declarations of one path (MOD-93). It returns these paths.
func (l *loader) reportRepeatedPaths(roots []*model.Instance) map[string]bool {
	repeated := findRepeatedPaths("", roots, make(map[string]bool))
	if len(repeated) == 0 {
		return nil
	}

	places := make(map[string][]source.Place)
	for path, i := range model.Walk(roots) {
		if repeated[path] {
			places[path] = append(places[path], i.Place(i.Header))
		}
	}

	for path, i := range model.Walk(roots) {
		if !repeated[path] {
			continue
		}

		at := i.Place(i.Header)
		l.report(diag.Problem{
			Code:  diag.COAlreadyDefinedInstance,
			Place: at,
			On:    path,
			Details: []diag.Detail{
				{Kind: diag.KindInstance, Text: path},
				{Kind: diag.KindAlreadyDefined, Text: path},
			},
			Related: otherPlaces(places[path], at, diag.Say("also declared here")),
		})
	}

	return repeated
}

// findRepeatedPaths adds the paths that several siblings share to the set repeated, and returns that set. The children
// of siblings with the same name are compared together.
func findRepeatedPaths(parentPath string, list []*model.Instance, repeated map[string]bool) map[string]bool {
	if len(list) == 0 {
		return repeated
	}

	children := make(map[string][]*model.Instance, len(list))
	for _, i := range list {
		if known, again := children[i.Name]; again {
			if i.Name != "" {
				repeated[parentPath+"/"+i.Name] = true
			}
			children[i.Name] = append(known, i.Children...)
			continue
		}
		children[i.Name] = slices.Clip(i.Children) // clipped, so that append does not write into the original slice
	}

	// The order does not matter, because the result is a set.
	for name, below := range children {
		if len(below) > 0 {
			findRepeatedPaths(parentPath+"/"+name, below, repeated)
		}
	}

	return repeated
}

// reportUnknownComponents reports instances of components that do not exist, nested ones included (MOD-94).
func (l *loader) reportUnknownComponents(roots []*model.Instance) {
	g := l.App.Graph
	known := sync.OnceValue(func() *near.Known { return l.namesForSuggestions().components })
	var guesses Guesses
	for path, i := range model.Walk(roots) {
		if !model.IsTypeName(i.Component) || g.Component(i.Component) != nil {
			continue
		}

		p := diag.Problem{
			Code:    diag.COInexistingComponent,
			Place:   i.Place(i.Origin.Name),
			On:      path,
			Details: []diag.Detail{{Kind: diag.KindComponent, Text: i.Component}},
		}

		Suggest(&p, i.Component, guesses.Among(known()), i.Place(i.Origin.Name))
		l.report(p)
	}
}

// replicator replaces instances that have a count by their replicas.
type replicator struct {
	*loader
	repeated map[string]bool
	// hasReplicas is true if some count is 2 or more.
	hasReplicas bool
	// remaining is the number of instances that can still be created.
	remaining int
}

// DefaultMaxInstances limits the instances that the counts of an application can create. Further replicas are left out,
// because they could exhaust the memory while a user types a number.
const DefaultMaxInstances = 200_000

// MaxInstances returns the number of instances above which replicas were left out.
func (r *Result) MaxInstances() int {
	if r.options.MaxInstances > 0 {
		return r.options.MaxInstances
	}
	return DefaultMaxInstances
}

func (r *replicator) expandAll(list []*model.Instance) []*model.Instance {
	out := make([]*model.Instance, 0, len(list))
	for _, i := range list {
		out = append(out, r.expand(i)...)
	}
	return out
}

// expand returns the replicas of an instance, each with replicas of its children (MOD-100). Only the first replica
// keeps the data and the state (MOD-101).
func (r *replicator) expand(i *model.Instance) []*model.Instance {
	room := r.remaining
	r.remaining--

	if len(i.Children) > 0 {
		whole := *i
		whole.Children = r.expandAll(i.Children)
		i = &whole
	}

	if i.Count < 2 {
		return []*model.Instance{i}
	}

	r.hasReplicas = true
	size := room - r.remaining
	n := min(i.Count, max(1, room/size))
	r.remaining = room - n*size

	width := len(strconv.Itoa(i.Count))
	out := make([]*model.Instance, n)
	for k := range n {
		one := *i
		if k > 0 {
			one = *copyWithoutData(i)
		}
		one.Name = fmt.Sprintf("%s%0*d", i.Name, width, k+1)
		out[k] = &one
	}

	return out
}

// copyWithoutData copies a tree of instances without private data and state.
func copyWithoutData(i *model.Instance) *model.Instance {
	c := *i
	c.Data = nil
	c.State = ""

	if len(i.Children) > 0 {
		c.Children = make([]*model.Instance, len(i.Children))
		for k, child := range i.Children {
			c.Children[k] = copyWithoutData(child)
		}
	}

	return &c
}

// reportConflicts reports computed paths that already exist, on the block with the count (MOD-102, DEV-10).
func (r *replicator) reportConflicts(parentPath string, list []*model.Instance) {
	first := make(map[string]*model.Instance, len(list))
	for _, i := range list {
		name := parentPath + "/" + i.Name

		other := first[i.Name]
		if other == nil {
			first[i.Name] = i
			continue
		}

		copied := i
		if copied.Count < 2 {
			copied, other = other, copied
		}

		// Two blocks with the same declared path were already reported, so their replicas are not.
		if copied.Count < 2 || r.haveSameDeclaredPath(parentPath, copied, other) {
			continue
		}

		at := copied.Place(copied.Header)
		r.report(diag.Problem{
			Code:    diag.COConflictingInferredInstance,
			Place:   at,
			On:      name,
			Details: []diag.Detail{{Kind: diag.KindInstance, Text: name}},
			Related: []diag.Related{
				{Place: other.Place(other.Header), Message: diag.Say("this one has the same path")},
			},
		})
	}

	// The same conflict occurs below each replica, so it is reported once.
	told := make(map[source.Place]bool)
	for _, i := range list {
		if at := i.Place(i.Header); len(i.Children) > 0 && !told[at] {
			told[at] = i.Count >= 2
			r.reportConflicts(parentPath+"/"+i.Name, i.Children)
		}
	}
}

// haveSameDeclaredPath reports whether a and b are replicas of two blocks that were declared with the same path.
func (r *replicator) haveSameDeclaredPath(parentPath string, a, b *model.Instance) bool {
	return a.Count == b.Count && r.repeated[parentPath+"/"+declaredName(a)] && declaredName(a) == declaredName(b)
}

// declaredName returns the name of a replica without its index.
func declaredName(i *model.Instance) string {
	if i.Count < 2 {
		return i.Name
	}
	return i.Name[:len(i.Name)-len(strconv.Itoa(i.Count))]
}
