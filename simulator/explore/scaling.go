package explore

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/simulator/scenario"
)

// scaleTolerance is the factor by which a scale rule lets a value exceed its target.
const scaleTolerance = 1.1

// maxPeakDuration is the longest time that a peak load lasts. By then, a rule must have added instances twice.
const maxPeakDuration = 6 * time.Hour

func (r ruleInfo) grows() bool   { return (r.adds || r.starts) && !r.stops }
func (r ruleInfo) shrinks() bool { return r.stops && !r.starts && !r.adds }

// scalingStories returns stories that claim that the number of instances follows the load: in the right direction, up
// to the limit, and back again.
func (s *subject) scalingStories() (list []story) {
	for _, r := range s.rules {
		list = append(list, s.directionStories(r)...)
		list = append(list, s.wrongPoolStories(r)...)
	}

	for _, r := range s.rules {
		if r.Scale != nil {
			list = append(list, s.rangeStories(r)...)
		} else if c, ok := s.causeOf(r); ok && !c.contradictory && r.adds && r.grows() {
			list = append(list, s.growthStories(r, c)...)
		}
	}

	return s.filterClaimStories(list)
}

// minInstances returns how many instances of a component the files require when there is no load.
func (s *subject) minInstances(component string) int {
	n := len(s.paths[component])
	for _, r := range s.rules {
		if s.scaleTogether(r.Least.Component.Text, component) {
			n = max(n, r.Least.Count)
		}

		if r.Scale != nil && s.scaleTogether(r.Scale.Component.Text, component) {
			n = max(n, r.Scale.Min)
			for _, m := range r.Scale.Minimums {
				n = max(n, m.Count)
			}
		}
	}

	for _, l := range rollout.Of(s.app.Scripts) {
		if l.Kind == rollout.AtLeast && !l.Amount.Percent && rollout.Is(s.app.Graph, component, l.Subject.Type) {
			n = max(n, l.Amount.N)
		}
	}

	return n
}

// scaleTogether reports whether two components are the same, or are copied together with one machine.
func (s *subject) scaleTogether(a, b string) bool {
	return a == b || (slices.Contains(s.software, a) && s.sharesRootWith(s.paths[a][0], b))
}

// carriesLoad reports whether the instances of a component do the work that a quantity measures.
func (s *subject) carriesLoad(component string, q *quantity) bool {
	uses := func(i model.Import) bool { return rollout.Is(s.app.Graph, component, i.Prefix) }
	return s.scaleTogether(q.component, component) ||
		slices.ContainsFunc(s.app.Graph.Component(q.component).Imports, uses)
}

// invertedCause returns the cause of a rule, and whether the rule works the wrong way round: it adds instances when the
// load is low, or removes them when it is high.
func (s *subject) invertedCause(r ruleInfo) (ruleCause, bool) {
	c, ok := s.causeOf(r)
	if !ok || c.contradictory || len(c.triggers) != 1 {
		return c, false
	}

	direction := c.triggers[0].side() * c.triggers[0].overloadSide()
	return c, (r.grows() && direction < 0) || (r.shrinks() && !r.followsEvent && direction > 0)
}

// directionStories returns a story that exposes a rule which works the wrong way round. It skips rules that start
// unrelated work in quiet times, or stop it in busy times.
func (s *subject) directionStories(r ruleInfo) []story {
	c, ok := s.invertedCause(r)
	if !ok {
		return nil
	}

	q := c.triggers[0].quantity
	if q.sharer == "" || s.app.Graph.Policy(q.sharer).Job ||
		(!s.carriesLoad(q.sharer, q) && !s.scaleTogether(r.copies, q.sharer)) {
		return nil
	}

	wrong := claim{
		kind:   Scaling,
		expect: scenario.ExpectAtMost{Count: s.minInstances(q.sharer), Component: q.sharer},
		files:  s.filesOf(r),
		fix: "exchange the events of the rules, or < and > in the condition. That is a guess from the names: " +
			`a value that falls under load needs one such as "free" or "idle"`,
	}

	var format i18n.Text = "rule %s adds %s when there is little to do, with %s at %s"
	if r.shrinks() {
		format = "rule %s takes %s away under load, with %s at %s"
		wrong.expect = scenario.ExpectAtLeast{Count: len(s.paths[q.sharer]), Component: q.sharer}
	}

	wrong.text = i18n.Textf(format, r.Name.Text, q.sharer, q.name, formatNumber(c.loads[0].Value))
	return []story{s.claimStory(wrong, c.episode(), pause(s.adaptationTime()))}
}

