package explore

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/timetable"
)

// normalValue is a value of a quantity at which nothing is broken.
type normalValue struct {
	value    float64
	reason   i18n.Text
	scalesUp bool // a rule adds instances at this value, so a gate may rightly object
}

// normalValues returns the normal values that nevertheless meet the condition of a trigger.
func (s *subject) normalValues(t trigger) (list []normalValue) {
	if value, known := t.healthyValue(); known {
		list = append(list, normalValue{value: value, reason: "which seems healthy"})
	}

	for _, r := range s.rules {
		if r.Scale != nil {
			if q := s.scaleQuantity(r.Scale); q != nil && q.isAliasOf(t.quantity) {
				list = append(list,
					normalValue{value: r.Scale.Target, reason: i18n.Textf("the target of rule %s", r.Name.Text)},
					normalValue{
						roundToDigits(r.Scale.Target*1.05, 6), i18n.Textf("which rule %s tolerates", r.Name.Text), true,
					})
			}
		} else if c, ok := s.causeOf(r); ok && len(c.triggers) == 1 && c.triggers[0].isAliasOf(t.quantity) {
			list = append(list, normalValuesAround(r, c.triggers[0])...)
		}
	}

	return slices.DeleteFunc(list, func(n normalValue) bool {
		return t.hasMixedSources() || !fitsInScenario(t.load(n.value)) || !t.isRaisedBy(t.load(n.value))
	})
}

// normalValuesAround returns the normal values around the threshold of a rule that adapts to a load.
func normalValuesAround(r ruleInfo, t trigger) []normalValue {
	threshold, _ := t.check.Threshold()
	step := threshold / 100 * float64(t.side())
	before := roundToDigits(threshold-step, 6)
	after := roundToDigits(threshold+step, 6)
	switch {
	case t.side()*t.overloadSide() > 0 && r.grows() && r.adds:
		return []normalValue{
			{value: before, reason: i18n.Textf("too little for rule %s to add instances", r.Name.Text)},
			{after, i18n.Textf("where rule %s begins to add instances", r.Name.Text), true},
		}
	case t.side()*t.overloadSide() < 0 && r.shrinks():
		return []normalValue{{value: after, reason: i18n.Textf("a quiet time for rule %s", r.Name.Text)}}
	}

	return nil
}

// triggerStories returns stories that claim that jobs have sensible times, and that nothing is repaired at a normal
// value. They give that value to only one instance, because the manager repairs none if most are unhealthy.
func (s *subject) triggerStories() (list []story) {
	isHarmful := func(m timetable.Mistake) bool { return m.Harmful }
	if simulator.WrongSchedule(s.app.Scripts).Text != "" || slices.ContainsFunc(s.timetable.Mistakes, isHarmful) {
		list = append(list, s.claimStory(claim{kind: Trigger, expect: scenario.ExpectSchedules{}}))
	}

	for _, r := range s.rules {
		for _, e := range r.Events {
			for _, t := range s.triggersOf(e.Text) {
				norms := s.normalValues(t)
				if !r.restarts() || len(norms) == 0 || len(s.paths[t.component]) == 0 {
					continue
				}

				list = append(list, s.claimStory(claim{
					kind:   Trigger,
					expect: scenario.ExpectNoRepair{},
					files:  s.filesOf(r),
					text: i18n.Textf("%s is raised with %s at %s, %s", e.Text, t.name,
						formatNumber(norms[0].value), norms[0].reason),
					fix: "repair only at a sign of a defect, such as status != 200, or far beyond the normal values",
				}, episodeOf(t.loadAt(s.paths[t.component][0], norms[0].value)), pause(s.adaptationTime())))
			}
		}
	}

	return s.filterClaimStories(list)
}

// gateStories returns stories that claim that a gate lets a sound release pass, and stops a release that raises its
// event.
func (s *subject) gateStories() (list []story) {
	for _, l := range rollout.Of(s.app.Scripts) {
		k := slices.IndexFunc(s.software, func(c string) bool { return rollout.Is(s.app.Graph, c, l.Subject.Type) })
		if l.Event == "" || k < 0 {
			continue
		}

		for _, t := range s.triggersOf(l.Event) {
			c := claim{kind: Release, files: []string{l.File, t.probeFile()}}
			load, possible := loadForTriggers([]trigger{t})
			switch norms := slices.DeleteFunc(s.normalValues(t), func(n normalValue) bool { return n.scalesUp }); {
			case len(norms) > 0:
				load = t.load(norms[0].value)
				c.expect = scenario.ExpectRollout{}
				c.text = i18n.Textf("%s stops a release with %s at %s, %s", l.Cite(), t.name,
					formatNumber(load.Value), norms[0].reason)
				c.fix = "let it watch an event that only a bad release raises, or correct the condition of the probe"
			case fitsInScenario(load) && (!possible || t.check.For+t.check.Every > l.For):
				c.expect = scenario.ExpectRollout{Aborted: true}
				c.text = i18n.Textf("%s lets a release pass with %s at %s", l.Cite(), t.name, formatNumber(load.Value))
				c.fix = `watch for longer than "for" and "every" of the probe together, with a condition that can hold`
			default:
				continue
			}

			list = append(list, s.claimStory(c, episodeOf(load), pushEpisode(s.software[k])))
		}
	}

	return s.filterClaimStories(list)
}

