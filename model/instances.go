package model

import (
	"iter"
	"slices"
	"strings"
)

// Walk returns every instance below roots with its path, parents first, depth first, in declaration order (MOD-90).
func Walk(roots []*Instance) iter.Seq2[string, *Instance] {
	return func(yield func(string, *Instance) bool) { walk("", roots, yield) }
}

func walk(parentPath string, list []*Instance, yield func(string, *Instance) bool) bool {
	for _, i := range list {
		path := parentPath + "/" + i.Name
		if !yield(path, i) || !walk(path, i.Children, yield) {
			return false
		}
	}
	return true
}

// Find returns the instance at a path below roots, or nil if a name is missing (MOD-91). If siblings have the same
// name, the first counts.
func Find(roots []*Instance, path string) *Instance {
	branch := Branch(roots, path)
	if len(branch) == 0 {
		return nil
	}
	return branch[len(branch)-1]
}

// Branch returns the instances from the root down to path, or nil if a name is missing.
func Branch(roots []*Instance, path string) []*Instance {
	var branch []*Instance
	list := roots
	for name := range strings.SplitSeq(strings.TrimPrefix(path, "/"), "/") {
		next := findByName(list, name)
		if next == nil {
			return nil
		}
		branch = append(branch, next)
		list = next.Children
	}

	return branch
}

func findByName(list []*Instance, name string) *Instance {
	for _, i := range list {
		if i.Name == name {
			return i
		}
	}
	return nil
}

// Scoped returns the path of the machine that the instance at path runs on: the instance itself or its nearest
// ancestor that is a machine, otherwise the root (MOD-92). It is "" if there is no such instance.
func Scoped(g *Graph, roots []*Instance, path string) string {
	branch := Branch(roots, path)
	if len(branch) == 0 {
		return ""
	}

	at := 0
	for k, i := range branch {
		if c := g.Component(i.Component); c != nil && g.IsMachine(c) {
			at = k
		}
	}

	var b strings.Builder
	for _, i := range branch[:at+1] {
		b.WriteByte('/')
		b.WriteString(i.Name)
	}

	return b.String()
}

// EffectiveExports returns the variables that an instance publishes, sorted by full name, after overrides, address and
// meta-variables are applied (MOD-115). A name without prefix is a variable of this instance only (MOD-110). address is
// "" if it is not known yet. References to other variables are left to ResolvedExports.
func EffectiveExports(g *Graph, path string, i *Instance, address string) []Variable {
	declared := g.Exports(g.Component(i.Component))
	out := make([]Variable, len(declared), len(declared)+len(i.Overrides))
	copy(out, declared)

	out = applyOverrides(out, i.Overrides)
	setSecretRefs(out, path)
	for k := range out {
		v := &out[k]
		if address != "" && IsAddress(v.Name) && !IsStandIn(i) {
			v.Value = Text(address)
		}
		if v.Value.Set && strings.Contains(v.Value.Text, "$(ROBOCONF_") {
			v.Value.Text = withMetaVariables(v.Value.Text, path, i)
		}
	}

	sortVariables(out)
	return out
}

// WithAddress returns a copy of exports in which the variables named ip, and the references to them that
// ResolvedExports has left, are set to address. An empty address sets nothing.
func WithAddress(exports []Variable, address string) []Variable {
	out := slices.Clone(exports)

	if address == "" {
		return out
	}

	replaceAddressPlaceholders(out, address)

	for k := range out {
		if IsAddress(out[k].Name) {
			out[k].Value = Text(address)
		}
	}

	return out
}

// IsAddress reports whether the address of the machine replaces the value of a variable, which is the case if its local
// name is ip. A variable that belongs only to the instance has no prefix.
func IsAddress(full string) bool {
	_, local := SplitName(full)
	return strings.EqualFold(local, "ip") || strings.EqualFold(full, "ip")
}

// applyOverrides applies the values of an instance to its exports. Local names are applied first, so that full names
// win (MOD-112).
func applyOverrides(exports []Variable, list []Override) []Variable {
	declared := len(exports)
	for _, o := range list {
		switch local := Overridden(exports[:declared], o.Name); {
		case local.Full >= 0, o.Name == ForProperty && len(local.Local) == 0:
			continue
		case len(local.Local) == 1:
			exports[local.Local[0]].Value = Text(o.Value)
		default:
			for _, k := range local.Local {
				exports[k].Value = Text(o.Value)
			}
			exports = setInstanceVariable(exports, declared, o)
		}
	}

	for _, o := range list {
		if k := Overridden(exports[:declared], o.Name).Full; k >= 0 {
			exports[k].Value = Text(o.Value)
		}
	}

	return exports
}

// setInstanceVariable adds a variable without prefix, which only the instance has. If a name is repeated, the last
// value wins.
func setInstanceVariable(exports []Variable, declared int, o Override) []Variable {
	for k := declared; k < len(exports); k++ {
		if exports[k].Name == o.Name {
			exports[k].Value = Text(o.Value)
			return exports
		}
	}
	return append(exports, Variable{Name: o.Name, Value: Text(o.Value), Span: o.Span, ValueSpan: o.ValueSpan})
}

// Match describes which exports an override changes (MOD-110).
type Match struct {
	// Full is the index of the export with exactly that full name, or -1 if there is none.
	Full int
	// Local holds the indices of the exports with that local name, if no full name matches.
	Local []int
}

// Overridden finds the exports that an override called name changes.
func Overridden(exports []Variable, name string) Match {
	m := Match{Full: -1}
	for k := range exports {
		full := exports[k].Name
		if full == name {
			return Match{Full: k}
		}

		if n := len(full) - len(name); n > 0 && full[n-1] == '.' && full[n:] == name {
			if _, local := SplitName(full); local == name {
				m.Local = append(m.Local, k)
			}
		}
	}

	return m
}

// withMetaVariables replaces the five meta-variables of MOD-115 in a text. No valid name contains one.
func withMetaVariables(text, path string, i *Instance) string {
	pairs := MetaVariables(path, i.Component)
	for k := 0; k < len(pairs); k += 2 {
		text = strings.ReplaceAll(text, "$("+pairs[k]+")", pairs[k+1])
	}
	return text
}

// MetaVariables returns the names of MOD-115 without "$(" and ")", each followed by its value for an instance.
func MetaVariables(path, component string) []string {
	inner := strings.TrimPrefix(path, "/")
	names := strings.Split(inner, "/")
	name := names[len(names)-1]
	for a, b := 0, len(names)-1; a < b; a, b = a+1, b-1 {
		names[a], names[b] = names[b], names[a]
	}

	return []string{
		"ROBOCONF_INSTANCE_NAME", name,
		"ROBOCONF_INSTANCE_PATH", path,
		"ROBOCONF_COMPONENT_NAME", component,
		"ROBOCONF_CLEAN_INSTANCE_PATH", sanitizeName(inner),
		"ROBOCONF_CLEAN_REVERSED_INSTANCE_PATH", sanitizeName(strings.Join(names, "/")),
	}
}

// sanitizeName replaces every character other than an ASCII letter, digit or underscore.
func sanitizeName(s string) string {
	return strings.Map(func(r rune) rune {
		if r == '_' || ('0' <= r && r <= '9') || ('a' <= r && r <= 'z') || ('A' <= r && r <= 'Z') {
			return r
		}
		return '_'
	}, s)
}
