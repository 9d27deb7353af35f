package model

import (
	"fmt"
	"iter"
	"slices"
	"strings"
)

// ClusterSecret is the name of a generated secret that has the same value in all instances of its component, so that the
// members of a cluster can recognise each other.
const ClusterSecret = "cluster_secret"

// RandomSecret reports whether a variable is declared with random[secret], in any letter case.
func (v Variable) RandomSecret() bool { return v.Random && strings.EqualFold(v.Kind, "secret") }

// RandomPort reports whether a variable is random and not a secret.
func (v Variable) RandomPort() bool { return v.Random && !v.RandomSecret() }

// SecretRef stands for a secret in a value. Only the agents that need the secret replace it, just before a recipe runs.
type SecretRef struct {
	// Path is the instance for which the manager generates the secret. It is "" for a secret of the user's store.
	Path string
	// Name is the local name of the random variable, or the name in the store.
	Name string
	// Sealed means that Name holds the name of a key together with the encrypted value.
	Sealed bool
}

const (
	generatedPrefix = "${random:"
	storedPrefix    = "${secret:"
	sealedPrefix    = "${sealed:"
)

// Generated reports whether the manager generates the secret.
func (r SecretRef) Generated() bool { return r.Path != "" }

// String returns the reference as values contain it: ${secret:NAME} or ${random:PATH:NAME}.
func (r SecretRef) String() string {
	if r.Generated() {
		return generatedPrefix + r.Path + ":" + r.Name + "}"
	}
	if r.Sealed {
		return sealedPrefix + r.Name + "}"
	}

	return storedPrefix + r.Name + "}"
}

// SecretRefs returns the references in a text, in order.
func SecretRefs(text string) iter.Seq[SecretRef] {
	return func(yield func(SecretRef) bool) {
		for {
			_, ref, after, found := cutSecretRef(text)
			if !found || !yield(ref) {
				return
			}
			text = after
		}
	}
}

// HasSecretRef reports whether a text contains a reference.
func HasSecretRef(text string) bool {
	_, _, _, found := cutSecretRef(text)
	return found
}

// ReplaceSecretRefs returns a text with each reference replaced. It does not look for references in the replacements.
// They are percent-encoded inside a URL: after "://", up to the next blank.
func ReplaceSecretRefs(text string, value func(SecretRef) string) string {
	return replaceSecretRefs(text, value, func(same string) string { return same })
}

// replaceSecretRefs returns text with each reference to a secret replaced by its value. A value inside a URL is
// percent-encoded, and every value is then passed through escape.
func replaceSecretRefs(text string, value func(SecretRef) string, escape func(string) string) string {
	var b strings.Builder
	for url := false; ; {
		before, ref, after, found := cutSecretRef(text)
		if !found {
			return b.String() + text
		}

		b.WriteString(before)

		blank := strings.LastIndexAny(before, " \t\n")
		url = (url && blank < 0) || strings.Contains(before[blank+1:], "://")
		if url {
			b.WriteString(escape(PercentEncode(value(ref))))
		} else {
			b.WriteString(escape(value(ref)))
		}

		text = after
	}
}

// PercentEncode encodes all bytes but the unreserved characters of RFC 3986, section 2.3.
func PercentEncode(text string) string {
	var b strings.Builder
	for _, c := range []byte(text) {
		if ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') ||
			('0' <= c && c <= '9') || strings.IndexByte("-._~", c) >= 0 {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, "%%%02X", c)
		}
	}

	return b.String()
}

// SecretUse is a reference in the value of a variable of an instance.
type SecretUse struct {
	Ref      SecretRef
	Path     string
	Variable string // full name
	// Whole is true if the value consists only of the reference.
	Whole bool
	// Consumers are the consumers of the instance. See the function Consumers.
	Consumers []string
}

