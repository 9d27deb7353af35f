package openstack

import (
	"encoding/json"
	"strings"
	"unicode/utf8"

	"github.com/roboconf/workbench/runtime/target"
)

// allocated begins the description of everything that is created in Neutron.
const allocated = "roboconf "

// label is the form of the rest of the description.
type label struct {
	target.Key
	Origin *target.Origin `json:",omitempty"`
}

// describe returns the labels of a resource of Neutron as its description. That is part of the creation call; tags
// would need a second one. Neutron accepts 255 characters: of a longer one the origin is left out, then everything but
// the token.
func describe(k target.Key, o target.Origin) string {
	for _, l := range []label{{k, &o}, {Key: k}} {
		text, _ := json.Marshal(l) // it has texts, times and a number
		if len(allocated)+utf8.RuneCount(text) <= 255 {
			return allocated + string(text)
		}
	}
	return allocated + k.Token()
}

// labelled returns the key in a description, and the origin if it has one; false if it has no key.
func labelled(description string) (k target.Key, o target.Origin, ours bool) {
	text, ours := strings.CutPrefix(description, allocated)
	l := label{Origin: &o}
	ours = ours && json.Unmarshal([]byte(text), &l) == nil
	return l.Key, o, ours
}

// isFor reports whether a description has the labels of a key.
func isFor(description string, k target.Key) bool {
	other, _, ours := labelled(description)
	return (ours && other == k) || description == allocated+k.Token()
}

// sharedKey returns the key of what a machine shares with the others of its deployment. A long name of the application
// is shortened, because Leftovers has to read the domain from a description.
func sharedKey(machine target.Key) target.Key {
	k := target.Key{Domain: machine.Domain, App: machine.App}
	if _, _, fits := labelled(describe(k, target.Origin{})); !fits {
		k.App = k.Name(40)
	}
	return k
}
