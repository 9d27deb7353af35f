package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/plan/search"
)

// Conflict says why a change has no plan.
type Conflict struct {
	Lines   []rollout.Line // the fewest that no order keeps together; nil if the search gave up
	Reasons []string
	Cures   []Cure // the best first; each has a plan, which is not simulated yet

	final bool // a job has run; no other line changes that
}

// Cure is another way to apply the same change.
type Cure struct {
	Text string // such as `add the line "surge Web by 1"`, or "push --at-once"
	Plan Plan
	// AtOnce and Back are those of the Want of the plan, if no line changes.
	AtOnce, Back bool
}

// Headline returns the first line of the message for users.
func (c *Conflict) Headline() string {
	if c.Lines == nil {
		return "the search for a rollout gave up"
	}
	cited := make([]string, len(c.Lines))
	for k, l := range c.Lines {
		cited[k] = l.Cite()
	}
	return "no rollout keeps " + strings.Join(cited, " and ")
}

// written returns a line of the problem as the file has it.
func (o *orderer) written(l rollout.Line) rollout.Line {
	l = o.lines[slices.IndexFunc(o.lines, func(own rollout.Line) bool { return own.Number == l.Number })]
	if o.want.Back {
		return reversed(l)
	}
	return l
}

// conflict describes a search without a result.
func (o *orderer) conflict(result search.Result) *Conflict {
	c := &Conflict{}
	for _, obstacle := range result.Conflict {
		c.Lines = append(c.Lines, o.written(o.problem.Lines[obstacle.Line]))
		for _, reason := range o.reasons(obstacle) {
			if !slices.Contains(c.Reasons, reason) {
				c.Reasons = append(c.Reasons, reason)
			}
		}
	}
	if c.Lines == nil {
		changing := slices.DeleteFunc(slices.Clone(o.groups), func(g *group) bool { return g.Change == search.Keep })
		c.Reasons = []string{
			fmt.Sprintf("%d groups of instances change, in too many possible orders; one of them may still work", len(changing)),
			"release fewer components at a time, or let fewer of them share a line",
		}
	}
	return c
}

// reasons explains what a line forbids.
func (o *orderer) reasons(obstacle search.Obstacle) []string {
	l, count := o.written(o.problem.Lines[obstacle.Line]), obstacle.Count
	effect := map[rollout.Kind]string{
		rollout.AtLeast:      fmt.Sprintf("only %d %s would serve", count.Serving, l.Subject),
		rollout.AtMost:       fmt.Sprintf("%d %s would run", count.Running, l.Subject),
		rollout.NeverWith:    fmt.Sprintf("%s and %s would run together", l.Subject, l.Other),
		rollout.NeverWithout: fmt.Sprintf("%s would run without %s", l.Subject, l.Other),
	}[l.Kind]
	effect = strings.Replace(effect, "only 0 ", "no ", 1)
	if obstacle.AtEnd {
		return []string{"after the change, " + effect}
	}
	move := obstacle.Move
	if move == nil {
		return []string{fmt.Sprintf("%s can only run while %s serves", l.Subject, l.Other)}
	}
	g := o.groups[move.Group]
	u := g.units[move.From]
	if move.Up {
		return []string{fmt.Sprintf("if %s started with the new files, %s", u.after[0].path, effect)}
	}
	cause := u.top().path + " has changed and must stop"
	if g.Change == search.Remove {
		cause = u.top().path + " is removed"
	}
	effect = "then " + effect
	for _, a := range move.Stops {
		if m := o.members[a.Member]; m.group != g && o.matches(m.example(), l.Subject) {
			which := map[bool]string{true: "only", false: "last"}[g.Size == 1]
			effect = fmt.Sprintf("it is the %s %s, so every %s stops", which, u.top().decl.Component, m.example().decl.Component)
		}
	}
	return append([]string{cause, effect}, o.notServing(l.Subject)...)
}

// notServing names the instances of a subject that do not serve before the change.
func (o *orderer) notServing(s rollout.Subject) []string {
	var paths []string
	for _, u := range o.units {
		for _, p := range u.before {
			if (p.idle || p.waiting) && o.matches(p, s) {
				paths = append(paths, p.path)
			}
		}
	}
	if paths == nil {
		return nil
	}
	return []string{"not serving now: " + some(paths, "instance")}
}

