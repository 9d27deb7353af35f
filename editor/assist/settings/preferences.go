package settings

import (
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/config/targetkeys"
)

// Preferences is the language of .roboconf/preferences.properties, which configures e-mail and the limits of rules.
type Preferences struct{ kept }

var _ langquery.Language = Preferences{}

// Complete returns missing keys, or values.
func (Preferences) Complete(g langquery.Snapshot, file string, at int) langquery.Completion {
	s, ok := written(g, file, at)
	if !ok {
		return langquery.Completion{}
	}

	items := s.items()
	list := keysFrom(targetkeys.Preferences)
	if s.inKey {
		s.keys(items, list)
	} else if k, known := find(list, s.entry.Key); known {
		s.values(items, k)
	}

	return items.Completion()
}

// Hover describes a key.
func (Preferences) Hover(g langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	return hoverOver(g, file, at, keysFrom(targetkeys.Preferences))
}
