package settings

import (
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/config/targetkeys"
)

// Preferences is the language of .roboconf/preferences.properties, which configures e-mail and the limits of rules.
type Preferences struct{ baseLanguage }

var _ langquery.Language = Preferences{}

// Complete returns missing keys, or values.
func (Preferences) Complete(snap langquery.Snapshot, file string, at int) langquery.Completion {
	cur, ok := cursorForCompletion(snap, file, at)
	if !ok {
		return langquery.Completion{}
	}

	items := cur.newItems()
	list := convertTargetKeys(targetkeys.Preferences)
	if cur.inKey {
		cur.offerKeys(items, list)
	} else if k, known := findKey(list, cur.entry.Key); known {
		cur.offerValues(items, k)
	}

	return items.Completion()
}

// Hover describes a key.
func (Preferences) Hover(snap langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	return hoverForKeys(snap, file, at, convertTargetKeys(targetkeys.Preferences))
}
