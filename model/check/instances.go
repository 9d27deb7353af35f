package check

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/decl"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
)

// problemOnInstance returns a finding about an instance, on the header of its declaration (DIA-11).
func problemOnInstance(code diag.Code, path string, i *model.Instance, details ...diag.Detail) diag.Problem {
	return diag.Problem{Code: code, Place: i.Place(i.Header), On: path, Details: details}
}

// checkInstanceNames checks the names of instances that a program built.
func checkInstanceNames(s *checker) (found []diag.Problem) {
	for k := range s.instances {
		i := s.instances[k].Instance
		if !isBuiltByProgram(i.Origin) {
			continue
		}

		path := s.instancePath(k)
		switch {
		case i.Name == "":
			found = append(found, problemOnInstance(diag.RMEmptyInstanceName, path, i))
		case !model.IsFlexID(i.Name):
			found = append(found,
				problemOnInstance(diag.RMInvalidInstanceName, path, i, detail(diag.KindInstance, path)))
		}

		if i.Component == "" {
			found = append(found, problemOnInstance(diag.RMEmptyInstanceComponent, path, i))
		}
	}

	return found
}

// checkInstanceParents checks that the component of the parent allows each instance (MOD-95, MOD-96).
func checkInstanceParents(s *checker) (found []diag.Problem) {
	if s.canSkipInstanceRule(func(m *Memo) bool { return m.hadParentFindings }) {
		return nil
	}

	s.mustRecheck = s.result.Unsettled

	for _, root := range s.app.Instances {
		if s.result.Unsettled {
			break // the parents are not known
		}

		c := s.graph.Component(root.Component)
		if c != nil && !s.graph.IsRoot(c) {
			found = append(found,
				problemOnInstance(diag.RMMissingInstanceParent,
					"/"+root.Name, root, possibleParentDetails(s.graph, c)...))
		}

		found = append(found, s.checkChildInstances("/"+root.Name, root)...)
	}

	if m := s.options.Memo; m != nil {
		m.hadParentFindings = s.mustRecheck || len(found) > 0
	}

	return found
}

// checkChildInstances reports the instances below parent that the component of their parent cannot contain.
func (s *checker) checkChildInstances(path string, parent *model.Instance) (found []diag.Problem) {
	holder := s.graph.Component(parent.Component)
	for _, i := range parent.Children {
		at := path + "/" + i.Name
		c := s.graph.Component(i.Component)
		switch {
		case holder == nil || c == nil || s.graph.MayContain(holder, c):
		case s.hasUnknownProperties(holder) || s.hasUnknownProperties(c) || s.isProbablyIntended(c.Name) ||
			s.isProbablyIntended(holder.Name) || s.hasUndeclaredChild(holder):
			s.mustRecheck = true
		default:
			p := problemOnInstance(diag.RMInvalidInstanceParent, at, i, possibleParentDetails(s.graph, c)...)
			p.Related = relatedPlace(parent.Place(parent.Header), diag.Say("inside this one"))
			found = append(found, p)
		}

		found = append(found, s.checkChildInstances(at, i)...)
	}

	return found
}

// possibleParentDetails returns the possible parents of c as details, sorted by name (DIA-30).
func possibleParentDetails(g *model.Graph, c *model.Component) (out []diag.Detail) {
	for _, a := range g.Ancestors(c) {
		out = append(out, detail(diag.KindExpected, a.Name))
	}
	return out
}

// checkInstanceValues checks the variables that each instance sets, and those without a value.
func checkInstanceValues(s *checker) (found []diag.Problem) {
	v := valueChecker{
		checker:     s,
		unsetByRank: make([]unsetExports, s.graph.Len()),
		takenPorts:  make(map[machinePort]portAssignment),
	}
	changed, known := s.componentsWithChangedExports()
	s.mustRecheck = false
	for k := range s.instances {
		if l := &s.instances[k]; l.component != nil && (!known || changed[l.component]) {
			v.index = k
			v.instanceNode = l
			v.exports = s.graph.Exports(l.component)
			found = append(found, v.checkOverrides()...)
			found = append(found, v.checkMissingValues()...)
		}
	}

	if m := s.options.Memo; m != nil {
		m.hadValueFindings = s.mustRecheck || len(found) > 0
	}

	return found
}

// componentsWithChangedExports returns the components whose instances may have new findings since the previous check,
// which had none. It returns false if this is not known, or if two instances may now share a port.
func (s *checker) componentsWithChangedExports() (map[*model.Component]bool, bool) {
	if !s.canSkipInstanceRule(func(m *Memo) bool { return m.hadValueFindings }) {
		return nil, false
	}

	changed := make(map[*model.Component]bool, len(s.changes.Components))
	for _, c := range s.changes.Components {
		if slices.ContainsFunc(s.graph.Exports(c), model.Variable.RandomPort) {
			return nil, false
		}
		changed[c] = true
	}

	return changed, true
}

