package names

import (
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/source"
)

// rollout collects the types and the events in a rollout file.
func (b *book) rollout(file string) {
	text, _ := b.Text(file) // a missing file has none
	for _, l := range rollout.Parse(file, text).Statements {
		for _, w := range l.Words {
			n := Name{Kind: Component, Text: w.Text}
			switch {
			case w.Role == rollout.EventName:
				n.Kind = Event
			case w.Role != rollout.TypeName:
				continue
			case b.types.Component(w.Text) == nil && b.types.Facet(w.Text) != nil:
				n.Kind = Facet
			}

			b.note(n, source.Place{File: file, Span: w.Span}, Reference)
		}
	}
}
