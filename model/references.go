package model

import (
	"iter"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/source"
)

// AncestorPrefix begins a reference to a variable of an instance above, as in $(ANCESTOR_Tomcat_port).
const AncestorPrefix = "ANCESTOR_"

// MaxValueBytes limits a value whose references are replaced, because each level of references can double its length.
const MaxValueBytes = 64 << 10

// These placeholders stand for the address of the machine in a value until WithAddress replaces them.
const (
	ownAddressPlaceholder      = "$(ip)"
	ancestorAddressPlaceholder = "$(" + AncestorPrefix + "ip)" // in an instance that exports no address itself
)

// Finder returns the instance at a path, or nil if there is none.
type Finder func(path string) *Instance

// FinderOf returns the Finder for the instances below roots.
func FinderOf(roots []*Instance) Finder {
	return func(path string) *Instance { return Find(roots, path) }
}

// References yields each ID between "$(" and ")" in a value, with its span in the value. An ID that names no variable
// is plain text.
func References(value string) iter.Seq[Ref] {
	return func(yield func(Ref) bool) {
		for at := 0; ; {
			open := strings.Index(value[at:], "$(")
			if open < 0 {
				return
			}

			at += open + len("$(")
			end := at
			for end < len(value) && byteClasses[value[end]]&idByte != 0 {
				end++
			}

			name := value[at:end]
			if strings.HasPrefix(value[end:], ")") && IsID(name) &&
				!yield(Ref{name, source.Span{Start: at, End: end}}) {
				return
			}
		}
	}
}

// Referred returns the position of the export that a name refers to, or -1 if there is none. If several exports have
// that local name, it chooses the export that recipes get: the export under the component's own name, or else the first
// export with a prefix (PL-36).
func Referred(component string, exports []Variable, name string) int {
	found := -1
	best := 0
	for k := range exports {
		prefix, local := SplitName(exports[k].Name)
		rank := 2
		switch {
		case prefix != "" && exports[k].Name == name:
			return k
		case local != name && !(IsAddress(name) && strings.EqualFold(local, name)):
			continue
		case prefix == component:
			rank = 3
		case prefix == "":
			rank = 1
		}

		if rank > best {
			found = k
			best = rank
		}
	}

	return found
}

// ReferredAbove returns the position of the export of a component that a name such as ANCESTOR_Tomcat_port refers to,
// or -1 if there is none. named is the component in the name, which is c or a component that c extends. As in recipes,
// "_" can stand for "-" and ".".
func (g *Graph) ReferredAbove(c *Component, exports []Variable, name string) (at int, named *Component) {
	rest, ok := strings.CutPrefix(name, AncestorPrefix)
	if !ok {
		return -1, nil
	}

	rest = sanitizeName(rest)
	for _, super := range g.Supers(c) {
		wanted, ok := strings.CutPrefix(rest, sanitizeName(super.Name)+"_")
		for k := 0; ok && k < len(exports); k++ {
			local := localName(exports[k].Name)
			if sanitizeName(local) == wanted {
				return Referred(c.Name, exports, local), super
			}
		}
	}

	return -1, nil
}

func localName(full string) string {
	_, local := SplitName(full)
	return local
}

// ResolvedExports is like EffectiveExports, but also replaces the references in the values (MOD-118). find looks up the
// ancestors of the instance, up to the machine. References to an address or a random port that is not known yet remain.
func ResolvedExports(g *Graph, path string, i *Instance, address string, find Finder) []Variable {
	exports := EffectiveExports(g, path, i, address)
	if slices.ContainsFunc(exports, hasReference) {
		newResolver(g, path, i, exports, address, find).resolveAll()
	}
	return exports
}

// Unresolved is a variable whose references cannot be replaced, so it keeps its value as written.
type Unresolved struct {
	Name string // full name
	// Cycle holds the local names of the variables that refer to each other. It is nil if the value would be too long
	// instead.
	Cycle []string
}

// UnresolvedExports returns the variables of an instance that are in a cycle of references, or would be longer than
// MaxValueBytes. It leaves out those that only refer to such a variable.
func UnresolvedExports(g *Graph, path string, i *Instance, find Finder) []Unresolved {
	r := newResolver(g, path, i, EffectiveExports(g, path, i, ""), "", find)
	r.resolveAll()
	return r.unresolved
}

func hasReference(v Variable) bool { return strings.Contains(v.Value.Text, "$(") }

// resolver replaces the references in the exports of one instance.
type resolver struct {
	graph     *Graph
	path      string
	component *Component
	exports   []Variable
	// address is the address of the machine, or a placeholder for it.
	address string
	find    Finder
	parent  *resolver // nil until a reference needs it
	states  []resolution
	// inProgress holds the variables that are being resolved, the outermost first.
	inProgress []int
	unresolved []Unresolved
}

type resolution uint8

const (
	notResolved resolution = iota
	resolving
	resolved
	unresolvable
)

// newResolver returns a resolver for the references in the exports of the instance at path. A stand-in uses its own
// variable ip in place of address. An empty address is replaced by a placeholder.
func newResolver(g *Graph, path string, i *Instance, exports []Variable, address string, find Finder) *resolver {
	if at := Referred(i.Component, exports, "ip"); at >= 0 && IsStandIn(i) {
		address = exports[at].Value.Text
	}

	if address == "" {
		address = ancestorAddressPlaceholder
		if hasAddress(exports) {
			address = ownAddressPlaceholder
		}
	}

	return &resolver{
		graph:     g,
		path:      path,
		component: g.Component(i.Component),
		exports:   exports,
		address:   address,
		find:      find,
		states:    make([]resolution, len(exports)),
	}
}