// irreversible returns a changed job among some instances, and the line that forbids the former release once the new job
// has begun; nil for none.
func (o *orderer) irreversible(parts []part) (job string, line *rollout.Line) {
	former := func(s rollout.Subject) bool {
		if o.want.Back {
			return s.Age == rollout.Old && o.after[newOf(s.Type)] > 0
		}
		return s.Age == rollout.Old && o.before[s] > 0
	}
	for _, p := range parts {
		if !o.graphOf(p).Policy(p.decl.Component).Job || !o.changing[p.decl.Component] {
			continue
		}
		isJob := func(s rollout.Subject) bool { return slices.Contains(o.typesOf(p.decl.Component), s.Type) }
		excludes := func(job, other rollout.Subject) bool { return isJob(job) && job.Age != rollout.Old && former(other) }
		for _, l := range o.problem.Lines {
			l = o.written(l)
			if l.Kind == rollout.NeverWith && (excludes(l.Subject, l.Other) || excludes(l.Other, l.Subject)) ||
				l.Kind == rollout.NeverWithout && isJob(l.Other) && l.Other.Age == rollout.Old && former(l.Subject) {
				return p.path, &l
			}
		}
	}
	return "", nil
}

// noWayBack returns the conflict of a way back from beyond the point of no return; nil for any other plan.
func (o *orderer) noWayBack() *Conflict {
	if !o.want.Back {
		return nil
	}
	var ran []part
	for _, u := range o.units {
		for _, p := range slices.Concat(u.before, u.after) {
			if p.old || o.stale[p.path] {
				ran = append(ran, p)
			}
		}
	}
	job, l := o.irreversible(ran)
	if l == nil {
		return nil
	}
	return &Conflict{Lines: []rollout.Line{*l}, final: true, Reasons: []string{
		"the job " + job + " has run with the later release, and nothing undoes a job",
		"push a corrected release; or restore the data, then push the former files",
	}}
}

// cures returns small changes that give a plan. Dropping a line is the last resort.
func (c *Conflict) cures(want Want, have Have, lines []rollout.Line) (cures []Cure) {
	if c.final {
		return nil
	}
	try := func(text string, lines []rollout.Line) {
		if p := ordered(want, have, lines); p.Conflict == nil {
			cures = append(cures, Cure{Text: text, Plan: p})
		}
	}
	without := func(l rollout.Line) []rollout.Line {
		return slices.DeleteFunc(slices.Clone(lines), func(other rollout.Line) bool { return other.Number == l.Number })
	}
	const mostEdits = 4
	editable, command := c.Lines[:min(mostEdits, len(c.Lines))], "push --at-once"
	if want.Back { // the files of a release cannot be changed
		editable, command = nil, "back --at-once"
	}
	for _, l := range editable {
		surged := func(other rollout.Line) bool { return isSurge(other) && other.Subject == l.Subject }
		if l.Kind == rollout.AtLeast && !slices.ContainsFunc(lines, surged) {
			surge := rollout.Line{File: l.File, Kind: rollout.Surge, Subject: l.Subject, Amount: rollout.Amount{N: 1}}
			try(fmt.Sprintf(`add the line "%s"`, surge), append(slices.Clone(lines), surge))
		}
		if at := slices.IndexFunc(lines, surged); l.Kind == rollout.AtMost && at >= 0 {
			try("remove the line "+lines[at].Cite(), without(lines[at]))
		}
		looser := l
		looser.Amount.N += map[rollout.Kind]int{rollout.AtLeast: -1, rollout.AtMost: 1}[l.Kind]
		if looser.Amount.N > 0 && !l.Amount.Percent {
			try(fmt.Sprintf(`change line %d to "%s"`, l.Number, looser), append(without(l), looser))
		}
	}
	if !want.AtOnce {
		want.AtOnce = true
		if p := ordered(want, have, lines); p.Conflict == nil {
			cures = append(cures, Cure{Text: command, Plan: p, AtOnce: true, Back: want.Back})
		}
		want.AtOnce = false
	}
	for _, l := range editable {
		if cures == nil {
			try("remove the line "+l.Cite(), without(l))
		}
	}
	return cures
}
