package rollout

import (
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/source"
)

// Starter is the text of a new rollout file.
const Starter = `# With this file, changes are rolled out: instances are drained and upgraded in turn.
# To use an example, remove its first # and name one of your components or facets.

# What must hold at every moment:
# at least 2 Web
# at most 1 Database
# never old Worker with new Worker
# never new Web without new Schema

# How a component is upgraded:
# roll Worker by 25% # so many at a time
# surge Web by 1 # first add a temporary machine
# canary Web at 5%, 50% # stop at these shares
# watch Web for 2m unless errors # this event of a probe aborts
# blue-green Shop # copy all, then move the requests at once
`

// Disable turns the valid lines of a file for which unwanted is true into comments. The other lines keep their numbers.
func Disable(name, text string, unwanted func(Line) bool) (changed string, disabled []Line) {
	var edits []source.Edit
	for _, s := range Parse(name, text).Statements {
		if at := s.Place(); s.Valid && unwanted(s.Line) {
			at.Span.End = at.Span.Start
			edits = append(edits, source.Edit{Place: at, With: "# "})
			disabled = append(disabled, s.Line)
		}
	}

	return source.Apply(text, edits), disabled
}

// Gone returns a function that reports whether a change has removed a type of a line, or its last instance.
func Gone(before, after *model.Application) func(Line) bool {
	had := CensusOf(before)
	has := CensusOf(after)
	declares := func(g *model.Graph, typ string) bool { return g.Component(typ) != nil || g.Facet(typ) != nil }
	gone := func(typ string) bool {
		return (had.Of(typ) > 0 && has.Of(typ) == 0) || (declares(before.Graph, typ) && !declares(after.Graph, typ))
	}

	return func(l Line) bool { return gone(l.Subject.Type) || gone(l.Other.Type) }
}
