package edit

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/probe"
	"github.com/roboconf/workbench/model/rollout"
)

// disableRolloutLines turns into comments the lines of rollout files that name something that a removal has taken from
// an application: a type, its last instance, or an event.
func (d *Draft) disableRolloutLines(before *model.Application) {
	now := d.Model().App
	gone := rollout.Gone(before, now)
	for _, file := range config.Rollouts(d.files, d.Model().Base) {
		text, lines := rollout.Disable(file, d.text(file), func(l rollout.Line) bool {
			return gone(l) || (l.Event != "" && raises(before, l.Event) && !raises(now, l.Event))
		})
		for _, l := range lines {
			d.caution("%s becomes a comment, because it names something that is removed", l.Cite())
		}

		if lines != nil {
			d.setText(file, text)
		}
	}
}

// raises reports whether a probe has a section for an event.
func raises(app *model.Application, event string) bool {
	return slices.ContainsFunc(app.Scripts, func(s model.Script) bool {
		return strings.HasSuffix(s.Name, ".measures") &&
			slices.ContainsFunc(probe.Rows(s.Text), func(r probe.Row) bool { return r.Name.Text == event })
	})
}
