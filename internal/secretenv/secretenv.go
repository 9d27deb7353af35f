// Package secretenv tells an agent which parts of its environment are secrets.
package secretenv

import (
	"fmt"
	"slices"
	"strings"
)

// Variable is the environment variable that lists the positions of secrets as START:END:NAME, with byte offsets,
// separated by spaces. It does not have the prefix of the agent's settings, because earlier agents refuse unknown
// settings.
const Variable = "ROBOCONF_SECRET_PLACES"

// minMaskedLength is the length below which a value is not masked, because it would be found in any text.
const minMaskedLength = 4

// Mark adds Variable to env if any value in env contains one of the secrets.
func Mark(env map[string]string, secrets []string) {
	var places []string
	for name, value := range env {
		for _, secret := range secrets {
			if at := strings.Index(value, secret); at >= 0 && len(secret) >= minMaskedLength {
				places = append(places, fmt.Sprintf("%d:%d:%s", at, at+len(secret), name))
			}
		}
	}

	if places != nil {
		slices.Sort(places)
		env[Variable] = strings.Join(slices.Compact(places), " ")
	}
}

// Secrets returns the texts to mask for an environment of "KEY=value" items. These are the Forms of each marked secret.
func Secrets(environ []string) (secrets []string) {
	env := map[string]string{}
	for _, line := range environ {
		name, value, _ := strings.Cut(line, "=")
		env[name] = value
	}

	for place := range strings.FieldsSeq(env[Variable]) {
		var start, end int
		var name string
		_, err := fmt.Sscanf(place, "%d:%d:%s", &start, &end, &name)
		if err == nil && 0 <= start && start < end && end <= len(env[name]) {
			secrets = append(secrets, Forms(env[name][start:end])...)
		}
	}

	slices.Sort(secrets)
	return slices.Compact(secrets)
}

// Forms returns the texts to mask for a secret: the secret itself, and the ways in which set -x prints it. It returns
// nil for a secret that is too short.
func Forms(secret string) []string {
	if len(secret) < minMaskedLength {
		return nil
	}
	return []string{secret, strings.ReplaceAll(secret, "'", `'\''`), ansiQuoted(secret)}
}

// ansiQuoted returns a text as bash writes it between $' and ' in the C locale. Bash does that for words with bytes
// that are not printable in that locale (Bash Reference Manual, "ANSI-C Quoting").
func ansiQuoted(text string) string {
	const plain, escaped = "\a\b\x1b\f\n\r\t\v\\'", `abEfnrtv\'`
	var b strings.Builder
	for _, c := range []byte(text) {
		switch at := strings.IndexByte(plain, c); {
		case at >= 0:
			b.WriteString(`\` + escaped[at:at+1])
		case c < ' ' || c > '~':
			fmt.Fprintf(&b, `\%03o`, c)
		default:
			b.WriteByte(c)
		}
	}

	return b.String()
}
