package check

import (
	"io/fs"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/model/source"
)

// checker holds the application that the rules check, and intermediate results that several rules use.
type checker struct {
	result *load.Result
	app    *model.Application
	graph  *model.Graph
	// fsys is nil for an application without a folder.
	fsys fs.FS
	// changes is the difference from the graph of the previous check. It is valid if changesKnown is true.
	changes      model.Difference
	changesKnown bool
	// options come from the caller, and settings come from the application.
	options  Options
	settings Settings
	// isProgrammatic is true if a program built the application, so there are no files.
	isProgrammatic bool
	// incompleteTypes are the types that refer to an unknown type. Their inherited properties are not known, so the
	// rules about them are skipped, because one mistake must give only one finding.
	incompleteTypes map[string]bool
	// instances are the declared instances, parents first. Only the first of several replicas is listed.
	instances []instanceNode
	// instanceCounts holds the number of instances of each component, indexed by rank. A replicated instance counts as
	// two, because no rule needs the exact number.
	instanceCounts []int32
	// rules and probes are the parsed rule and probe files of the application. They are nil until first use.
	rules  []*rule.File
	probes []probeFile
	// rollouts are the rollout files. They are nil until first use.
	rollouts []rolloutFile
	// scriptResults are the results of simulating all commands. They are nil until first use.
	scriptResults []*command.Result
	// cache holds the tables that are built on first use.
	cache lazyTables
	// mustRecheck is set by a rule if its result for the current declaration depends on other data than the declaration
	// and the types that it refers to. The declaration is then checked again next time.
	mustRecheck bool
	// unknownPrefixes are the imported prefixes that no component exports. They are nil until first use.
	unknownPrefixes map[string]bool
}

// instanceNode is a declared instance with its position in the tree.
type instanceNode struct {
	*model.Instance
	// component is nil if the component of the instance does not exist.
	component *model.Component
	// rank is the rank of the component, or -1 if the component does not exist.
	rank int
	// parent is the index of the parent in checker.instances, or -1 for a root instance.
	parent int
	// countOwner is the instance whose count replicates this instance: the instance itself or its nearest ancestor with
	// a count. It is nil if there is none.
	countOwner *model.Instance
	// intendedComponents are the components that the user probably meant by an unknown component name.
	intendedComponents []*model.Component
}

func newChecker(r *load.Result, fsys fs.FS) *checker {
	s := &checker{result: r, app: r.App, graph: r.App.Graph, fsys: fsys, incompleteTypes: make(map[string]bool)}
	if len(s.app.Instances) > 0 {
		s.instanceCounts = make([]int32, s.graph.Len())
		s.instances = make([]instanceNode, 0, len(s.app.Instances))
		s.addInstances(-1, nil, s.app.Instances)
	}

	for _, u := range s.graph.Unknown() {
		if u.Wanted != model.WantType {
			s.incompleteTypes[u.Owner] = true
		}
	}

	return s
}

// addInstances adds the instances of one level and their descendants. Only the first of several replicas is added,
// because all replicas have the same findings.
func (s *checker) addInstances(parent int, ancestorWithCount *model.Instance, level []*model.Instance) {
	var last *model.Instance
	for _, i := range level {
		if last != nil && i.Count >= 2 && i.File != "" && i.Origin == last.Origin {
			continue
		}

		last = i
		copied := ancestorWithCount
		if i.Count >= 2 {
			copied = i
		}

		at := len(s.instances)
		rank := s.graph.Rank(i.Component)
		s.instances = append(s.instances, instanceNode{
			Instance:   i,
			component:  s.graph.At(rank),
			rank:       rank,
			parent:     parent,
			countOwner: copied,
		})

		if rank >= 0 {
			s.instanceCounts[rank]++
			if copied != nil {
				s.instanceCounts[rank]++
			}
		}

		if len(i.Children) > 0 {
			s.addInstances(at, copied, i.Children)
		}
	}
}

// instancePath returns the path of the instance at index k.
func (s *checker) instancePath(k int) string {
	l := &s.instances[k]
	if l.parent < 0 {
		return "/" + l.Name
	}
	return s.instancePath(l.parent) + "/" + l.Name
}

// hasUnknownProperties reports whether the declared or inherited properties of a component are not completely known.
func (s *checker) hasUnknownProperties(c *model.Component) bool {
	if s.hasUnknownAncestors(c) {
		return true
	}
	if !s.result.TornTypes() {
		return false
	}

	return slices.ContainsFunc(s.graph.Supers(c), func(super *model.Component) bool {
		return s.result.Torn(super.Name)
	}) ||
		slices.ContainsFunc(s.graph.FacetsOf(c), func(f *model.Facet) bool { return s.result.Torn(f.Name) })
}

// hasUnknownAncestors reports whether the ancestors of a component are not completely known.
func (s *checker) hasUnknownAncestors(c *model.Component) bool {
	if s.result.Holes {
		return true
	}
	if len(s.incompleteTypes) == 0 {
		return false
	}

	for _, super := range s.graph.Supers(c) {
		if s.incompleteTypes[super.Name] {
			return true
		}
	}

	return slices.ContainsFunc(s.graph.FacetsOf(c), func(f *model.Facet) bool { return s.incompleteTypes[f.Name] })
}

// problemOnType returns a finding about a type, on the header of its declaration (DIA-11).
func problemOnType(code diag.Code, name string, o model.Origin, details ...diag.Detail) diag.Problem {
	return diag.Problem{Code: code, Place: headerPlace(o), On: name, Details: details}
}

// problemOnWord returns a finding about a word in the declaration of a type.
func problemOnWord(code diag.Code, owner string, at source.Place, details ...diag.Detail) diag.Problem {
	return diag.Problem{Code: code, Place: at, On: owner, Details: details}
}

// headerPlace returns the place of the name in a header, or of the header if there is no name.
func headerPlace(o model.Origin) source.Place {
	if o.Name.Len() > 0 {
		return o.Place(o.Name)
	}
	return o.Place(o.Header)
}

func detail(kind diag.DetailKind, text string) diag.Detail {
	return diag.Detail{Kind: kind, Text: text}
}

// relatedPlace returns a list with one related place, or nil for an object without a file.
func relatedPlace(place source.Place, message diag.Phrase) []diag.Related {
	if place.IsZero() {
		return nil
	}
	return []diag.Related{{Place: place, Message: message}}
}

// exactPlace returns the related place that points to the exact word of a finding whose main place is a header.
func exactPlace(place source.Place, message diag.Phrase) []diag.Related {
	if place.IsZero() {
		return nil
	}
	return []diag.Related{{Place: place, Message: message, Exact: true}}
}
