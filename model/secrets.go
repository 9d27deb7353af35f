package model

import (
	"iter"
	"strings"
)

// RandomSecret reports whether a variable is declared with random[secret], in any letter case.
func (v Variable) RandomSecret() bool { return v.Random && strings.EqualFold(v.Kind, "secret") }

// RandomPort reports whether a variable is random and no secret.
func (v Variable) RandomPort() bool { return v.Random && !v.RandomSecret() }

// SecretRef stands for a secret in a value. Only the agents that need the secret replace it, just before a recipe runs.
type SecretRef struct {
	// Path is the instance for which the manager generates the secret; "" for a secret of the user's store.
	Path string
	// Name is the local name of the random variable, or the name in the store.
	Name string
}

const (
	generatedStart = "${random:"
	storedStart    = "${secret:"
)

// Generated reports whether the manager generates the secret.
func (r SecretRef) Generated() bool { return r.Path != "" }

// String returns the reference as values contain it: ${secret:NAME} or ${random:PATH:NAME}.
func (r SecretRef) String() string {
	if r.Generated() {
		return generatedStart + r.Path + ":" + r.Name + "}"
	}
	return storedStart + r.Name + "}"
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
func ReplaceSecretRefs(text string, value func(SecretRef) string) string {
	var b strings.Builder
	for {
		before, ref, after, found := cutSecretRef(text)
		if !found {
			return b.String() + text
		}
		b.WriteString(before)
		b.WriteString(value(ref))
		text = after
	}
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
	if name, stored := strings.CutPrefix(tag, storedStart); stored {
		return SecretRef{Name: name}, name != "" && !strings.Contains(name, "{")
	}
	rest, generated := strings.CutPrefix(tag, generatedStart)
	ref.Path, ref.Name, _ = strings.Cut(rest, ":")
	return ref, generated && strings.HasPrefix(rest, "/") && ref.Name != "" && !strings.Contains(rest, "{")
}

// withSecretRefs gives each random secret without a value its reference, which is the same under all prefixes.
func withSecretRefs(exports []Variable, path string) {
	for k := range exports {
		if v := &exports[k]; v.RandomSecret() && !v.Value.Set {
			_, local := SplitName(v.Name)
			v.Value = Text(SecretRef{Path: path, Name: local}.String())
		}
	}
}
