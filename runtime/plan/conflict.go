package plan

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/plan/search"
)

// Conflict explains why a change has no plan.
type Conflict struct {
	// Lines is the smallest set of lines that no order can satisfy together. It is nil if the search gave up.
	Lines   []rollout.Line
	Reasons []i18n.Text
	// Cures lists the alternatives, the best first. Each has a plan, which has not been simulated yet.
	Cures []Cure

	// unfixable is true if the conflict is caused by a job that has already run, which no edit of a line can change.
	unfixable bool
}

// Cure is another way to apply the same change.
type Cure struct {
	Text i18n.Text // such as `add the line "surge Web by 1"`, or "deploy --at-once"
	Plan Plan
	// AtOnce and Back are the options of the Want that Plan was made for. They are only set if the fix changes no line.
	AtOnce, Back bool
}

// Headline returns the first line of the message for users.
func (c *Conflict) Headline() i18n.Text {
	if c.Lines == nil {
		return "the search for a rollout gave up"
	}

	cited := make([]string, len(c.Lines))
	for k, l := range c.Lines {
		cited[k] = l.Cite()
	}

	return i18n.Textf("no rollout keeps %s", i18n.Join(" and ", i18n.RawAll(cited)...))
}

// writtenLine returns a line of the search problem as it is written in the rollout file.
func (o *orderer) writtenLine(l rollout.Line) rollout.Line {
	l = o.lines[slices.IndexFunc(o.lines, func(own rollout.Line) bool { return own.Number == l.Number })]
	if o.want.Back {
		return swapAges(l)
	}
	return l
}

// describeConflict returns the Conflict for a search that found no order.
func (o *orderer) describeConflict(result search.Result) *Conflict {
	c := &Conflict{}
	for _, obstacle := range result.Conflict {
		c.Lines = append(c.Lines, o.writtenLine(o.problem.Lines[obstacle.Line]))
		for _, reason := range o.explainObstacle(obstacle) {
			if !slices.Contains(c.Reasons, reason) {
				c.Reasons = append(c.Reasons, reason)
			}
		}
	}

	if c.Lines == nil {
		changing := slices.DeleteFunc(slices.Clone(o.groups), func(g *group) bool { return g.Change == search.Keep })
		c.Reasons = []i18n.Text{
			i18n.Textf("%d groups of instances change, in too many possible orders; one of them may still work",
				len(changing)),
			"release fewer components at a time, or let fewer of them share a line",
		}
	}

	return c
}

// explainObstacle returns the sentences that tell the user what a line forbids.
func (o *orderer) explainObstacle(obstacle search.Obstacle) []i18n.Text {
	l := o.writtenLine(o.problem.Lines[obstacle.Line])
	count := obstacle.Count
	var effect i18n.Text
	switch l.Kind {
	case rollout.AtLeast:
		effect = i18n.Textf("only %d %s would serve", count.Serving, l.Subject)
	case rollout.AtMost:
		effect = i18n.Textf("%d %s would run", count.Running, l.Subject)
	case rollout.NeverWith:
		effect = i18n.Textf("%s and %s would run together", l.Subject, l.Other)
	case rollout.NeverWithout:
		effect = i18n.Textf("%s would run without %s", l.Subject, l.Other)
	}

	if l.Kind == rollout.AtLeast && count.Serving == 0 {
		effect = i18n.Textf("no %s would serve", l.Subject)
	}

	if obstacle.AtEnd {
		return []i18n.Text{i18n.Textf("after the change, %s", effect)}
	}

	move := obstacle.Move
	if move == nil {
		return []i18n.Text{i18n.Textf("%s can only run while %s serves", l.Subject, l.Other)}
	}

	g := o.groups[move.Group]
	u := g.units[move.From]

	if move.Up {
		return []i18n.Text{i18n.Textf("if %s started with the new files, %s", u.after[0].path, effect)}
	}

	cause := i18n.Textf("%s has changed and must stop", u.topInstance().path)
	if g.Change == search.Remove {
		cause = i18n.Textf("%s is removed", u.topInstance().path)
	}

	effect = i18n.Textf("then %s", effect)
	for _, a := range move.Stops {
		if m := o.members[a.Member]; m.group != g && o.matchesSubject(m.firstInstance(), l.Subject) {
			format := i18n.Text("it is the last %s, so every %s stops")
			if g.Size == 1 {
				format = "it is the only %s, so every %s stops"
			}
			effect = i18n.Textf(format, u.topInstance().decl.Component, m.firstInstance().decl.Component)
		}
	}

	return append([]i18n.Text{cause, effect}, o.describeNotServing(l.Subject)...)
}

// describeNotServing returns a sentence that names the instances of a subject that do not serve before the change, or
// nil if all of them serve.
func (o *orderer) describeNotServing(s rollout.Subject) []i18n.Text {
	var paths []string
	for _, u := range o.units {
		for _, p := range u.before {
			notServing := p.idle || p.waiting
			if notServing && o.matchesSubject(p, s) {
				paths = append(paths, p.path)
			}
		}
	}

	if paths == nil {
		return nil
	}

	return []i18n.Text{i18n.Textf("not serving now: %s", listInstances(paths))}
}

