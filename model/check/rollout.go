package check

import (
	"path"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// rolloutLines reports each line of the rollout file that is not a comment, because an ignored invariant would be a
// false promise.
func rolloutLines(s *subject) (found []diag.Problem) {
	if !s.app.Rollout || s.fsys == nil {
		return nil
	}
	r := openRecipes(s)
	f := r.memo.file(s.fsys, path.Join(s.result.Base, model.RolloutFile))
	if f.err != nil {
		details := []diag.Detail{detail(diag.KindException, f.err.Error())}
		return []diag.Problem{{Code: diag.PIOError, Place: source.Place{File: f.name}, Details: details}}
	}
	text := strings.TrimPrefix(f.text, mark)
	at := len(f.text) - len(text)
	for line := range strings.Lines(text) {
		span := source.Span{Start: at, End: at + len(line)}.Trim(f.text)
		if at += len(line); span.Len() > 0 && f.text[span.Start] != '#' {
			p := diag.Problem{Code: diag.XRolloutLine, Place: f.place(span)}
			p.Fixes = replace(diag.Say("Make it a comment"),
				f.place(source.Span{Start: span.Start, End: span.Start}), "# ")
			found = append(found, p)
		}
	}
	return r.locate(found)
}
