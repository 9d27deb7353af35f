package tui_test

import (
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
)

func TestThePaletteListsNoActionTwice(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	for _, keys := range [][]string{{"ctrl+k", "e"}, {"ctrl+k", "t"}, {"ctrl+k", "2"}, {"ctrl+k", "3"}} {
		p.Keys(keys...)

		listed := map[i18n.Text]bool{}
		for _, item := range p.m.CommandItems() {
			if listed[item.Title] {
				t.Errorf("after %v, the palette lists %q twice", keys, item.Title)
			}
			listed[item.Title] = true
		}

		if !listed["Deploy and start with children"] {
			t.Errorf("after %v, the palette lacks an action that several panes share", keys)
		}
	}
}
