package explore

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/probe"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
)

const (
	// Loads are computed for up to defaultExtraInstances more instances than the files declare if no rule has a limit,
	// and never for more than maxExtraInstances.
	defaultExtraInstances = 4
	maxExtraInstances     = 24
)

// quantity is a value that the probes of a component measure, such as the number of sessions.
type quantity struct {
	component, name string
	checks          []probe.Check
	// Scaling rules react above the thresholds in highs, and below the thresholds in lows.
	highs, lows []float64
	switches    []probe.Check // the checks of such rules that have no threshold
	grows       bool          // one of these rules adds or starts instances at a high value
	sharer      string        // the component whose instances share the load; "" for none
}

// readQuantities collects the quantities from the probe files, with the thresholds at which rules react. It also
// extends s.maxRuleDelay.
func (s *subject) readQuantities() {
	for _, c := range s.app.Graph.Components() {
		for _, check := range simulator.Checks(s.app.Scripts, c.Name) {
			same := func(q *quantity) bool { return q.component == c.Name && q.name == check.Quantity() }
			k := slices.IndexFunc(s.quantities, same)
			if k < 0 {
				k = len(s.quantities)
				s.quantities = append(s.quantities, &quantity{component: c.Name, name: check.Quantity()})
			}

			s.quantities[k].checks = append(s.quantities[k].checks, check)
			s.maxRuleDelay = max(s.maxRuleDelay, check.For, 3*check.Every)
		}
	}

	s.maxRuleDelay = min(s.maxRuleDelay, week)

	for _, q := range s.quantities {
		for _, r := range s.rules {
			if !r.restarts() {
				q.addThresholds(r)
			}
		}
	}
}

// restarts reports whether a rule restarts or replaces what it stops.
func (r ruleInfo) restarts() bool { return r.starts && r.stops }

// reactsTo reports whether a rule reacts to the event of a check.
func (r ruleInfo) reactsTo(c probe.Check) bool {
	return !c.Gauge && slices.ContainsFunc(r.Events, func(e rule.Word) bool {
		all, _ := rule.ConditionOf(e.Text)
		return strings.TrimSuffix(e.Text, measure.Cleared) == c.Event || all.Event == c.Event
	})
}

// addThresholds records in q the thresholds at which a rule reacts to the quantity.
func (q *quantity) addThresholds(r ruleInfo) {
	add := func(operator string, threshold float64) {
		if strings.HasPrefix(operator, ">") {
			q.highs = appendUnique(q.highs, threshold)
			q.grows = q.grows || r.starts || r.adds || r.Scale != nil
		} else {
			q.lows = appendUnique(q.lows, threshold)
		}
	}

	if r.Scale != nil && r.Scale.Quantity.Text == q.name {
		add(">", r.Scale.Target)
		add("<", r.Scale.Target)
	}

	for _, e := range r.Events {
		if c, ok := rule.ConditionOf(e.Text); ok && c.Quantity == q.name {
			add(c.Operator, c.Threshold)
		}
	}

	for _, c := range q.checks {
		switch threshold, numeric := c.Threshold(); {
		case !r.reactsTo(c):
		case numeric && strings.ContainsAny(c.Operator, "<>"):
			add(c.Operator, threshold)
			if end, err := strconv.ParseFloat(c.Clear.Value, 64); err == nil {
				add(c.Operator, end)
			}
		default:
			q.switches = appendUnique(q.switches, c)
		}
	}
}

// loadQuantities returns the quantities that have thresholds, and that a scenario can set.
func (s *subject) loadQuantities() []*quantity {
	return slices.DeleteFunc(slices.Clone(s.quantities), func(q *quantity) bool {
		return len(q.highs)+len(q.lows) == 0 || !fitsInScenario(q.load(0))
	})
}

// fitsInScenario reports whether a load can be written in a scenario file, where names and texts must be single words.
func fitsInScenario(l scenario.Load) bool {
	read, err := scenario.Parse("", l.String())
	return err == nil && len(read.Acts) == 1 && read.Acts[0].Step == l
}

// load returns the step that sets the quantity to value at every instance.
func (q *quantity) load(value float64) scenario.Load {
	return scenario.Load{Of: "@" + q.component, Name: q.name, Value: value}
}

// loadAt returns the step that sets the quantity to value at one instance.
func (q *quantity) loadAt(path string, value float64) scenario.Load {
	return scenario.Load{Of: path, Name: q.name, Value: value}
}

// constantLoad returns a load that does not depend on the number of instances. It names the instance instead of the
// component if there is only one, and that instance is not scaled.
func (s *subject) constantLoad(q *quantity, value float64) scenario.Load {
	l := q.load(value)
	if paths := s.paths[q.component]; len(paths) == 1 && q.sharer != "" && !s.sharesRootWith(paths[0], q.sharer) {
		l.Of = paths[0]
	}
	return l
}

// sharesRootWith reports whether the root of the instance at path also contains an instance of component, so that the
// two may be copied together.
func (s *subject) sharesRootWith(path, component string) bool {
	return slices.ContainsFunc(s.paths[component], func(other string) bool { return rootOf(other) == rootOf(path) })
}

func rootOf(path string) string {
	name, _, _ := strings.Cut(path[1:], "/")
	return "/" + name
}

// sharedLoad returns a load that is divided among the instances, and therefore drops when instances are added.
func (s *subject) sharedLoad(q *quantity, total float64) scenario.Load {
	l := s.constantLoad(q, total)
	l.Shared = q.sharer
	return l
}