// findIrreversibleJob looks among instances for a changed job after whose start a line forbids the previous release. It
// returns the path of the job and that line, or a nil line if there is no such job.
func (o *orderer) findIrreversibleJob(instances []unitInstance) (job string, line *rollout.Line) {
	isPreviousRelease := func(s rollout.Subject) bool {
		if o.want.Back {
			return s.Age == rollout.Old && o.countAfter[newSubject(s.Type)] > 0
		}
		return s.Age == rollout.Old && o.countBefore[s] > 0
	}

	for _, p := range instances {
		if !o.graphOf(p).Policy(p.decl.Component).Job || !o.changing[p.decl.Component] {
			continue
		}

		isJob := func(s rollout.Subject) bool { return slices.Contains(o.typesOf(p.decl.Component), s.Type) }
		excludes := func(job, other rollout.Subject) bool {
			return isJob(job) && job.Age != rollout.Old && isPreviousRelease(other)
		}

		for _, l := range o.problem.Lines {
			l = o.writtenLine(l)
			forbidsBoth := l.Kind == rollout.NeverWith && (excludes(l.Subject, l.Other) || excludes(l.Other, l.Subject))
			needsOldJob := l.Kind == rollout.NeverWithout && isJob(l.Other) && l.Other.Age == rollout.Old
			if forbidsBoth || (needsOldJob && isPreviousRelease(l.Subject)) {
				return p.path, &l
			}
		}
	}

	return "", nil
}

// rollbackConflict returns a conflict if the plan is a rollback of a release that has passed its point of no return. It
// returns nil for any other plan.
func (o *orderer) rollbackConflict() *Conflict {
	if !o.want.Back {
		return nil
	}

	var ran []unitInstance
	for _, u := range o.units {
		for _, p := range slices.Concat(u.before, u.after) {
			if p.old || o.stale[p.path] {
				ran = append(ran, p)
			}
		}
	}

	job, l := o.findIrreversibleJob(ran)
	if l == nil {
		return nil
	}

	return &Conflict{Lines: []rollout.Line{*l}, unfixable: true, Reasons: []i18n.Text{
		i18n.Textf("the job %s has run with the later release, and jobs cannot be rolled back", job),
		"deploy a corrected release; or restore the data, then deploy the previous files",
	}}
}

// findFixes returns the small changes to the lines or the options that make a plan possible. Dropping a line is the
// last resort.
func (c *Conflict) findFixes(want Want, have Have, lines []rollout.Line) (fixes []Cure) {
	if c.unfixable {
		return nil
	}

	tryLines := func(text i18n.Text, lines []rollout.Line) {
		if p := makeOrderedPlan(want, have, lines); p.Conflict == nil {
			fixes = append(fixes, Cure{Text: text, Plan: p})
		}
	}

	without := func(l rollout.Line) []rollout.Line {
		return slices.DeleteFunc(slices.Clone(lines), func(other rollout.Line) bool { return other.Number == l.Number })
	}

	const maxEdits = 4
	editable := c.Lines[:min(maxEdits, len(c.Lines))]
	command := "deploy --at-once"
	if want.Back { // The files of a release cannot be changed.
		editable = nil
		command = "rollback --at-once"
	}

	for _, l := range editable {
		surged := func(other rollout.Line) bool { return isSurge(other) && other.Subject == l.Subject }
		if l.Kind == rollout.AtLeast && !slices.ContainsFunc(lines, surged) {
			surge := rollout.Line{File: l.File, Kind: rollout.Surge, Subject: l.Subject, Amount: rollout.Amount{N: 1}}
			tryLines(i18n.Textf(`add the line "%s"`, surge), append(slices.Clone(lines), surge))
		}

		if at := slices.IndexFunc(lines, surged); l.Kind == rollout.AtMost && at >= 0 {
			tryLines(i18n.Textf("remove the line %s", lines[at].Cite()), without(lines[at]))
		}

		looser := l
		switch l.Kind {
		case rollout.AtLeast:
			looser.Amount.N--
		case rollout.AtMost:
			looser.Amount.N++
		}
		if looser.Amount.N > 0 && !l.Amount.Percent {
			tryLines(i18n.Textf(`change line %d to "%s"`, l.Number, looser), append(without(l), looser))
		}
	}

	if !want.AtOnce {
		want.AtOnce = true
		if p := makeOrderedPlan(want, have, lines); p.Conflict == nil {
			fixes = append(fixes, Cure{Text: i18n.Raw(command), Plan: p, AtOnce: true, Back: want.Back})
		}
		want.AtOnce = false
	}

	for _, l := range editable {
		if fixes == nil {
			tryLines(i18n.Textf("remove the line %s", l.Cite()), without(l))
		}
	}

	return fixes
}