// wrongPoolStories returns a story that claims that load on a pool of servers makes that pool grow, if a rule reacts to
// that load by adding a different component.
func (s *subject) wrongPoolStories(r ruleInfo) []story {
	var q *quantity
	added := r.copies
	if r.Scale != nil {
		q = s.scaleQuantity(r.Scale)
		added = r.Scale.Component.Text
	} else if c, ok := s.causeOf(r); ok && r.grows() && c.triggers[0].side() == highSide {
		q = c.triggers[0].quantity
	}

	if q == nil || len(s.paths[added]) == 0 || s.scaleTogether(q.component, added) || !s.isPoolLoad(q) {
		return nil
	}

	return []story{s.claimStory(claim{
		kind:   Scaling,
		expect: scenario.ExpectAtLeast{Count: len(s.paths[q.component]) + 1, Component: q.component},
		text:   i18n.Textf("rule %s adds %s, but no %s, whose %s it reads", r.Name.Text, added, q.component, q.name),
		fix: i18n.Textf("let it add %s, or read a value of %s. That is a guess from the names: "+
			"if the value is about %[2]s, say so in its name", q.component, added),
		files: appendUnique(s.filesOf(r), q.probeFile()),
	}, episodeOf(q.load(q.high())), pause(s.adaptationTime()))}
}

// isPoolLoad guesses whether a quantity is the load of several servers themselves, rather than something that a load
// balancer or a queue passes on.
func (s *subject) isPoolLoad(q *quantity) bool {
	uses := func(i model.Import) bool { return rollout.Is(s.app.Graph, q.component, i.Prefix) }
	return len(s.paths[q.component]) > 1 && ownName.MatchString(q.name) && !relayName.MatchString(q.component) &&
		!slices.Contains(s.stateful, q.component) && slices.ContainsFunc(s.software, func(c string) bool {
		return c != q.component && slices.ContainsFunc(s.app.Graph.Component(c).Imports, uses)
	})
}

// scaleQuantity returns the quantity of a scale rule, or nil if no story can set it.
func (s *subject) scaleQuantity(z *rule.Scale) (found *quantity) {
	for _, q := range s.loadQuantities() {
		if q.name == z.Quantity.Text && (found == nil || q.component == z.Component.Text) {
			found = q
		}
	}
	return found
}

// instancesPerMachine returns how many instances of a component are added by one copy of its first machine.
func (s *subject) instancesPerMachine(component string) (n int) {
	for _, path := range s.paths[component] {
		if rootOf(path) == rootOf(s.paths[component][0]) {
			n++
		}
	}
	return max(n, 1)
}

// rangeStories returns stories that claim that a scale rule can use its whole range.
func (s *subject) rangeStories(r ruleInfo) []story {
	z := r.Scale
	component := r.Scale.Component.Text

	q := s.scaleQuantity(z)
	declared := len(s.paths[component])
	if q == nil || z.Min == z.Max {
		return nil
	}

	maximum := min(z.Max, declared+maxExtraInstances)
	load := q.load(roundToDigits(z.Target*float64(z.Max)*1.25, 6))

	maximum -= (maximum - declared) % s.instancesPerMachine(component)
	load.Shared = component
	c := claim{
		kind:   Scaling,
		expect: scenario.ExpectAtLeast{Count: maximum, Component: component},
		rule:   r.Name.Text,
		text:   i18n.Textf("rule %s does not reach %d %s under load", r.Name.Text, maximum, component),
		fix:    limitFix,
		files:  appendUnique(s.filesOf(r), s.limitFiles()...),
	}

	switch {
	case declared >= z.Max:
		load = q.load(q.low())
		c.expect = scenario.ExpectAtMost{Count: z.Max - 1, Component: component}
		c.text = i18n.Textf("rule %s can neither add nor remove %s, because the files declare its maximum",
			r.Name.Text, component)
		c.fix = "declare only the minimum in the instances files, or raise the maximum"
	case q.isPercentage() && z.Target*scaleTolerance >= 100:
		load = q.load(100)
		c.expect = scenario.ExpectAtLeast{Count: declared + 1, Component: component}
		c.text = i18n.Textf("rule %s adds no %s with %s at 100 %%", r.Name.Text, component, q.name)
		c.fix = "choose a target of 90 or less"
	case q.isPercentage() && z.Target < 1:
		load = q.load(2)
		c.expect = scenario.ExpectAtMost{Count: s.minInstances(component), Component: component}
		c.text = i18n.Textf("rule %s adds %s with %s at 2 %%", r.Name.Text, component, q.name)
		c.fix = "write the target as a percentage, such as 70"
	case q.overloadSide() == lowSide:
		load = q.load(q.low())
		c.expect = scenario.ExpectAtLeast{Count: declared + 1, Component: component}
		c.text = i18n.Textf("rule %s adds no %s when %s runs out", r.Name.Text, component, q.name)
		c.fix = "scale by a value that rises with the load. That this one falls is a guess from its name"
	}

	peak := joinEpisodes(episodeOf(load), pause(s.adaptationTime()))
	return append([]story{s.claimStory(c, peak)}, s.peakStories(component, peak)...)
}

const limitFix i18n.Text = `make its limit agree with "at most" in the rollout file and with autonomic.maximum.vm.number`

// limitFiles returns the files that set limits for all rules.
func (s *subject) limitFiles() (files []string) {
	for _, l := range rollout.Of(s.app.Scripts) {
		if l.Kind == rollout.AtMost {
			files = appendUnique(files, l.File)
		}
	}

	if s.simulation.Limits.Limited {
		files = append(files, ".roboconf/preferences.properties")
	}

	return files
}

