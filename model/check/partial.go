package check

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/syntax"
)

// partialOverride is an override that sets only one of the full names of an inherited variable (MOD-111).
type partialOverride struct {
	full, local, value string
	// unset holds the other names of the variable that get no value at the same place.
	unset []model.Variable
	// isOnlyNameSet is true if none of the other names gets a value.
	isOnlyNameSet bool
}

// findPartialOverride returns the names of a variable that an override of the name full leaves unset. isSet reports
// whether the same place gives a value to a name. ok is false if all names are set, or if the variable is not
// inherited.
func (s *checker) findPartialOverride(exports []model.Variable, full, value string, isSet func(string) bool) (
	o partialOverride, ok bool,
) {
	_, local := model.SplitName(full)
	names := model.Overridden(exports, local).Local
	if len(names) < 2 || isSet(local) || model.IsAddress(full) || !s.graph.OneVariable(exports, names) {
		return o, false
	}

	o = partialOverride{full: full, local: local, value: value}
	for _, k := range names {
		if !isSet(exports[k].Name) {
			o.unset = append(o.unset, exports[k])
		}
	}

	o.isOnlyNameSet = len(o.unset) == len(names)-1
	return o, len(o.unset) > 0
}

// differingValueDetails returns the details of a finding if the recipes of an instance or its importers get a value
// other than the override. Otherwise it returns nil. Variables without a value have a finding of their own.
func (s *checker) differingValueDetails(o partialOverride, component string) (details []diag.Detail) {
	for _, v := range o.unset {
		prefix, _ := model.SplitName(v.Name)
		external := slices.ContainsFunc(s.app.Descriptor.Exports, func(e model.Export) bool {
			return e.Variable == v.Name
		})
		used := prefix == component || external || s.graph.Imported(prefix, o.local)
		if used && ((v.Value.Set && v.Value.Text != o.value) || (!v.Value.Set && v.Random)) {
			details = append(details, detail(diag.KindConflicting, v.Name))
		}
	}

	if details == nil {
		return nil
	}

	return append([]diag.Detail{detail(diag.KindVariable, o.full), detail(diag.KindName, o.local)}, details...)
}

// checkPartialOverride reports an override by full name that does not reach both the recipes of the instance and its
// importers.
func (v *valueChecker) checkPartialOverride(o *model.Override) []diag.Problem {
	part, ok := v.findPartialOverride(v.exports, o.Name, o.Value, func(name string) bool {
		return slices.ContainsFunc(v.Overrides, func(other model.Override) bool { return other.Name == name })
	})
	if !ok || syntax.IsInstanceProperty(part.local) { // "name" or "count" would not set the variable
		return nil
	}

	v.mustRecheck = true // the result depends on the imports of other components

	details := v.differingValueDetails(part, v.component.Name)
	if details == nil {
		return nil
	}

	p := problemOnInstance(diag.XPartialOverride, v.instancePath(v.index), v.Instance, details...)
	p.Place = v.Place(o.Span)
	if part.isOnlyNameSet {
		p.Fixes = replaceFix(diag.Say("Write %s", part.local), p.Place, part.local)
	}

	return []diag.Problem{p}
}

// checkPartialExportKeys reports the keys of an environment that set a variable by a full name which does not reach
// both the recipes of the instance and its importers.
func (s *checker) checkPartialExportKeys(e config.Environment) {
	keys := map[string]int{}
	for n, entry := range e.File.Entries {
		if strings.HasPrefix(entry.Key, config.ExportPrefix) {
			keys[entry.Key] = n + 1
		}
	}

	if len(keys) == 0 {
		return
	}

	for at, i := range model.Walk(s.app.Instances) {
		start := config.ExportPrefix + at + "."
		isSet := func(name string) bool { return keys[start+name] > 0 }
		for _, v := range s.graph.Exports(s.graph.Component(i.Component)) {
			if !isSet(v.Name) {
				continue
			}

			entry := e.File.Entries[keys[start+v.Name]-1]
			part, _ := s.findPartialOverride(model.EffectiveExports(s.graph, at, i, ""), v.Name, entry.Value, isSet)
			details := s.differingValueDetails(part, i.Component)
			if details == nil {
				continue
			}

			p := e.Add(diag.XPartialOverride, entry.KeySpan, details...)
			if part.isOnlyNameSet {
				key := strings.ReplaceAll(start+part.local, " ", `\ `)
				p.Fixes = replaceFix(diag.Say("Write %s", part.local), p.Place, key)
			}
		}
	}
}