// SecretUses returns the references in the values of all instances, parents first. It leaves out a generated secret
// that belongs neither to the instance nor to one of its ancestors, so that no instance can obtain a password by
// spelling out its reference.
func SecretUses(g *Graph, roots []*Instance) (uses []SecretUse) {
	if !mayHaveSecrets(g, roots) {
		return envSecretUses(g, roots)
	}

	for path, i := range Walk(roots) {
		for _, v := range ResolvedExports(g, path, i, "", FinderOf(roots)) {
			for ref := range SecretRefs(v.Value.Text) {
				if !ref.Generated() || strings.HasPrefix(path+"/", ref.Path+"/") {
					uses = append(uses, SecretUse{ref, path, v.Name, v.Value.Text == ref.String(), Consumers(g, i)})
				}
			}
		}
	}

	return append(uses, envSecretUses(g, roots)...)
}

// mayHaveSecrets reports whether the instances may use a secret. It is much faster than resolving all values.
func mayHaveSecrets(g *Graph, roots []*Instance) bool {
	declared := func(v Variable) bool { return v.RandomSecret() || HasSecretRef(v.Value.Text) }
	set := func(o Override) bool { return HasSecretRef(o.Value) }
	return slices.ContainsFunc(roots, func(i *Instance) bool {
		return slices.ContainsFunc(i.Overrides, set) ||
			slices.ContainsFunc(g.Exports(g.Component(i.Component)), declared) ||
			mayHaveSecrets(g, i.Children)
	})
}

// Reaches reports whether the recipes of an instance of the same application get the variable: as their own, from an
// instance above, or as an import.
func (u SecretUse) Reaches(g *Graph, path, component string) bool {
	prefix, local := SplitName(u.Variable)
	matches := func(i Import) bool { return !i.External && i.Prefix == prefix && (i.Name == "*" || i.Name == local) }
	return strings.HasPrefix(path+"/", u.Path+"/") ||
		(g.Admits(u.Consumers, component) && slices.ContainsFunc(g.Imports(g.Component(component)), matches))
}

// ReachesExternal reports whether the imports of a component of another application get the variable. prefix and
// exports come from the descriptor of the variable's own application, to which the other application must be bound.
func (u SecretUse) ReachesExternal(prefix string, exports []Export, imports []Import) bool {
	return u.Consumers == nil && slices.ContainsFunc(exports, func(e Export) bool {
		return e.Variable == u.Variable && slices.ContainsFunc(imports, func(i Import) bool {
			return i.External && i.Prefix == prefix && (i.Name == "*" || i.Name == e.Alias)
		})
	})
}

// cutSecretRef cuts a text around its first reference.
func cutSecretRef(text string) (before string, ref SecretRef, after string, found bool) {
	for at := 0; ; at += len("${") {
		n := strings.Index(text[at:], "${")
		if n < 0 {
			return text, SecretRef{}, "", false
		}

		at += n
		tag, rest, closed := strings.Cut(text[at:], "}")
		if !closed {
			return text, SecretRef{}, "", false
		}

		if ref, ok := parseSecretRef(tag); ok {
			return text[:at], ref, rest, true
		}
	}
}

// parseSecretRef parses a reference without its closing brace. Names of instances contain neither colons nor braces.
func parseSecretRef(tag string) (ref SecretRef, ok bool) {
	if name, stored := strings.CutPrefix(tag, storedPrefix); stored {
		return SecretRef{Name: name}, name != "" && !strings.Contains(name, "{")
	}

	if name, sealed := strings.CutPrefix(tag, sealedPrefix); sealed {
		return SecretRef{Name: name, Sealed: true}, strings.Contains(name, ":") && !strings.Contains(name, "{")
	}

	rest, generated := strings.CutPrefix(tag, generatedPrefix)
	ref.Path, ref.Name, _ = strings.Cut(rest, ":")
	return ref, generated && strings.HasPrefix(rest, "/") && ref.Name != "" && !strings.Contains(rest, "{")
}

// setSecretRefs sets the value of each random secret without a value to its reference, in place. The reference is the
// same under all prefixes.
func setSecretRefs(exports []Variable, path string) {
	for k := range exports {
		if v := &exports[k]; v.RandomSecret() && !v.Value.Set {
			_, local := SplitName(v.Name)
			v.Value = Text(SecretRef{Path: path, Name: local}.String())
		}
	}
}
