package explore

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/probe"
	"github.com/roboconf/workbench/simulator"
)

// Remedy is a change to a file that stops the rules from flapping.
// relative to the folder of the application
type Remedy struct {
	File string    `json:"file"` // a description of what to write in the file
	Text i18n.Text `json:"text"` // what to write in it, in words
}

// sleepPeriods are the sleep periods that are tried as remedies, in seconds.
var sleepPeriods = []int{60, 120, 300, 600, 1200, 1800}

// thresholdFractions are the values that are tried for the lower of two thresholds, as fractions of the upper one.
var thresholdFractions = []float64{0.6, 0.5, 0.4, 0.25, 0.1}

// remedyEdit is a remedy together with the new text of its file.
type remedyEdit struct {
	Remedy
	content string
}

// findRemedies looks for the smallest change of a sleep period, and of a threshold, that stops the flapping in a story.
// For a loop of repairs it tries rule.Repair instead, which gives up eventually.
func (s *subject) findRemedies(st story, u simulator.Unrest) (list []Remedy) {
	first := func(edits []remedyEdit) {
		if k := slices.IndexFunc(edits, func(e remedyEdit) bool { return s.stopsFlapping(e, st) }); k >= 0 {
			list = append(list, edits[k].Remedy)
		}
	}

	for _, script := range s.app.Scripts {
		if !strings.HasSuffix(script.Name, ".drl") {
			continue
		}

		f := rule.Parse(script.Name, script.Text)
		if f.Rule.Scale != nil || !slices.Contains(u.By, f.Rule.Name.Text) {
			continue
		}

		if u.Loops() {
			first(withRepair(f))
		} else if !st.long {
			// If the longest period does not help, the others are not worth their time.
			if all := withLongerSleep(f); len(all) > 0 && s.stopsFlapping(all[len(all)-1], st) {
				first(all)
			}
			first(s.withLowerCondition(f))
		}
	}

	for _, q := range s.loadQuantities() {
		for _, c := range q.checks {
			first(s.withLowerThreshold(q, c))
		}
	}

	return list
}

// stopsFlapping reports whether an edit stops the flapping in a story, rather than only moving it to another load.
func (s *subject) stopsFlapping(e remedyEdit, st story) bool {
	app := *s.app
	app.Scripts = slices.Clone(app.Scripts)
	app.Scripts[slices.IndexFunc(app.Scripts, func(f model.Script) bool { return f.Name == e.File })].Text = e.content

	other := readSubject(&app, Options{Simulation: s.simulation})
	flaps := func(st story) bool {
		out := other.play(st, nil)
		// runaway growth has cut the story short
		return out.unrest.Turns > 0 || out.unrest.Loops() || out.unrest.During == 0
	}
	if flaps(st) {
		return false
	}

	other.findSharers(nil)
	return !slices.ContainsFunc(other.bandStories(), flaps)
}

// replacementEdit returns the edit that replaces the bytes from..to of a rule file, described by words.
func replacementEdit(f *rule.File, from, to int, with string, words i18n.Text) remedyEdit {
	return remedyEdit{Remedy{f.Name, words}, f.Text()[:from] + with + f.Text()[to:]}
}

// withRepair returns the edit that replaces the commands of a rule with rule.Repair.
func withRepair(f *rule.File) []remedyEdit {
	then, _ := f.Find(rule.KeywordThen)
	words := i18n.Textf("%s as its only command", rule.Repair)
	return []remedyEdit{replacementEdit(f, then.Span.End, len(f.Text()), "\n"+rule.Repair+"\nend\n", words)}
}

// withLongerSleep returns one edit for each of sleepPeriods that is longer than the rule's current period.
func withLongerSleep(f *rule.File) (list []remedyEdit) {
	when, _ := f.Find(rule.KeywordWhen)
	from := when.Span.Start
	to := when.Span.Start
	for _, p := range f.Parts() {
		if p.Key == "sleep period is" {
			from = p.Span.Start
			to = p.Span.End
		}
	}

	for _, seconds := range sleepPeriods {
		if line := fmt.Sprintf("sleep period is %ds", seconds); seconds > f.Rule.SleepPeriod {
			list = append(list, replacementEdit(f, from, to, line+"\n", i18n.Raw(line)))
		}
	}

	return list
}

// lowerComparisons returns the comparisons to try instead of one that reacts to low values. All their thresholds are
// above 0, because a condition that is never true would switch its rule off.
func (q *quantity) lowerComparisons(operator string, threshold float64) (list []string) {
	if len(q.highs) == 0 || !strings.HasPrefix(operator, "<") {
		return nil
	}

	for _, part := range thresholdFractions {
		if value := roundToDigits(slices.Min(q.highs)*part, 3); value > 0 && value < threshold {
			list = append(list, operator+" "+strconv.FormatFloat(value, 'f', -1, 64))
		}
	}

	return list
}

// withLowerCondition returns edits that lower the threshold of an event such as "mean jobs of Worker < 70".
func (s *subject) withLowerCondition(f *rule.File) (list []remedyEdit) {
	for _, e := range f.Rule.Events {
		c, _ := rule.ConditionOf(e.Text)
		for _, q := range s.loadQuantities() {
			if q.name != c.Quantity {
				continue
			}

			for _, comparison := range q.lowerComparisons(c.Operator, c.Threshold) {
				text := fmt.Sprintf("%s %s of %s %s", c.Aggregation, c.Quantity, c.Component, comparison)
				list = append(list, replacementEdit(f, e.Span.Start, e.Span.End, text, i18n.Raw(text)))
			}
		}
	}

	return list
}

// withLowerThreshold returns edits that lower the threshold of a check in its probe file.
func (s *subject) withLowerThreshold(q *quantity, c probe.Check) (list []remedyEdit) {
	threshold, _ := c.Threshold()
	old := regexp.MustCompile(regexp.QuoteMeta(c.Operator) + `\s+` + regexp.QuoteMeta(c.Comparison.Value) + `\b`)
	f := simulator.Probes(s.app.Scripts, q.component)
	for _, comparison := range q.lowerComparisons(c.Operator, threshold) {
		text := f.Text()
		for _, section := range slices.Backward(f.Sections) {
			for _, line := range slices.Backward(section.Content) { // its parameters have their values
				if section.Event.Text == c.Event {
					text = text[:line.Span.Start] +
						old.ReplaceAllLiteralString(line.Text, comparison) + text[line.Span.End:]
				}
			}
		}

		words := i18n.Textf("[[threshold]]%s %s for %s", c.Name, comparison, c.Event)
		list = append(list, remedyEdit{Remedy{"probes/" + q.component + ".measures", words}, text})
	}

	return list
}
