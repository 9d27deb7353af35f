package openstack

import (
	"encoding/json"
	"strings"
	"unicode/utf8"

	"github.com/roboconf/workbench/runtime/target"
)

// descriptionPrefix starts the description of everything that is created in Neutron.
const descriptionPrefix = "roboconf "

// descriptionLabels is the JSON form of the rest of the description.
type descriptionLabels struct {
	target.Key
	Origin *target.Origin `json:",omitempty"`
}

// encodeDescription encodes the labels of a Neutron resource as its description. The description is part of the
// creation call, while tags would need a second call. Neutron accepts 255 characters. If the text is longer, the origin
// is left out first, and then everything but the token.
func encodeDescription(k target.Key, o target.Origin) string {
	for _, l := range []descriptionLabels{{k, &o}, {Key: k}} {
		text, _ := json.Marshal(l) // it only has strings, times and a number
		if len(descriptionPrefix)+utf8.RuneCount(text) <= 255 {
			return descriptionPrefix + string(text)
		}
	}
	return descriptionPrefix + k.Token()
}

// decodeDescription returns the key in a description, and the origin if it has one. ours is false if it has no key.
func decodeDescription(description string) (k target.Key, o target.Origin, ours bool) {
	text, ours := strings.CutPrefix(description, descriptionPrefix)
	l := descriptionLabels{Origin: &o}
	ours = ours && json.Unmarshal([]byte(text), &l) == nil
	return l.Key, o, ours
}

// describesKey reports whether a description has the labels of a key.
func describesKey(description string, k target.Key) bool {
	other, _, ours := decodeDescription(description)
	return (ours && other == k) || description == descriptionPrefix+k.Token()
}

// sharedKey returns the key of the resources that a machine shares with the other machines of its deployment. A long
// application name is shortened, because Leftovers has to read the domain from a description.
func sharedKey(machine target.Key) target.Key {
	k := target.Key{Domain: machine.Domain, App: machine.App}
	if _, _, fits := decodeDescription(encodeDescription(k, target.Origin{})); !fits {
		k.App = k.Name(40)
	}
	return k
}
