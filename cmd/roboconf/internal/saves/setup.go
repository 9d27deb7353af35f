package saves

import (
	"context"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/build/route"
)

// setupHint returns a text that says why a program was not restarted, or "" if no restart was withheld.
func setupHint(tasks []*task) i18n.Text {
	at := slices.IndexFunc(tasks, func(t *task) bool { return t.withheld && !t.restarts })
	if at < 0 {
		return ""
	}

	t := tasks[at]
	return i18n.Textf("%s was not restarted, because %s; %s = true in its recipe allows that",
		t.Component, rerunWarning(t.route.Setup), image.KeyWatchSetup)
}

// rerunWarning returns a text that says which setup step a restart would run again.
func rerunWarning(s route.Setup) i18n.Text {
	if s.Deletes {
		return i18n.Textf("%s would run again, and seems to delete data", s.Name)
	}
	return i18n.Textf("%s would run again", s.Name)
}

// CheckSteps returns an error if the steps of a plan replace a program whose start seems to delete data.
func (s *Session) CheckSteps(ctx context.Context, steps []api.Step) error {
	s.mu.Lock()
	deleting := slices.DeleteFunc(slices.Clone(s.routes), func(r *route.Route) bool { return !r.Setup.Deletes })
	s.mu.Unlock()

	if len(deleting) == 0 {
		return nil
	}

	s.containersMu.Lock()
	defer s.containersMu.Unlock()

	machines, _, err := s.copier.lab.Machines(ctx)
	for _, m := range machines {
		for _, i := range m.Instances {
			at := slices.IndexFunc(deleting, func(r *route.Route) bool { return r.Component == i.Component })
			ends := func(step api.Step) bool { return step.Destroy && model.Within(i.Path, step.Path) }
			if at >= 0 && slices.ContainsFunc(steps, ends) {
				return i18n.Errorf("in %s, %s; to apply the plan anyway, run roboconf up in another terminal",
					i.Component, rerunWarning(deleting[at].Setup))
			}
		}
	}

	return err
}