// valueChecker checks the variable values of one instance at a time.
type valueChecker struct {
	*checker
	*instanceNode
	index   int
	exports []model.Variable
	// matches holds, for each override, the exports that it changes.
	matches []model.Match
	// unsetByRank is indexed by the rank of the component.
	unsetByRank []unsetExports
	takenPorts  map[machinePort]portAssignment
}

// unsetExports holds the indexes of the exports of a component that have no value.
type unsetExports struct {
	computed bool
	indexes  []int
}

// checkOverrides checks that each override matches exactly one exported variable (MOD-110) and changes its value
// (MOD-114).
func (v *valueChecker) checkOverrides() (found []diag.Problem) {
	v.matches = v.matches[:0]
	for n := range v.Overrides {
		o := &v.Overrides[n]
		m := model.Overridden(v.exports, o.Name)
		v.matches = append(v.matches, m)
		switch {
		case o.Name == model.ForProperty && len(m.Local) == 0: // checkConsumers checks this property.
			continue
		case m.Full >= 0:
			found = append(found, v.checkOverrideValue(o, m.Full)...)
			found = append(found, v.checkPartialOverride(o)...)
		case len(m.Local) == 1:
			found = append(found, v.checkOverrideValue(o, m.Local[0])...)
		case len(m.Local) > 1:
			if !v.graph.OneVariable(v.exports, m.Local) {
				found = append(found, v.ambiguousOverrideProblem(o, m.Local))
			}
			found = append(found, v.checkPortOverride(o, m.Local)...)
		case isGraphProperty(o.Name):
			p := problemOnInstance(diag.XGraphPropertyInInstance,
				v.instancePath(v.index), v.Instance, detail(diag.KindName, o.Name))
			p.Place = v.Place(o.Span)
			found = append(found, p)
		case v.hasUnknownProperties(v.component) || v.result.Unsettled:
			// the variable may be declared in an unreadable part
			v.mustRecheck = true
		default:
			found = append(found, v.undeclaredVariableProblem(o))
		}

		found = append(found, v.checkSuspiciousOverride(o, m)...)
		if strings.Contains(o.Value, "$(") {
			see := func() referenceScope { return v.scopeOfInstance(v.index) }
			found = append(found,
				v.checkUnknownReferences(o.Value, v.instancePath(v.index), v.Place(o.ValueSpan), see)...)
		}
	}

	return found
}

// checkOverrideValue checks an override of the export at index k.
func (v *valueChecker) checkOverrideValue(o *model.Override, k int) []diag.Problem {
	export := &v.exports[k]
	switch {
	case export.Random:
		return v.checkPortOverride(o, []int{k})
	case !export.Value.Set || export.Value.Text != o.Value || v.isSetTwice(o, k):
		return nil
	}

	p := problemOnInstance(diag.XUselessOverride, v.instancePath(v.index),
		v.Instance, detail(diag.KindVariable, o.Name))
	p.Place = v.Place(source.Span{Start: o.Span.Start, End: max(o.Span.End, o.ValueSpan.End)})
	p.Related = relatedPlace(v.variablePlace(v.component, export.Name), diag.Say("it has this value here"))
	p.Fixes = v.removeLineFix(diag.Say("Remove the line"), p.Place)

	return []diag.Problem{p}
}

// isSetTwice reports whether another override changes the same export, by its local or full name (MOD-112).
func (v *valueChecker) isSetTwice(o *model.Override, k int) bool {
	for n := range v.Overrides {
		if other := &v.Overrides[n]; other != o {
			if m := model.Overridden(v.exports, other.Name); m.Full == k || slices.Contains(m.Local, k) {
				return true
			}
		}
	}

	return false
}

// checkPortOverride checks that the value given to a random port is a port number (MOD-113), and that no other instance
// on the machine has the same port (MOD-122).
func (v *valueChecker) checkPortOverride(o *model.Override, changed []int) []diag.Problem {
	if !slices.ContainsFunc(changed, func(k int) bool { return v.exports[k].RandomPort() }) {
		return nil
	}

	if !isPortNumber(o.Value) {
		p := problemOnInstance(diag.XInvalidPort, v.instancePath(v.index), v.Instance, detail(diag.KindValue, o.Value))
		p.Place = valuePlace(&v.Origin, o.Span, o.ValueSpan)
		return []diag.Problem{p}
	}

	return v.checkPortConflict(v.takenPorts, v.index, o)
}

// checkMissingValues reports published variables without a value (MOD-116). Addresses and random ports are exempt,
// because they get their values later.
func (v *valueChecker) checkMissingValues() (found []diag.Problem) {
	open := &v.unsetByRank[v.rank]
	if !open.computed {
		open.computed = true
		open.indexes = indexesWithoutValue(v.exports)
	}

	for _, k := range open.indexes {
		if _, local := model.SplitName(v.exports[k].Name); v.overridesExport(k) || v.result.UnreadOfInstances(local) {
			continue
		}

		if v.hasUnknownProperties(v.component) { // its value may be in an unreadable part
			v.mustRecheck = true
			return nil
		}

		p := problemOnInstance(diag.RMMissingVariableValue, v.instancePath(v.index),
			v.Instance, detail(diag.KindVariable, v.exports[k].Name))
		p.Related = exactPlace(v.variablePlace(v.component, v.exports[k].Name),
			diag.Say("declared here without a value"))
		found = append(found, p)
	}

	return found
}

