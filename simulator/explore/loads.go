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
	headroom = 4  // loads are computed for this many more instances than the files have, if no rule has a limit
	furthest = 24 // and for this many more at most
)

// quantity is what the probes of a component measure.
type quantity struct {
	component, name string
	checks          []probe.Check
	// Rules that scale react above the values of highs, and below those of lows.
	highs, lows []float64
	switches    []probe.Check // checks of such rules that have no threshold
	grows       bool          // one of them adds or starts instances at a high value
	sharer      string        // the component whose instances share it; "" for none
}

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
			s.pace = max(s.pace, check.For, 3*check.Every)
		}
	}

	s.pace = min(s.pace, week)

	for _, q := range s.quantities {
		for _, r := range s.rules {
			if !r.restarts() {
				q.addThresholds(r)
			}
		}
	}
}

// restarts reports whether a rule starts again or replaces what it stops.
func (r reaction) restarts() bool { return r.starts && r.stops }

// awaits reports whether a rule reacts to the event of a check.
func (r reaction) awaits(c probe.Check) bool {
	return !c.Gauge && slices.ContainsFunc(r.Events, func(e rule.Word) bool {
		all, _ := rule.ConditionOf(e.Text)
		return strings.TrimSuffix(e.Text, measure.Cleared) == c.Event || all.Event == c.Event
	})
}

func (q *quantity) addThresholds(r reaction) {
	add := func(operator string, threshold float64) {
		if strings.HasPrefix(operator, ">") {
			q.highs = union(q.highs, threshold)
			q.grows = q.grows || r.starts || r.adds || r.Scale != nil
		} else {
			q.lows = union(q.lows, threshold)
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
		case !r.awaits(c):
		case numeric && strings.ContainsAny(c.Operator, "<>"):
			add(c.Operator, threshold)
			if end, err := strconv.ParseFloat(c.Clear.Value, 64); err == nil {
				add(c.Operator, end)
			}
		default:
			q.switches = union(q.switches, c)
		}
	}
}

// loads returns the quantities with thresholds that a scenario can set.
func (s *subject) loads() []*quantity {
	return slices.DeleteFunc(slices.Clone(s.quantities), func(q *quantity) bool {
		return len(q.highs)+len(q.lows) == 0 || !writable(q.load(0))
	})
}

// writable reports whether a scenario file can have a load. Its names and texts are single words.
func writable(l scenario.Load) bool {
	read, err := scenario.Parse("", l.String())
	return err == nil && len(read.Acts) == 1 && read.Acts[0].Step == l
}

// load returns the step that gives each instance a value.
func (q *quantity) load(value float64) scenario.Load {
	return scenario.Load{Of: "@" + q.component, Name: q.name, Value: value}
}

// loadAt returns the step that gives one instance a value.
func (q *quantity) loadAt(path string, value float64) scenario.Load {
	return scenario.Load{Of: path, Name: q.name, Value: value}
}

// even returns a load that does not depend on the number of instances. It names the instance if there is only one.
func (s *subject) even(q *quantity, value float64) scenario.Load {
	l := q.load(value)
	if paths := s.paths[q.component]; len(paths) == 1 && q.sharer != "" && !s.beside(paths[0], q.sharer) {
		l.Of = paths[0]
	}
	return l
}

// beside reports whether the root of an instance has one of a component, so that they may be copied together.
func (s *subject) beside(path, component string) bool {
	return slices.ContainsFunc(s.paths[component], func(other string) bool { return rootOf(other) == rootOf(path) })
}

func rootOf(path string) string {
	name, _, _ := strings.Cut(path[1:], "/")
	return "/" + name
}

// shared returns a load that drops when instances are added.
func (s *subject) shared(q *quantity, total float64) scenario.Load {
	l := s.even(q, total)
	l.Shared = q.sharer
	return l
}

func (q *quantity) thresholds() []float64 { return slices.Concat(q.highs, q.lows) }

// high returns a value above all thresholds, and low one below them.
func (q *quantity) high() float64 { return above(slices.Max(q.thresholds())) }
func (q *quantity) low() float64  { return below(slices.Min(q.thresholds())) }

func above(threshold float64) float64 {
	if threshold <= 0 {
		return threshold + 1
	}
	return between(threshold*1.15, threshold*1.3)
}

func below(threshold float64) float64 {
	if threshold < 0 {
		return threshold - 1
	}
	return round(threshold/4, 1)
}

// between returns a number with few digits near the middle of two others, because users read it.
func between(low, high float64) float64 {
	middle := (low + high) / 2
	for digits := 1; digits < 16; digits++ {
		if v := round(middle, digits); math.Abs(v-middle) < (high-low)/4 {
			return v
		}
	}
	return middle
}

func round(v float64, digits int) float64 {
	short, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'g', digits, 64), 64) // it is a number
	return short
}

// raising returns the load under which a check raises its event.
func (q *quantity) raising(c probe.Check) scenario.Load {
	threshold, _ := c.Threshold()
	for _, v := range []float64{above(threshold), below(threshold), threshold, 0} {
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

// sharerOf returns the component that rules scale when a quantity is high, then low: if possible the one that measures
// it, or one to which that passes requests. The other quantities follow only if it has no effect alone.
func (s *subject) sharerOf(q *quantity, enough func() bool) string {
	var scaled []string
	for _, group := range [][]*quantity{{q}, s.loads()} {
		if len(scaled) == 0 {
			wave := join(s.all(group, (*quantity).high), pause(20*time.Minute+2*s.pace), s.all(group, (*quantity).low))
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

// all returns the episode that sets several quantities to a level.
func (s *subject) all(group []*quantity, level func(*quantity) float64) (e episode) {
	for _, q := range group {
		e.steps = append(e.steps, s.even(q, level(q)))
	}
	return e
}

// sizes returns the number of the instances that share a quantity in the files, and the greatest one that is tried.
func (s *subject) sizes(q *quantity) (declared, maximum int) {
	declared = max(1, len(s.paths[q.sharer]))

	for _, r := range s.rules {
		maximum = max(maximum, r.Most.Count)
		if r.Scale != nil {
			maximum = max(maximum, r.Scale.Max)
		}
	}

	if maximum == 0 {
		maximum = declared + headroom
	}

	return declared, min(max(maximum, declared), declared+furthest)
}

// counts returns the numbers of instances for which loads are computed: upwards from the real one, then downwards.
func (s *subject) counts(q *quantity) (list []float64) {
	declared, maximum := s.sizes(q)
	for n := declared; n <= maximum; n++ {
		list = append(list, float64(n))
	}

	for n := declared - 1; n > 0; n-- {
		if n >= declared-furthest || n <= headroom {
			list = append(list, float64(n))
		}
	}

	return list
}

// bands returns the shared loads at which n instances are busy, and a few more are idle. Rules may add several at once.
func (s *subject) bands(q *quantity) (totals []float64) {
	for _, n := range s.counts(q) {
		for _, high := range q.highs {
			for _, low := range q.lows {
				for more := 1.0; more <= headroom; more++ {
					if high*n <= low*(n+more) {
						totals = union(totals, between(high*n, low*(n+more)))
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

// levels returns one load from each range in which the same events hold for these numbers of instances.
func (q *quantity) levels(counts ...float64) []float64 {
	var edges []float64
	for _, n := range counts {
		for _, t := range q.thresholds() {
			edges = union(edges, t*n)
		}
	}

	slices.Sort(edges)
	list := []float64{above(edges[len(edges)-1]), below(edges[0])}
	for k := 1; k < len(edges); k++ {
		list = append(list, between(edges[k-1], edges[k]))
	}

	return list
}
