package saves

import (
	"context"
	"errors"
	"path"
	"slices"

	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/build/route"
	"github.com/roboconf/workbench/runtime/patch"
)

// A source that is part of a recipe has a folder for each instance. A plan changes these folders in place, so no image
// tells which files an instance has. Such an instance receives saves unless it is outdated or a rollout is under way.

func isRecipe(r *route.Route) bool { return r.Recipe != nil }

// FollowsSources reports whether the session handles the saves in the sources of recipes. Otherwise each such save
// needs a plan.
func (s *Session) FollowsSources() bool { return s.followsRecipes.Load() }

// findPrograms asks the machines that have recipe sources for the folders of those sources, and stores the answer in
// machine.programs. A machine whose instances have changed receives all saves again.
func (c *copier) findPrograms(ctx context.Context, routes []*route.Route) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()

	hasSource := func(i Instance) bool {
		return slices.ContainsFunc(routes, func(r *route.Route) bool {
			return isRecipe(r) &&
				r.Component == i.Component
		})
	}

	forEachParallel(c.machines, func(m *machine) {
		if m.conn == nil || !slices.ContainsFunc(m.Instances, hasSource) {
			return
		}

		before := m.programs
		m.programs, m.err = m.conn.Programs(ctx)
		if m.err != nil {
			m.close()
		} else if !slices.Equal(before, m.programs) {
			m.receivedSave = min(m.receivedSave, 1)
			m.needsSync = true
		}
	})
}

// recipeTask returns the task for an instance whose source is part of its recipe. It returns nil if the instance lacks
// nothing, or if it cannot receive the changes now, which is recorded in r.
func (c *copier) recipeTask(r *round, m *machine, i Instance, rt *route.Route, wanted bool) *task {
	at := slices.IndexFunc(m.programs, func(p patch.Program) bool { return p.Path == i.Path })
	t := &task{
		Instance:     i,
		machine:      m,
		route:        rt,
		changes:      r.changesSince(m.receivedSave, rt),
		newAfterSave: r.handledSave,
	}
	switch {
	case !c.inRollout && (i.Outdated || errors.Is(m.err, patch.ErrOlderAgent)):
		r.Rebuild = r.Rebuild || wanted
		return nil
	case c.inRollout || m.conn == nil || at < 0:
		m.needsSync = true
		if wanted {
			r.Add(present.Waits, i.Path)
		}
		return nil
	case !wanted && m.receivedSave != 0 && (len(t.changes) == 0 || r.awaitsPlan(t.changes)):
		return nil
	}

	for _, change := range t.changes {
		for k, p := range change.Places {
			change.Places[k] = dockerfile.ImageFile{
				Path:  path.Join(m.programs[at].Source, p.Path),
				Owner: m.programs[at].Owner,
			}
		}
	}

	return t
}

// awaitsPlan reports whether the plan that follows the last build will deliver all of the changes.
func (r *round) awaitsPlan(changes []change) bool {
	return slices.ContainsFunc(changes, func(c change) bool { return c.Rebuild }) &&
		!slices.ContainsFunc(changes, func(c change) bool { return c.save > r.builtSave })
}