// overridesExport reports whether an override of the instance changes the export at a position.
func (v *valueChecker) overridesExport(k int) bool {
	return slices.ContainsFunc(v.matches, func(m model.Match) bool {
		return m.Full == k ||
			slices.Contains(m.Local, k)
	})
}

// ambiguousOverrideProblem returns the finding for a local name that sets several exports. The fix writes an override
// for each full name, because other components may import any of them.
func (v *valueChecker) ambiguousOverrideProblem(o *model.Override, local []int) diag.Problem {
	p := problemOnInstance(diag.RMAmbiguousOverriding,
		v.instancePath(v.index), v.Instance, detail(diag.KindVariable, o.Name))
	p.Related = exactPlace(v.Place(o.Span), diag.Say("set here"))

	var open []string
	alike := true
	for _, k := range local {
		full := v.exports[k].Name
		p.Details = append(p.Details, detail(diag.KindConflicting, full))
		alike = alike && sameValue(&v.exports[local[0]], &v.exports[k])
		if !slices.ContainsFunc(v.Overrides, func(other model.Override) bool { return other.Name == full }) {
			open = append(open, full)
		}
	}

	p.Fixes = v.expandToFullNamesFix(o, open)
	if !alike { // The variables are unrelated, and the user probably means only one of them.
		for _, full := range open {
			p.Fixes = append(p.Fixes, replaceFix(diag.Say("Write %s", full), v.Place(o.Span), full)...)
		}
	}

	return p
}

// expandToFullNamesFix returns the fix that replaces an override by one for each full name.
func (v *valueChecker) expandToFullNamesFix(o *model.Override, names []string) []diag.Fix {
	at := v.Place(o.Span)
	value := v.Place(o.ValueSpan)
	text := v.fileText(at.File)
	if len(names) == 0 || at.IsZero() || value.Span.End > len(text) {
		return nil
	}

	end := strings.IndexByte(text[value.Span.End:], ';')
	if end < 0 {
		return nil
	}

	end += value.Span.End + 1
	said := text[at.Span.End:end] // This text consists of the colon, the value and the semicolon.
	indent := text[strings.LastIndexByte(text[:at.Span.Start], '\n')+1 : at.Span.Start]

	next := "\n"
	if line, _, _ := strings.Cut(text[end:], "\n"); strings.HasSuffix(line, "\r") {
		next = "\r\n"
	}

	with := strings.Join(names, said+next+indent) + said
	all := source.Place{File: at.File, Span: source.Span{Start: at.Span.Start, End: end}}
	return []diag.Fix{load.Replacement(diag.Say("Write the full names: %s", strings.Join(names, ", ")), all, with)}
}

// undeclaredVariableProblem returns the finding for an override of a variable that the component does not export, with
// advice.
func (v *valueChecker) undeclaredVariableProblem(o *model.Override) diag.Problem {
	p := problemOnInstance(diag.RMMagicInstanceVariable,
		v.instancePath(v.index), v.Instance, detail(diag.KindVariable, o.Name))
	advice, found := decl.Habit(o.Name)
	if !found {
		known := []string{"name", "count", "channels"}
		for _, export := range v.exports {
			_, local := model.SplitName(export.Name)
			known = append(known, local)
		}
		advice = diag.Suggestion(nil, known)
	}

	p.Related = exactPlace(v.Place(o.Span), advice)
	return p
}

// isGraphProperty reports whether name is a property of types rather than of instances (DSL-60).
func isGraphProperty(name string) bool {
	switch strings.ToLower(name) {
	case "exports", "imports", "children", "installer", "facets", "extends":
		return true
	}
	return false
}

// indexesWithoutValue returns the positions of exports without a value.
func indexesWithoutValue(exports []model.Variable) (list []int) {
	for k, v := range exports {
		if !v.Value.Set && !v.Random && !model.IsNetworkName(v.Name) {
			list = append(list, k)
		}
	}
	return list
}

// variablePlace returns the place where a variable of c is declared: by c, by a super component, or by a facet.
func (s *checker) variablePlace(c *model.Component, full string) source.Place {
	for _, super := range s.graph.Supers(c) {
		if at := lastDeclarationPlace(super.Name, super.Origin, super.Exports, full); !at.IsZero() {
			return at
		}
	}

	for _, f := range s.graph.FacetsOf(c) {
		if at := lastDeclarationPlace(f.Name, f.Origin, f.Exports, full); !at.IsZero() {
			return at
		}
	}

	return source.Place{}
}

// lastDeclarationPlace returns the place of the last declaration of a variable in a list, because the last declaration
// takes effect.
func lastDeclarationPlace(owner string, o model.Origin, list []model.Variable, full string) source.Place {
	for _, v := range slices.Backward(list) {
		if model.FullName(owner, v.Name) == full {
			return o.Place(v.Span)
		}
	}
	return source.Place{}
}
