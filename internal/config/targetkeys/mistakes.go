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
func (m Mistake) Text() string { return reasonError(m.Reason).Error() }

// reasonError is the reason of a Mistake as an error.
type reasonError diag.Phrase

func (r reasonError) Error() string { return strings.TrimPrefix(diag.Phrase(r).String(), "it ") }

// Mistakes returns the mistakes in the properties of a target. It treats a reference such as ${env:NAME} as literal
// text.
func (h Handler) Mistakes(properties map[string]string) []Mistake {
	c := checker{keys: h.Keys, properties: properties}
	if h.checkRules != nil {
		h.checkRules(&c)
	}
	return c.mistakes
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
type checker struct {
	keys       []Key
	properties map[string]string
	mistakes   []Mistake
}

func (c *checker) hasValue(key string) bool { return strings.TrimSpace(c.properties[key]) != "" }

// value returns the trimmed value of a key, or its default if it is empty.
func (c *checker) value(key string) string {
	return cmp.Or(strings.TrimSpace(c.properties[key]), Default(c.keys, key))
}

// keysWithPrefix returns the keys that consist of a prefix and a name, sorted.
func (c *checker) keysWithPrefix(prefix string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.properties)), func(key string) bool {
		return key == prefix || !strings.HasPrefix(key, prefix)
	})
}

// addInvalid records that the handler refuses the value of a key. otherKeys lists the other keys that the rule has
// read.
func (c *checker) addInvalid(key string, reason diag.Phrase, otherKeys ...string) {
	c.mistakes = append(c.mistakes, Mistake{key, reason, otherKeys, Invalid})
}

// addDoubtful records that the value of a key is accepted, but probably does not work.
func (c *checker) addDoubtful(key string, reason diag.Phrase, otherKeys ...string) {
	c.mistakes = append(c.mistakes, Mistake{key, reason, otherKeys, Doubtful})
}

// addParseError records the error of one of this package's parsers as a mistake of a key. It ignores nil and other
// errors.
func (c *checker) addParseError(key string, err error) {
	if reason, invalid := err.(reasonError); invalid {
		c.addInvalid(key, diag.Phrase(reason))
	}
}

// requireKeys records a mistake for each of the keys that has no value.
func (c *checker) requireKeys(keys []string, reason diag.Phrase, otherKeys ...string) {
	for _, key := range keys {
		if !c.hasValue(key) {
			c.mistakes = append(c.mistakes, Mistake{key, reason, otherKeys, Missing})
		}
	}
}

// checkHTTPURL records a mistake if a key is set to anything other than an HTTP or HTTPS URL.
func (c *checker) checkHTTPURL(key string, otherKeys ...string) {
	u, err := url.Parse(c.value(key))
	if c.hasValue(key) && (err != nil || u.Host == "" || (u.Scheme != "https" && u.Scheme != "http")) {
		k, _ := Known(c.keys, key)
		c.addInvalid(key, diag.Say("it must be an address such as %s", k.Example), otherKeys...)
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
