package compose

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// vault keeps the values that must not be in the model. In texts, a character that no file contains stands for each
// value; it is replaced by a reference when the text is written.
type vault struct {
	app     string // the application of the secrets, because the same name means another secret in another application
	entries []entry
	holders []holder
	names   map[string]bool // the values of secrets that are also the name of a user, a database or the like
}

// entry is a value that is not copied.
type entry struct {
	name  string // the variable with which recipes get it
	value string // "" if it is not known
	// needed is false for an optional value: a variable without a value in the files and without the name of a secret.
	needed bool
	// env is true if name is an environment variable of the Compose file.
	env bool
	// secret is true if the name is that of a secret; other values only may be secrets.
	secret bool
}

// firstSign is the start of a private use plane of Unicode, with a character for each of 65534 entries.
const firstSign = 0xF0000

func (v *vault) find(sign rune) (entry, bool) {
	i := int(sign) - firstSign
	if i < 0 || i >= len(v.entries) {
		return entry{}, false
	}
	return v.entries[i], true
}

func (v *vault) sign(e entry) string {
	i := slices.IndexFunc(v.entries, func(x entry) bool { return x.name == e.name && x.value == e.value })
	if i < 0 {
		i = len(v.entries)
		v.entries = append(v.entries, e)
	}
	return string(rune(firstSign + i))
}

// variable returns the replacement for a variable of .env: its value if it is clearly not a secret.
func (v *vault) variable(name, value string, shown map[string]bool) string {
	if _, done := v.find(first(value)); done || shown[name] || !secretName(name, value) && !doubtful(name, value) {
		return value
	}
	return v.sign(entry{name: name, value: value, needed: true, env: true, secret: secretName(name, value)})
}

// absent returns the replacement for a variable without a value.
func (v *vault) absent(name string, required bool, shown map[string]bool) string {
	if shown[name] {
		return ""
	}
	secret := secretName(name, "?")
	return v.sign(entry{name: name, needed: required || secret, env: true, secret: secret})
}

// variables returns the names of the environment variables that are references, sorted.
func (v *vault) variables() []string {
	var names []string
	for _, e := range v.entries {
		if e.env {
			names = append(names, e.name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// conceal returns the character for a secret in the Compose file itself. Equal values share a name; different ones with
// the same name get the name of their service.
func (v *vault) conceal(service, name, value string) string {
	for _, e := range v.entries {
		if e.value == value && e.name == name {
			return v.sign(e)
		}
	}
	free := name
	for n := 1; slices.ContainsFunc(v.entries, func(e entry) bool { return e.name == free }); n++ {
		free = variableOf(service + "_" + name)
		if n > 1 {
			free = fmt.Sprintf("%s_%d", free, n)
		}
	}
	return v.sign(entry{name: free, value: value, needed: true, secret: true})
}

// reference returns the reference to a secret in the properties of a target.
func (v *vault) reference(e entry) string { return "${secret:" + v.key(e) + "}" }

// key returns the name of a secret in the store, which allows 64 letters, digits and few signs.
func (v *vault) key(e entry) string {
	app := strings.TrimLeft(strings.Map(func(r rune) rune {
		if r < unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune("._-", r)) {
			return r
		}
		return '-'
	}, v.app), ".")
	key := app + "." + e.name
	return key[max(0, len(key)-64):]
}

// named returns a text for users, with names instead of secret values.
func (v *vault) named(text string) string {
	return v.replace(text, func(e entry) string { return "${" + e.name + "}" })
}

// spelled returns a text for a place that cannot contain a reference, such as the name of an image. Only values with
// the name of a secret are left out.
func (v *vault) spelled(text string) string {
	return v.replace(text, func(e entry) string {
		if e.secret {
			return v.reference(e)
		}
		return e.value
	})
}

func (v *vault) replace(text string, by func(entry) string) string {
	var b strings.Builder
	for _, c := range text {
		if e, ours := v.find(c); ours {
			b.WriteString(by(e))
		} else {
			b.WriteRune(c)
		}
	}
	return b.String()
}

func first(text string) rune {
	for _, c := range text {
		return c
	}
	return 0
}

func variableOf(name string) string {
	name = strings.ToUpper(strings.Trim(notInNames.ReplaceAllString(name, "_"), "_"))
	if name == "" || name[0] >= '0' && name[0] <= '9' {
		name = "_" + name
	}
	return name
}

// whole reports whether a text is exactly one reference.
func (v *vault) whole(text string) bool {
	_, ours := v.find(first(text))
	return ours && utf8.RuneCountInString(text) == 1
}

var flag = regexp.MustCompile(`^--?[A-Za-z][A-Za-z0-9-]*$`)

// hideAll replaces the secrets in the words of a command, including the values of flags.
func (v *vault) hideAll(service string, words []string) []string {
	hidden := slices.Clone(words)
	for i, word := range words {
		hidden[i] = v.hide(service, "command", word)
		if i == 0 || v.whole(word) || word == "" || strings.ContainsRune("-$", rune(word[0])) {
			continue
		}
		if name := words[i-1]; flag.MatchString(name) && secretName(name, word) {
			hidden[i] = v.shared(service, variableOf(name), strings.Join(words, " "), word)
		}
	}
	return hidden
}

// hide replaces the secrets in a value of the Compose file.
func (v *vault) hide(service, name, value string) string {
	if v.whole(value) {
		return value
	}
	if isSecret(name, value) {
		return v.conceal(service, variableOf(name), v.replace(value, func(e entry) string { return e.value }))
	}
	for _, p := range places {
		value = v.hidePlace(service, name, value, p)
	}
	return value
}

// hidePlace replaces the secrets in one kind of place.
func (v *vault) hidePlace(service, name, text string, p place) string {
	var b strings.Builder
	at := 0
	for _, m := range p.what.FindAllStringSubmatchIndex(text, -1) {
		start, end := m[len(m)-2], m[len(m)-1]
		secret, own := text[start:end], text[m[2]:m[3]]
		if v.named(secret) != secret || p.named && !secretName(own, secret) { // already a reference, or not a secret
			continue
		}
		called := variableOf(name) + p.suffix
		if p.named {
			called = variableOf(name + "_" + own)
		}
		b.WriteString(text[at:start])
		b.WriteString(v.shared(service, called, text, secret))
		at = end
	}
	return b.String() + text[at:]
}

// shared returns the character for a secret inside a text. Another variable, such as that of the server, often has the
// same value.
func (v *vault) shared(service, name, text, value string) string {
	if sign := v.likeliest(service, text, value); sign != "" {
		return sign
	}
	return v.conceal(service, name, value)
}
