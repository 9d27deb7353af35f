package names

import (
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/source"
)

// visitRolloutFile collects the types and the events in a rollout file.
func (col *collector) visitRolloutFile(file string) {
	text, _ := col.Text(file) // a missing file has none
	for _, l := range rollout.Parse(file, text).Statements {
		for _, w := range l.Words {
			n := Name{Kind: Component, Text: w.Text}
			switch {
			case w.Role == rollout.EventName:
				n.Kind = Event
			case w.Role != rollout.TypeName:
				continue
			case col.types.Component(w.Text) == nil && col.types.Facet(w.Text) != nil:
				n.Kind = Facet
			}

			col.addUse(n, source.Place{File: file, Span: w.Span}, Reference)
		}
	}
}
