package model

import (
	"maps"
	"slices"
	"strings"
)

// Env has the environment variables that the user gives to the processes of a component, as sorted lines NAME=VALUE.
// It is a text so that policies stay comparable. Its only dollar signs are those of references to secrets.
type Env string

// Prefixes of names in an Env.
const (
	// EnvInterpolated begins the name of a secret that the recipe of an image uses as ${NAME}.
	EnvInterpolated = "ROBOCONF_SECRET_"
	// EnvEncoded begins the name of a variable whose value is NAME=VALUE in Base64. Agents mask the value of each
	// reference in their output, so a sealed value that is not a secret is sent in a form that never appears in output.
	EnvEncoded = "ROBOCONF_BASE64_"
)

var (
	envEscaper   = strings.NewReplacer("%", "%25", "\n", "%0A", "$", "%24")
	envUnescaper = strings.NewReplacer("%25", "%", "%0A", "\n", "%24", "$")
)

// NewEnv returns an Env with the given values. References to stored and sealed secrets in the values remain references.
func NewEnv(values map[string]string) Env {
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(values)) {
		b.WriteString(name + "=")

		for text := values[name]; text != ""; {
			before, ref, after, found := cutSecretRef(text)
			if tag := text[len(before) : len(text)-len(after)]; !found ||
				ref.Generated() || strings.ContainsAny(tag, "%\n") {
				b.WriteString(envEscaper.Replace(before + tag))
			} else {
				b.WriteString(envEscaper.Replace(before) + tag)
			}
			text = after
		}

		b.WriteByte('\n')
	}

	return Env(b.String())
}

// Values returns the values by name.
func (e Env) Values() map[string]string {
	values := map[string]string{}
	for line := range strings.Lines(string(e)) {
		name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "=")
		values[name] = envUnescaper.Replace(value)
	}
	return values
}

// WithSecrets returns the variables with values in place of references, as ReplaceSecretRefs does.
func (e Env) WithSecrets(value func(SecretRef) string) Env {
	return Env(replaceSecretRefs(string(e), value, envEscaper.Replace))
}

// Changed returns the sorted names, as the user wrote them, that have a different value in next or exist in only one of
// e and next.
func (e Env) Changed(next Env) (names []string) {
	count := map[string]int{}
	for line := range strings.Lines(string(e + next)) {
		count[line]++
	}

	for _, line := range slices.Sorted(maps.Keys(count)) {
		if name, _, _ := strings.Cut(line, "="); count[line] == 1 {
			names = append(names, strings.TrimPrefix(strings.TrimPrefix(name, EnvInterpolated), EnvEncoded))
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// secretUses returns the references to secrets in the Env, as uses by the instance at path. No import matches the
// prefix of their variables.
func (e Env) secretUses(path string) (uses []SecretUse) {
	for line := range strings.Lines(string(e)) {
		name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "=")
		for ref := range SecretRefs(value) {
			if !ref.Generated() {
				uses = append(uses, SecretUse{
					Ref:      ref,
					Path:     path,
					Variable: "$env." + name,
					Whole:    value == ref.String(),
				})
			}
		}
	}

	return uses
}

// envSecretUses returns the references in the Env of all instances. A component that has no instance yet, such as a
// scheduled task, has the path @NAME.
func envSecretUses(g *Graph, roots []*Instance) (uses []SecretUse) {
	if g == nil {
		return nil
	}

	for _, name := range slices.Sorted(maps.Keys(g.policies)) {
		env := g.policies[name].Variables
		before := len(uses)
		if !HasSecretRef(string(env)) {
			continue
		}

		for path, i := range Walk(roots) {
			if i.Component == name {
				uses = append(uses, env.secretUses(path)...)
			}
		}

		if len(uses) == before && len(g.Subs(g.Component(name))) == 0 {
			uses = append(uses, env.secretUses("@"+name)...)
		}
	}

	return uses
}