// peakStories returns a story that claims that a component can still be released after it has grown as far as the
// rollout file allows.
func (s *subject) peakStories(component string, peak episode) []story {
	if !slices.ContainsFunc(rollout.Of(s.app.Scripts), func(l rollout.Line) bool {
		return l.Kind == rollout.AtMost && rollout.Is(s.app.Graph, component, l.Subject.Type)
	}) || !slices.Contains(s.software, component) {
		return nil
	}

	st := s.claimStory(claim{
		kind:   Release,
		expect: scenario.ExpectRollout{},
		files:  s.rolloutFiles(),
		text:   i18n.Textf("a release of %s under load is not completed", component),
		fix:    `raise "at most"`,
	}, peak, pushEpisode(component))

	st.pushed = component
	return []story{st}
}

// growthStories returns stories that claim that a rule keeps adding instances while its cause lasts, and that the
// opposite rules remove them again.
func (s *subject) growthStories(r ruleInfo, c ruleCause) (list []story) {
	component := r.copies
	t := c.triggers[0]
	if s.scaleTogether(r.Most.Component.Text, component) {
		component = r.Most.Component.Text
	}

	if _, wrong := s.invertedCause(r); wrong || component == "" || len(s.paths[t.component]) == 0 {
		return nil
	}

	declared := len(s.paths[component])
	peak := joinEpisodes(c.episode(), pause(min(s.adaptationTime(), maxPeakDuration)))

	want := declared + 1
	if r.Most.Component.Text == component {
		want = min(r.Most.Count, declared+2)
	}

	if s.isAwaited(t.check.Event + measure.Cleared) { // the rule adds only once for as long as the event lasts
		want = min(want, declared+1)
	}

	fix := limitFix
	if time.Duration(r.SleepPeriod)*time.Second+t.check.For+2*t.check.Every >= maxPeakDuration {
		fix = i18n.Textf(`shorten its sleep period, or "for" and "every" of the probe: it needs more than %s`,
			rollout.Duration(maxPeakDuration))
	}

	for _, other := range s.rules {
		if _, wrong := s.invertedCause(other); wrong && other.shrinks() {
			fix = i18n.Textf("rule %s removes instances under load: exchange < and > in its condition",
				other.Name.Text)
		}
	}

	if want > declared {
		list = append(list, s.claimStory(claim{
			kind:   Scaling,
			expect: scenario.ExpectAtLeast{Count: want, Component: component},
			rule:   r.Name.Text,
			text:   i18n.Textf("rule %s does not reach %d %s, although its event lasts", r.Name.Text, want, component),
			fix:    s.triggerFix(r, c, fix),
			files:  appendUnique(s.filesOf(r), s.limitFiles()...),
		}, peak))
	}

	for _, other := range s.rules {
		list = append(list, s.scaleDownStories(other, t, component, peak)...)
	}

	return append(list, s.peakStories(component, peak)...)
}

// scaleDownStories returns a story that claims that the rule r removes the instances which the trigger grown has added,
// if r reads the same quantity.
func (s *subject) scaleDownStories(r ruleInfo, grown trigger, component string, peak episode) []story {
	c, ok := s.causeOf(r)
	k := slices.IndexFunc(c.triggers, func(t trigger) bool { return t.quantity == grown.quantity })
	if !ok || !r.shrinks() || k < 0 || grown.side() == noSide || len(grown.thresholds()) == 0 {
		return nil
	}

	relief := c.episode()
	fix := s.triggerFix(r, c, `let its command undeploy and delete what was added: compare the names, `+
		`and the bound of $(EXISTING_INDEX), with those of the copies`)
	if c.triggers[k].side() == grown.side() {
		if r.followsEvent || !r.removes {
			return nil
		}
		relief = episodeOf(grown.load(map[side]float64{highSide: grown.low(), lowSide: grown.high()}[grown.side()]))
		fix = "exchange < and > in its condition, or let it wait for another event"
	}

	declared, maximum := s.instanceRange(grown.quantity)
	return []story{s.claimStory(claim{
		kind:   Scaling,
		expect: scenario.ExpectAtMost{Count: s.minInstances(component), Component: component},
		rule:   r.Name.Text,
		text: i18n.Textf("rule %s does not return to %d %s after the load",
			r.Name.Text, s.minInstances(component), component),
		fix:   fix,
		files: s.filesOf(r),
	}, peak, relief, pause(time.Duration(max(maximum-declared, 10)+2)*(s.maxRuleDelay+15*time.Minute)))}
}

// isAwaited reports whether a rule or a gate waits for an event.
func (s *subject) isAwaited(event string) bool {
	return slices.ContainsFunc(s.rules, func(r ruleInfo) bool {
		return slices.ContainsFunc(r.Events, func(e rule.Word) bool {
			return strings.TrimPrefix(e.Text, "all ") == event
		})
	}) || slices.ContainsFunc(rollout.Of(s.app.Scripts), func(l rollout.Line) bool { return l.Event == event })
}
