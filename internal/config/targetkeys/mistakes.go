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

// Mistake is a violated rule of a handler. The types of the keys and the required keys are not among these rules.
type Mistake struct {
	Key string
	// Reason starts with "it", which stands for the key.
	Reason diag.Phrase
	// With are the other keys that the rule has read.
	With []string
	Kind MistakeKind
}

// MistakeKind says what follows from a Mistake.
type MistakeKind uint8

// The kinds of mistakes.
const (
	Invalid  MistakeKind = iota // the handler refuses the value
	Missing                     // the handler refuses the target without the key
	Doubtful                    // the handler accepts the value, but it probably does not work
)

// Text returns the reason in English, to follow the key.
func (m Mistake) Text() string { return refusal(m.Reason).Error() }

// refusal is the reason of a Mistake as an error.
type refusal diag.Phrase

func (r refusal) Error() string { return strings.TrimPrefix(diag.Phrase(r).String(), "it ") }

// Mistakes returns the mistakes in the properties of a target. It takes a reference such as ${env:NAME} as text.
func (h Handler) Mistakes(properties map[string]string) []Mistake {
	t := target{keys: h.Keys, properties: properties}
	if h.rules != nil {
		h.rules(&t)
	}
	return t.mistakes
}

// Refusals yields the keys for which a handler refuses properties, with the reasons.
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

// target gives rules the properties of a target, and collects their mistakes.
type target struct {
	keys       []Key
	properties map[string]string
	mistakes   []Mistake
}

func (t *target) has(key string) bool { return strings.TrimSpace(t.properties[key]) != "" }

// text returns the value of a key without blanks around it, or its default.
func (t *target) text(key string) string {
	return cmp.Or(strings.TrimSpace(t.properties[key]), Default(t.keys, key))
}

// family returns the keys that consist of a prefix and a name, sorted.
func (t *target) family(prefix string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(t.properties)), func(key string) bool {
		return key == prefix || !strings.HasPrefix(key, prefix)
	})
}

func (t *target) refuse(key string, reason diag.Phrase, with ...string) {
	t.mistakes = append(t.mistakes, Mistake{key, reason, with, Invalid})
}

func (t *target) doubt(key string, reason diag.Phrase, with ...string) {
	t.mistakes = append(t.mistakes, Mistake{key, reason, with, Doubtful})
}

// parsed reports the error of a parser of this package, if there is one.
func (t *target) parsed(key string, err error) {
	if reason, invalid := err.(refusal); invalid {
		t.refuse(key, diag.Phrase(reason))
	}
}

// require reports those of some keys that have no value.
func (t *target) require(keys []string, reason diag.Phrase, with ...string) {
	for _, key := range keys {
		if !t.has(key) {
			t.mistakes = append(t.mistakes, Mistake{key, reason, with, Missing})
		}
	}
}

// webAddress reports a value that is not an address of HTTP or HTTPS.
func (t *target) webAddress(key string, with ...string) {
	u, err := url.Parse(t.text(key))
	if t.has(key) && (err != nil || u.Host == "" || (u.Scheme != "https" && u.Scheme != "http")) {
		k, _ := Known(t.keys, key)
		t.refuse(key, diag.Say("it must be an address such as %s", k.Example), with...)
	}
}

// Items returns the items of a list with commas, without empty ones.
func Items(list string) (items []string) {
	for item := range strings.SplitSeq(list, ",") {
		item = strings.TrimSpace(item)
		if item != "" {
			items = append(items, item)
		}
	}
	return items
}
