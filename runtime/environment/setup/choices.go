package setup

import (
	"errors"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/runtime/target"
)

// maxChoices limits the number of choices that an error lists.
const maxChoices = 5

// explainRefusal returns the message for a handler's error about a question. If the handler refused an answer that is
// not one of the choices, the message lists choices instead of the handler's advice, which is about a file that does
// not exist yet.
func (a Application) explainRefusal(q target.Question, err error) string {
	e, ok := errors.AsType[*target.Error](err)
	var values []string
	for _, c := range q.Choices {
		values = append(values, c.Value)
	}

	refused := ok && (e.Class == target.NotFound || e.Class == target.Invalid)
	if !refused || q.Value == "" || values == nil || slices.Contains(values, q.Value) {
		return err.Error()
	}

	if similar := near.Names(q.Value, values); len(similar) > 0 {
		return a.translate("%s; the nearest choices: %s", e.Err.Error(), strings.Join(similar, ", "))
	}

	var first []string
	for _, c := range q.Choices[:min(len(values), maxChoices)] {
		if c.Detail != "" {
			c.Value += " (" + c.Detail + ")"
		}
		first = append(first, c.Value)
	}

	return a.translate("%s; the first choices: %s", e.Err.Error(), strings.Join(first, ", "))
}
