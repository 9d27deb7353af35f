package edit

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/probe"
	"github.com/roboconf/workbench/model/rollout"
)

// disableRolloutLines comments out the lines of rollout files that refer to something that has been removed since
// before: a type, the last instance of a type, or an event.
func (d *Draft) disableRolloutLines(before *model.Application) {
	now := d.Model().App
	gone := rollout.Gone(before, now)
	for _, file := range config.Rollouts(d.files, d.Model().Base) {
		text, lines := rollout.Disable(file, d.text(file), func(l rollout.Line) bool {
			return gone(l) || (l.Event != "" && hasProbeFor(before, l.Event) && !hasProbeFor(now, l.Event))
		})
		for _, l := range lines {
			d.caution("%s becomes a comment, because it names something that is removed", l.Cite())
		}

		if lines != nil {
			d.setText(file, text)
		}
	}
}

// hasProbeFor reports whether a probe of the application has a section for the given event.
func hasProbeFor(app *model.Application, event string) bool {
	return slices.ContainsFunc(app.Scripts, func(s model.Script) bool {
		return strings.HasSuffix(s.Name, ".measures") &&
			slices.ContainsFunc(probe.Rows(s.Text), func(r probe.Row) bool { return r.Name.Text == event })
	})
}
