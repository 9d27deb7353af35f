package check

import (
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/probe"
	"github.com/roboconf/workbench/model/rule"
)

// oneWayRule is a rule that changes the number of instances in one direction.
type oneWayRule struct {
	*rule.File
	adds, machines bool
}

// oneWayRules returns the rules that only add instances, or only remove some.
func (s *checker) oneWayRules() (list []oneWayRule) {
	commands := make(map[string]*command.File)
	for _, r := range s.commandResults() {
		commands[r.File.Command] = r.File
	}

	for _, f := range s.readRules() {
		var adds, removes, machines bool
		for _, c := range f.Rule.Commands {
			e := command.EffectOf(commands[c.Text], commands)
			adds = adds || e.Adds
			removes = removes || e.Removes
			machines = machines || e.Machines
		}

		if adds != removes {
			list = append(list, oneWayRule{f, adds, machines})
		}
	}

	return list
}

// checkOppositeRules reports two rules that react to one event, where one adds instances and the other removes them.
func checkOppositeRules(s *checker) (found []diag.Problem) {
	list := s.oneWayRules()
	for i, r := range list {
		for _, other := range list[:i] {
			at := slices.IndexFunc(r.Rule.Events, func(e rule.Word) bool { return containsEvent(other.Rule.Events, e) })
			if r.adds == other.adds || at < 0 || !triggerTogether(&r.Rule, &other.Rule) {
				continue
			}

			p := problemOnRule(diag.XRuleOppositeEffects, r.File, r.Rule.Events[at].Span,
				detail(diag.KindName, other.Rule.Name.Text))
			p.Related = relatedPlace(other.Place(other.Header), diag.Say("the other rule"))
			found = append(found, p)
			break
		}
	}

	return found
}

func containsEvent(events []rule.Word, e rule.Word) bool {
	return slices.ContainsFunc(events, func(other rule.Word) bool { return other.Text == e.Text })
}

// triggerTogether reports whether the events that trigger one of two rules always trigger the other rule too. The rules
// must have an event in common.
func triggerTogether(a, b *rule.Rule) bool {
	implies := func(a, b *rule.Rule) bool {
		return b.Any || !slices.ContainsFunc(b.Events, func(e rule.Word) bool { return !containsEvent(a.Events, e) })
	}
	return implies(a, b) || implies(b, a)
}

// maxThresholdRatio is the largest allowed ratio between the threshold that removes instances and the threshold that
// adds them. When the number of instances doubles, each has half of the load, which must not be below the lower
// threshold.
const maxThresholdRatio = 0.6

// threshold is the value at which the event of a probe starts a rule.
type threshold struct {
	oneWayRule
	probes  probeFile
	section *probe.Section
	above   bool
	value   float64
}

// checkCloseThresholds reports two thresholds on the same measured value that are so close that rules would keep adding
// and removing instances.
func checkCloseThresholds(s *checker) (found []diag.Problem) {
	var list []threshold
	for _, r := range s.oneWayRules() {
		for _, m := range s.readProbes() {
			for i := range m.Sections {
				for _, e := range r.Awaited {
					if t, ok := thresholdOf(&m.Sections[i], e.Text); ok {
						t.oneWayRule = r
						t.probes = m
						list = append(list, t)
					}
				}
			}
		}
	}

	for _, low := range list {
		for _, high := range list {
			if low.above || !high.above || low.adds == high.adds ||
				!low.sameMeasuredValue(high) || low.value <= maxThresholdRatio*high.value {
				continue
			}

			number := func(f float64) string { return strconv.FormatFloat(f, 'g', 4, 64) }
			p := diag.Problem{
				Code:  diag.XProbeCloseThresholds,
				Place: low.probes.Place(low.section.Content[0].Span),
				Details: []diag.Detail{
					detail(diag.KindValue, number(low.value)), detail(diag.KindConflicting, number(high.value)),
					detail(diag.KindExpected, number(maxThresholdRatio*high.value)),
				},
				Related: relatedPlace(high.probes.Place(high.section.Content[0].Span), diag.Say("the other threshold")),
			}

			found = append(found, p)
		}
	}

	return found
}

// sameMeasuredValue reports whether two thresholds belong to one measured value.
func (t threshold) sameMeasuredValue(other threshold) bool {
	a := t.section.Measure
	b := other.section.Measure
	return t.probes.Name == other.probes.Name && t.section.Handler.Text == other.section.Handler.Text &&
		a.Source == b.Source && a.Query == b.Query && a.Name == b.Name
}

// thresholdOf returns the value at which a probe section raises an event. It returns false if the section does not
// compare a number.
func thresholdOf(s *probe.Section, event string) (t threshold, ok bool) {
	c := s.Measure.Comparison
	above := strings.HasPrefix(c.Operator, ">")
	switch {
	case !s.Valid || len(s.Content) == 0 || !slices.Contains(s.Events(), event):
		return t, false
	case event != s.Event.Text: // The event is raised when the condition clears.
		above = !above
		if s.Measure.Clear.Operator != "" {
			c = s.Measure.Clear
		}
	}

	value, err := strconv.ParseFloat(c.Value, 64)
	return threshold{section: s, above: above, value: value}, err == nil &&
		value > 0 && strings.ContainsAny(c.Operator, "<>")
}
