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

// subject is the data that the rules check, with intermediate results that several rules use.
type subject struct {
	result *load.Result
	app    *model.Application
	graph  *model.Graph
	fsys   fs.FS // nil for an application without a folder
	// since is the difference from the last check, if it is known.
	since model.Difference
	known bool
	// options and settings come from the caller and from the application.
	options  Options
	settings Settings
	// program is true if a program built the application, so there are no files.
	program bool
	// doubtful are the types that refer to an unknown type. Their inherited properties are not known, so rules about
	// them are skipped: one mistake must give one finding.
	doubtful map[string]bool
	// instances are the declared instances, parents first. Of several copies it contains the first.
	instances []located
	// counts are the numbers of instances by rank of their components. Copies count as two, because no rule needs the
	// exact number.
	counts []int32
	// rules and probes are those of the application; nil until first use.
	rules  []*rule.File
	probes []measured
	// rollouts are the rollout files; nil until first use.
	rollouts []rolloutFile
	// scripted are the results of all commands; nil until first use.
	scripted []*command.Result
	// shared are tables that are built on first use.
	shared tables
	// again is set by a rule if its result for the current declaration depends on other data than the declaration and
	// the types that it refers to. The declaration is then checked again next time.
	again bool
	// wrongPrefixes are the imported prefixes that no component exports; nil until first use.
	wrongPrefixes map[string]bool
}

// located is a declared instance with its position in the tree.
type located struct {
	*model.Instance
	component *model.Component // nil if there is no such component
	rank      int              // of the component, -1 when there is none
	parent    int              // position in the list, -1 for a root
	// copied is the instance with a count: this one or its nearest ancestor; nil if there is none.
	copied *model.Instance
	// meant are the components that an unknown name probably stands for.
	meant []*model.Component
}

func newSubject(r *load.Result, fsys fs.FS) *subject {
	s := &subject{result: r, app: r.App, graph: r.App.Graph, fsys: fsys, doubtful: make(map[string]bool)}
	if len(s.app.Instances) > 0 {
		s.counts = make([]int32, s.graph.Len())
		s.instances = make([]located, 0, len(s.app.Instances))
		s.list(-1, nil, s.app.Instances)
	}

	for _, u := range s.graph.Unknown() {
		if u.Wanted != model.WantType {
			s.doubtful[u.Owner] = true
		}
	}

	return s
}

// list adds the instances of one level and below. Of several copies only the first is added, because they have the same
// findings.
func (s *subject) list(parent int, above *model.Instance, level []*model.Instance) {
	var last *model.Instance
	for _, i := range level {
		if last != nil && i.Count >= 2 && i.File != "" && i.Origin == last.Origin {
			continue
		}

		last = i
		copied := above
		if i.Count >= 2 {
			copied = i
		}

		at := len(s.instances)
		rank := s.graph.Rank(i.Component)
		s.instances = append(s.instances, located{
			Instance:  i,
			component: s.graph.At(rank),
			rank:      rank,
			parent:    parent,
			copied:    copied,
		})

		if rank >= 0 {
			s.counts[rank]++
			if copied != nil {
				s.counts[rank]++
			}
		}

		if len(i.Children) > 0 {
			s.list(at, copied, i.Children)
		}
	}
}

// path returns the path of the instance at a position.
func (s *subject) path(k int) string {
	l := &s.instances[k]
	if l.parent < 0 {
		return "/" + l.Name
	}
	return s.path(l.parent) + "/" + l.Name
}

// unsure reports whether the declared or inherited properties of a component are not completely known.
func (s *subject) unsure(c *model.Component) bool {
	if s.adrift(c) {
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

// adrift reports whether the ancestors of a component are not completely known.
func (s *subject) adrift(c *model.Component) bool {
	if s.result.Holes {
		return true
	}
	if len(s.doubtful) == 0 {
		return false
	}

	for _, super := range s.graph.Supers(c) {
		if s.doubtful[super.Name] {
			return true
		}
	}

	return slices.ContainsFunc(s.graph.FacetsOf(c), func(f *model.Facet) bool { return s.doubtful[f.Name] })
}

// onType returns a finding about a type, on the header of its declaration (DIA-11).
func onType(code diag.Code, name string, o model.Origin, details ...diag.Detail) diag.Problem {
	return diag.Problem{Code: code, Place: header(o), On: name, Details: details}
}

// onWord returns a finding about a word in the declaration of a type.
func onWord(code diag.Code, owner string, at source.Place, details ...diag.Detail) diag.Problem {
	return diag.Problem{Code: code, Place: at, On: owner, Details: details}
}

// header returns the place of the name in a header, or of the header if there is no name.
func header(o model.Origin) source.Place {
	if o.Name.Len() > 0 {
		return o.Place(o.Name)
	}
	return o.Place(o.Header)
}

func detail(kind diag.DetailKind, text string) diag.Detail {
	return diag.Detail{Kind: kind, Text: text}
}

// related returns a related place; none for an object without a file.
func related(place source.Place, message diag.Phrase) []diag.Related {
	if place.IsZero() {
		return nil
	}
	return []diag.Related{{Place: place, Message: message}}
}

// exact returns the related place with the exact word of a finding that is on a header.
func exact(place source.Place, message diag.Phrase) []diag.Related {
	if place.IsZero() {
		return nil
	}
	return []diag.Related{{Place: place, Message: message, Exact: true}}
}
