package targetkeys

import (
	"cmp"
	"iter"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
)

// Mistake is a violation of a handler's rule. These rules do not cover the types of keys, nor the keys that are always
// required.
type Mistake struct {
	Key string
	// Reason starts with "it", which stands for the key.
	Reason diag.Phrase
	// With lists the other keys that the rule has read.
	With []string
	Kind MistakeKind
}

// MistakeKind says what the consequence of a Mistake is.
type MistakeKind uint8

// These are the kinds of mistakes.
const (
	Invalid  MistakeKind = iota // the handler refuses the value
	Missing                     // the handler refuses the target without the key
	Doubtful                    // the handler accepts the value, but it probably does not work
)

// Text returns the reason in English, as a phrase that follows the name of the key.
func (m Mistake) Text() string { return refusal(m.Reason).Error() }

// reasonError is the reason of a Mistake as an error.
type refusal diag.Phrase

func (r refusal) Error() string { return strings.TrimPrefix(diag.Phrase(r).String(), "it ") }

// Mistakes returns the mistakes in the properties of a target. It treats a reference such as ${env:NAME} as literal
// text.
func (h Handler) Mistakes(properties map[string]string) []Mistake {
	t := target{keys: h.Keys, properties: properties}
	if h.rules != nil {
		h.rules(&t)
	}
	return t.mistakes
}

// Refusals yields each key for which a handler refuses the properties, with the reason.
func Refusals(handler string, properties map[string]string) iter.Seq2[string, string] {
	return func(yield func(key, text string) bool) {
		h, _ := Find(handler)
		for _, m := range h.Mistakes(properties) {
			if m.Kind != Doubtful && !yield(m.Key, m.Text()) {
				return
			}
		}
	}
}

// checker gives the rules of a handler access to the properties of a target, and collects their mistakes.
type target struct {
	keys       []Key
	properties map[string]string
	mistakes   []Mistake
}

func (t *target) has(key string) bool { return strings.TrimSpace(t.properties[key]) != "" }

// value returns the trimmed value of a key, or its default if it is empty.
func (t *target) text(key string) string {
	return cmp.Or(strings.TrimSpace(t.properties[key]), Default(t.keys, key))
}

// keysWithPrefix returns the keys that consist of a prefix and a name, sorted.
func (t *target) family(prefix string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(t.properties)), func(key string) bool {
		return key == prefix || !strings.HasPrefix(key, prefix)
	})
}

// addInvalid records that the handler refuses the value of a key. otherKeys lists the other keys that the rule has
// read.
func (t *target) refuse(key string, reason diag.Phrase, with ...string) {
	t.mistakes = append(t.mistakes, Mistake{key, reason, with, Invalid})
}

// addDoubtful records that the value of a key is accepted, but probably does not work.
func (t *target) doubt(key string, reason diag.Phrase, with ...string) {
	t.mistakes = append(t.mistakes, Mistake{key, reason, with, Doubtful})
}

// addParseError records the error of one of this package's parsers as a mistake of a key. It ignores nil and other
// errors.
func (t *target) parsed(key string, err error) {
	if reason, invalid := err.(refusal); invalid {
		t.refuse(key, diag.Phrase(reason))
	}
}

// requireKeys records a mistake for each of the keys that has no value.
func (t *target) require(keys []string, reason diag.Phrase, with ...string) {
	for _, key := range keys {
		if !t.has(key) {
			t.mistakes = append(t.mistakes, Mistake{key, reason, with, Missing})
		}
	}
}

// checkHTTPURL records a mistake if a key is set to anything other than an HTTP or HTTPS URL.
func (t *target) webAddress(key string, with ...string) {
	u, err := url.Parse(t.text(key))
	if t.has(key) && (err != nil || u.Host == "" || (u.Scheme != "https" && u.Scheme != "http")) {
		k, _ := Known(t.keys, key)
		t.refuse(key, diag.Say("it must be an address such as %s", k.Example), with...)
	}
}

// Items splits a comma-separated list into trimmed items, and drops the empty ones.
func Items(list string) (items []string) {
	for item := range strings.SplitSeq(list, ",") {
		item = strings.TrimSpace(item)
		if item != "" {
			items = append(items, item)
		}
	}
	return items
}