func (q *quantity) thresholds() []float64 { return slices.Concat(q.highs, q.lows) }

// high returns a value above all thresholds, and low returns a value below all of them.
func (q *quantity) high() float64 { return valueAbove(slices.Max(q.thresholds())) }
func (q *quantity) low() float64  { return valueBelow(slices.Min(q.thresholds())) }

func valueAbove(threshold float64) float64 {
	if threshold <= 0 {
		return threshold + 1
	}
	return roundBetween(threshold*1.15, threshold*1.3)
}

func valueBelow(threshold float64) float64 {
	if threshold < 0 {
		return threshold - 1
	}
	return roundToDigits(threshold/4, 1)
}

// roundBetween returns a number near the middle of low and high. It has as few digits as possible, because users read
// it.
func roundBetween(low, high float64) float64 {
	middle := (low + high) / 2
	for digits := 1; digits < 16; digits++ {
		if v := roundToDigits(middle, digits); math.Abs(v-middle) < (high-low)/4 {
			return v
		}
	}
	return middle
}

// roundToDigits rounds v to the given number of significant digits.
func roundToDigits(v float64, digits int) float64 {
	short, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'g', digits, 64), 64) // it is a number
	return short
}

// raisingLoad returns a load under which a check raises its event.
func (q *quantity) raisingLoad(c probe.Check) scenario.Load {
	threshold, _ := c.Threshold()
	for _, v := range []float64{valueAbove(threshold), valueBelow(threshold), threshold, 0} {
		watch := probe.Watch{Check: c}
		watch.Step(simulator.Epoch, probe.Number("", v))
		if !watch.Since.IsZero() {
			return q.load(v)
		}
	}

	l := q.load(0)
	l.Text = c.Comparison.Value
	return l
}

// findScaledComponent plays a story in which a quantity is high and then low, and returns the component that the rules
// scale, or "" if there is none. It prefers the component that measures the quantity, and then one to which that
// component passes requests. The other quantities are only raised as well if this one has no effect alone.
func (s *subject) findScaledComponent(q *quantity, enough func() bool) string {
	var scaled []string
	for _, group := range [][]*quantity{{q}, s.loadQuantities()} {
		if len(scaled) == 0 {
			wave := joinEpisodes(s.setAllTo(group, (*quantity).high),
				pause(20*time.Minute+2*s.maxRuleDelay), s.setAllTo(group, (*quantity).low))
			scaled = s.play(storyOf(wave), enough).scaled
		}
	}

	if slices.Contains(scaled, q.component) {
		return q.component
	}

	for _, component := range scaled {
		uses := func(i model.Import) bool { return rollout.Is(s.app.Graph, component, i.Prefix) }
		if slices.ContainsFunc(s.app.Graph.Component(q.component).Imports, uses) {
			return component
		}
	}

	return append(scaled, "")[0]
}

// setAllTo returns an episode that sets each of the given quantities to the value that level returns for it.
func (s *subject) setAllTo(group []*quantity, level func(*quantity) float64) (e episode) {
	for _, q := range group {
		e.steps = append(e.steps, s.constantLoad(q, level(q)))
	}
	return e
}

// instanceRange returns how many instances share a quantity according to the files, and the highest number of instances
// that the search tries.
func (s *subject) instanceRange(q *quantity) (declared, maximum int) {
	declared = max(1, len(s.paths[q.sharer]))

	for _, r := range s.rules {
		maximum = max(maximum, r.Most.Count)
		if r.Scale != nil {
			maximum = max(maximum, r.Scale.Max)
		}
	}

	if maximum == 0 {
		maximum = declared + defaultExtraInstances
	}

	return declared, min(max(maximum, declared), declared+maxExtraInstances)
}

// instanceCounts returns the numbers of instances for which loads are computed: upwards from the declared number, and
// then downwards.
func (s *subject) instanceCounts(q *quantity) (list []float64) {
	declared, maximum := s.instanceRange(q)
	for n := declared; n <= maximum; n++ {
		list = append(list, float64(n))
	}

	for n := declared - 1; n > 0; n-- {
		if n >= declared-maxExtraInstances || n <= defaultExtraInstances {
			list = append(list, float64(n))
		}
	}

	return list
}

// bandLoads returns the shared loads at which n instances are busy, but a few more would be idle. It considers more
// than one addition, because rules may add several instances at once.
func (s *subject) bandLoads(q *quantity) (totals []float64) {
	for _, n := range s.instanceCounts(q) {
		for _, high := range q.highs {
			for _, low := range q.lows {
				for more := 1.0; more <= defaultExtraInstances; more++ {
					if high*n <= low*(n+more) {
						totals = appendUnique(totals, roundBetween(high*n, low*(n+more)))
					}

					if high*n < low*(n+more) {
						break
					}
				}
			}
		}
	}

	return totals
}

// distinctLevels returns one load from each range within which the same events are raised, for the given numbers of
// instances.
func (q *quantity) distinctLevels(counts ...float64) []float64 {
	var edges []float64
	for _, n := range counts {
		for _, t := range q.thresholds() {
			edges = appendUnique(edges, t*n)
		}
	}

	slices.Sort(edges)
	list := []float64{valueAbove(edges[len(edges)-1]), valueBelow(edges[0])}
	for k := 1; k < len(edges); k++ {
		list = append(list, roundBetween(edges[k-1], edges[k]))
	}

	return list
}