func hasAddress(exports []Variable) bool {
	return slices.ContainsFunc(exports, func(v Variable) bool { return IsAddress(v.Name) })
}

func (r *resolver) resolveAll() {
	for k := 0; k < len(r.exports) && r.component != nil; k++ {
		r.resolve(k)
	}
}

// resolve replaces the references in the export at k. It returns false if that is not possible.
func (r *resolver) resolve(k int) bool {
	switch r.states[k] {
	case resolving:
		var cycle []string
		for _, at := range r.inProgress[slices.Index(r.inProgress, k):] {
			cycle = append(cycle, localName(r.exports[at].Name))
		}
		r.unresolved = append(r.unresolved, Unresolved{r.exports[k].Name, cycle})

	case notResolved:
		r.states[k] = resolving
		r.inProgress = append(r.inProgress, k)
		text, ok := r.expand(k)
		r.states[k] = unresolvable
		r.inProgress = r.inProgress[:len(r.inProgress)-1]

		if ok {
			r.states[k] = resolved
			r.exports[k].Value.Text = text
		}
	}

	return r.states[k] == resolved
}

// expand returns the value of the export at k with its references replaced.
func (r *resolver) expand(k int) (text string, ok bool) {
	text = r.exports[k].Value.Text
	var b strings.Builder
	done := 0
	for ref := range References(text) {
		owner, at := r.lookup(ref.Name)
		value := r.address
		switch {
		case at < 0:
			continue
		case IsAddress(owner.exports[at].Name):
		case !owner.exports[at].Value.Set:
			continue
		case !owner.resolve(at):
			return "", false
		default:
			value = owner.exports[at].Value.Text
		}

		b.WriteString(text[done : ref.Span.Start-len("$(")])
		b.WriteString(escapeIfInURL(text, value))
		done = ref.Span.End + len(")")

		if b.Len() > MaxValueBytes {
			r.unresolved = append(r.unresolved, Unresolved{Name: r.exports[k].Name})
			return "", false
		}
	}

	return b.String() + text[done:], true
}

// escapeIfInURL returns a value with its blanks encoded if it becomes part of a text that is a URL. Blanks are the only
// characters of an instance name that a URL cannot have.
func escapeIfInURL(text, value string) string {
	scheme, _, found := strings.Cut(text, "://")
	if !found || !IsID(scheme) || strings.Contains(text, " ") || HasSecretRef(value) {
		return value
	}
	return strings.ReplaceAll(value, " ", "%20")
}

// lookup returns the instance and the position of the export that a name refers to, or -1 if there is none.
func (r *resolver) lookup(name string) (owner *resolver, at int) {
	at = Referred(r.component.Name, r.exports, name)
	if at >= 0 || !strings.HasPrefix(name, AncestorPrefix) {
		return r, at
	}

	for owner = r.parentResolver(); owner != nil; owner = owner.parentResolver() {
		at, _ = r.graph.ReferredAbove(owner.component, owner.exports, name)
		if at >= 0 {
			return owner, at
		}
	}

	return nil, -1
}

// parentResolver returns the resolver of the parent instance. It returns nil for a machine, because the agent of a
// machine does not know what is outside of it.
func (r *resolver) parentResolver() *resolver {
	path := Parent(r.path)
	if r.parent != nil || path == "" || r.graph.IsMachine(r.component) {
		return r.parent
	}

	if i := r.find(path); i != nil && r.graph.Component(i.Component) != nil {
		r.parent = newResolver(r.graph, path, i, EffectiveExports(r.graph, path, i, ""), r.address, r.find)
	}

	return r.parent
}

// replaceAddressPlaceholders replaces the placeholders for the address in the resolved values of an instance, in place.
func replaceAddressPlaceholders(exports []Variable, address string) {
	if !slices.ContainsFunc(exports, hasReference) {
		return
	}

	pending := ancestorAddressPlaceholder
	if hasAddress(exports) {
		pending = ownAddressPlaceholder
	}

	for k := range exports {
		exports[k].Value.Text = strings.ReplaceAll(exports[k].Value.Text, pending, address)
	}
}

// Above returns the components that the listed components may be deployed on, directly or not, up to their machines,
// the nearest first.
func (g *Graph) Above(list ...*Component) (above []*Component) {
	seen := map[*Component]bool{}
	for todo := slices.Clone(list); len(todo) > 0; todo = todo[1:] {
		if g.IsMachine(todo[0]) {
			continue
		}

		for _, c := range g.Ancestors(todo[0]) {
			if !seen[c] {
				seen[c] = true
				above = append(above, c)
				todo = append(todo, c)
			}
		}
	}

	return above
}

// Target is a variable that a reference may name.
type Target struct {
	// Component is the component of the instance that exports the variable.
	Component *Component
	Local     string
	// Named is the component in the name of a reference to an ancestor instance. It is nil for other references.
	Named *Component
}

// Targets returns the variables that a name may refer to in a value of an instance of c, wherever that is deployed.
func (g *Graph) Targets(c *Component, name string) (targets []Target) {
	if c == nil {
		return nil
	}

	if at := Referred(c.Name, g.Exports(c), name); at >= 0 {
		return []Target{{Component: c, Local: localName(g.Exports(c)[at].Name)}}
	}

	if !strings.HasPrefix(name, AncestorPrefix) {
		return nil
	}

	for _, above := range g.Above(c) {
		if at, named := g.ReferredAbove(above, g.Exports(above), name); at >= 0 {
			targets = append(targets, Target{above, localName(g.Exports(above)[at].Name), named})
		}
	}

	return targets
}
