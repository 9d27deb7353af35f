package deployment

import (
	"context"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// Comparison is a diff without the file contents, together with the two folders that contain the files.
type Comparison struct {
	api.Diff
	OldDir, NewDir string
}

// Compare compares two releases, or a release with last, which is the most recently proposed plan.
func Compare(ctx context.Context, view View, q api.DiffQuery, last Plan) (c Comparison, err error) {
	switch {
	case q.Digest != "" && q.Release != 0:
		return c, api.ErrBadRequest.Errorf("compare files: give a release or the digest of a plan, not both")
	case q.Digest != "" && (last.files == nil || last.Digest() != q.Digest):
		return c, i18n.Errorf("compare the files of the plan %s: %w", q.Digest, api.ErrOtherPlan)
	}

	app, err := view.App(ctx)
	if err != nil {
		return c, err
	}

	releases := view.ReleaseStore()
	list, err := releases.List(app)
	if err != nil {
		return c, err
	}

	from, to, err := list.Pair(q)
	if target := last.release.Target; q.Digest != "" && target != nil {
		to = *target
	}

	c.Diff = api.Diff{From: from.Number, To: to.Number, Old: from.Origin, New: to.Origin}

	if err != nil || from.Number == 0 {
		return c, err
	}

	h := view.Current()
	c.OldDir = releases.Dir(from)
	c.NewDir = last.Dir
	old, err := h.readRelease(from)
	next := last.files
	if err == nil && to.Number != 0 {
		c.NewDir = releases.Dir(to)
		next, err = h.readRelease(to)
	}

	if err == nil {
		c.Values = release.ChangedValues(old, next)
		c.Images = release.Rebuilt(old, next)
	}

	return c, err
}

// readRelease reads the files of a release in the same way as a rollback to that release.
func (h Handle) readRelease(r release.Release) (*template.Template, error) {
	dir := h.ReleaseStore().Dir(r)
	if dir == "" {
		return nil, api.ErrNoRelease
	}

	t, err := template.Read(dir)
	if err != nil {
		return nil, err
	}

	return h.completeTemplate(t, dir)
}

// compareWithCurrent adds to c the values that the plan changes, and the warnings that the current release already had.
// It skips plans that are caused by saving a file, because no user reads them.
func (p *planner) compareWithCurrent(c *Plan, files release.Choice) {
	if c.New || files.Live || c.Empty() {
		return
	}

	c.unbilled = p.Environment != "" && c.Expenses == nil && !p.Platform().SharesHost && !p.retargeted

	// The error is ignored because a plan must be able to replace damaged files.
	if old, err := p.readRelease(files.Kept.Current()); err == nil {
		c.changedValues = release.ChangedValues(old, c.files)
		c.knownWarnings = slices.DeleteFunc(templateNotes(old), func(l planline.Line) bool {
			return l.Kind != planline.Warning
		})
	}
}

// changedValueLines returns plan lines that list the first changed values and count the remaining ones.
func changedValueLines(list []api.ValueChange) (lines []planline.Line) {
	const limit = 8
	for n, v := range list {
		if n == limit && len(list) > limit+1 {
			return append(lines, planline.Notef("other values that change: %d", len(list)-limit))
		}
		lines = append(lines, planline.Notef(v.Words()))
	}

	return lines
}

// hostUseLines returns the lines that describe how the plan uses the manager's host, split into new uses and uses that
// the user has already allowed.
func (c Plan) hostUseLines() (fresh, allowed []planline.Line) {
	add := func(text i18n.Text, isNew bool) {
		if isNew {
			fresh = append(fresh, planline.Warningf(text))
		} else {
			allowed = append(allowed, planline.Warningf(text))
		}
	}

	for _, u := range c.Uses {
		add(u.Words(), c.New || slices.Contains(c.untrusted, u))
	}

	if len(allowed) > 2 {
		allowed = []planline.Line{planline.Notef("uses of this host that were allowed before: %d", len(allowed))}
	}

	for _, text := range c.Warnings {
		add(text, c.New)
	}

	return fresh, allowed
}

// costLines returns the plan lines about prices and quotas.
func (c Plan) costLines() []planline.Line {
	if c.unbilled {
		return []planline.Line{planline.Notef("no new machine to pay for").About(planline.Detail)}
	}

	lines := planline.Notes(c.expenseLines())
	for i := range lines {
		lines[i].Topic = planline.Cost
	}

	return lines
}