// silentRuleStories returns stories that claim that the rules which ran in no other story do run when their events are
// raised.
func (s *subject) silentRuleStories(ran []string) (list []story) {
	for _, r := range s.rules {
		silent := claim{kind: Trigger, expect: scenario.ExpectRule{Name: r.Name.Text}, rule: r.Name.Text}

		meant, wrong, right := s.correctEventNames(r)
		c, ok := s.causeOf(meant)
		byChance := c.contradictory && (r.grows() || r.shrinks()) // the rule may only have run while a load jumped
		if (slices.Contains(ran, r.Name.Text) && !byChance) ||
			(!ok && !rule.IsPlatform(wrong)) || s.isUntestable(r, c) {
			continue
		}

		silent.text = i18n.Textf("rule %s never reacts to its events", r.Name.Text)
		silent.files = s.filesOf(meant)

		silent.fix = s.triggerFix(r, c, "compare its limits, and the names in its commands, with the instances")
		if wrong != "" {
			silent.text = i18n.Textf("rule %s waits for %s, which nothing raises", r.Name.Text, wrong)
			silent.fix = i18n.Textf("[[advice]]write %s", right)
		}

		for k, l := range c.loads { // the manager repairs none if most are unhealthy
			if paths := s.paths[l.Of[1:]]; r.restarts() && len(paths) > 0 {
				c.loads[k].Of = paths[0]
			}
		}

		raise := c.episode()
		if !ok && len(s.software) > 0 { // this raises most events of the platform
			raise = joinEpisodes(s.failedStart(s.paths[s.software[0]][0], endlessFailures),
				pause(s.adaptationTime()), s.death(s.faultMachines()[0]))
		}

		list = append(list, s.claimStory(silent, s.growthPrelude(r), raise, pause(s.adaptationTime())))
	}

	return s.filterClaimStories(list)
}

// growthPrelude returns an episode that makes the application grow, so that a rule which removes instances has some to
// remove. It is empty for other rules.
func (s *subject) growthPrelude(r ruleInfo) episode {
	if !r.shrinks() || len(s.scalingQuantities()) == 0 {
		return episode{}
	}
	return joinEpisodes(s.setAllTo(s.scalingQuantities(), (*quantity).high),
		pause(s.adaptationTime()), s.setAllTo(s.scalingQuantities(), (*quantity).low))
}

// isUntestable reports whether a rule needs something that no claim story provides: instances that users or jobs add,
// or many instances that are unhealthy at once.
func (s *subject) isUntestable(r ruleInfo, c ruleCause) bool {
	var all effects
	for _, name := range slices.Sorted(maps.Keys(s.commands)) {
		s.addEffects(&all, name)
	}

	aboutAll := func(e rule.Word) bool {
		_, ok := rule.ConditionOf(e.Text)
		return ok
	}

	return (r.shrinks() && all.adds && len(s.scalingQuantities()) == 0) ||
		(r.restarts() && slices.ContainsFunc(r.Events, aboutAll)) ||
		slices.ContainsFunc(c.triggers, func(t trigger) bool {
			return len(s.paths[t.component]) == 0 && slices.Contains(all.creates, t.component)
		})
}

// correctEventNames returns a copy of a rule in which an event that nothing raises is replaced by the probe event that
// was probably meant: one with a similar name, or the only unused one. It also returns the wrong and the right name.
// Other unknown events are kept, because users may intend to raise them by hand.
func (s *subject) correctEventNames(r ruleInfo) (meant ruleInfo, wrong string, right i18n.Text) {
	var events, unused []string
	for _, q := range s.quantities {
		for _, c := range q.checks {
			if c.Gauge {
				continue
			}

			events = appendUnique(events, c.Event)

			if !s.isAwaited(c.Event) && !s.isAwaited(c.Event+measure.Cleared) {
				unused = appendUnique(unused, c.Event)
			}
		}
	}

	r.Events = slices.Clone(r.Events)
	for k, e := range r.Events {
		if rule.IsPlatform(e.Text) && !rule.Raised(e.Text) {
			similar := i18n.RawAll(near.Names(e.Text, rule.PlatformEvents))
			wrong, right = e.Text, append(similar, i18n.Textf("an event such as %s", rule.MachineDead))[0]
		}

		if rule.IsPlatform(e.Text) || strings.HasSuffix(e.Text, measure.Cleared) || len(s.triggersOf(e.Text)) > 0 {
			continue
		}

		if similar := near.Names(e.Text, events); len(similar) > 0 || len(unused) == 1 {
			r.Events[k].Text = append(similar, unused...)[0]
			wrong = e.Text
			right = i18n.Raw(r.Events[k].Text)
		}
	}

	return r, wrong, right
}

// triggerFix returns advice on what keeps the events of a rule from making it run, if the files reveal that. Otherwise
// it returns the given default.
func (s *subject) triggerFix(r ruleInfo, c ruleCause, otherwise i18n.Text) i18n.Text {
	window := time.Duration(r.TimeWindow) * time.Second
	for _, t := range c.triggers {
		switch needed := time.Duration(r.Occurrences) * t.check.Every; {
		case len(s.paths[t.component]) == 0:
			return i18n.Textf("name the probe file after a component with instances: %s has none", t.component)
		case c.contradictory && len(c.triggers) > 1:
			return `no value raises all its events: join them with "or", or correct the conditions`
		case c.contradictory:
			return i18n.Textf("correct the condition: %s is never %s %s",
				t.name, t.check.Operator, t.check.Comparison.Value)
		case t.check.OnChange:
			return `remove "on change" from the probe, so that its event is repeated`
		case r.Occurrences > 1 && window < needed:
			return i18n.Textf("%d occurrences need a time window of %s", r.Occurrences, rollout.Duration(needed))
		case r.adds && r.Most.Set() && len(s.paths[r.Most.Component.Text]) >= r.Most.Count:
			return `raise "at most": it also counts the instances of the files`
		}
	}

	return otherwise
}
