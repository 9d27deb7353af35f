package automation

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/rule"
)

// scaleLineDocs describes the lines of a scale rule.
var scaleLineDocs = map[string]i18n.Text{
	rule.KeyScale:   "Adds and removes machines, so that the mean over the serving instances stays near the target.",
	rule.KeyMinimum: "A higher minimum at a time of day. The days after `on` and the zone after `in` are optional.",
	rule.KeyShrink:  "How long fewer instances must be enough before a machine is removed.",
}

// aggregationDocs describes the first words of conditions.
var aggregationDocs = map[rule.Aggregation]i18n.Text{
	rule.All:  "The event holds at every serving instance that checks it.",
	rule.Mean: "Compares the mean over the serving instances.",
	rule.Max:  "Compares the greatest value among the serving instances.",
	rule.Min:  "Compares the least value among the serving instances.",
}

var (
	msgMeasuredIn    i18n.Text = "The probes of %s measure %s."
	msgNeverMeasured i18n.Text = "No probe measures %s."
	msgKeywordWith   i18n.Text = "Passes variables to the command: `with NAME=VALUE, NAME=VALUE`."
)

// componentsByQuantity returns, for each quantity of the probes, the components that measure it.
func (p *project) componentsByQuantity() map[string][]string {
	by := map[string][]string{}
	for _, m := range p.probes() {
		for _, s := range m.Sections {
			name := s.Quantity()
			if len(strings.Fields(name)) == 1 && !slices.Contains(by[name], m.component) {
				by[name] = append(by[name], m.component)
			}
		}
	}

	return by
}

// describeQuantity returns a text that says which probes measure a quantity.
func (p *project) describeQuantity(name string) string {
	if components := p.componentsByQuantity()[name]; len(components) > 0 {
		return locale.In(p.Language, msgMeasuredIn, render.List(p.Language, components), render.Code(name))
	}
	return locale.In(p.Language, msgNeverMeasured, render.Code(name))
}

// scaleText describes a line of a scale rule.
func (p *ruleDocument) scaleText(key string) string {
	var s render.Sheet
	if does, known := scaleLineDocs[key]; known {
		s.Add(render.Named(p.Language, key, does))
	}

	if name := p.Rule.Scale.Quantity.Text; key == rule.KeyScale && name != "" {
		s.Add(p.describeQuantity(name))
	}

	return s.String()
}

// conditionText describes a condition.
func (p *project) conditionText(c rule.Condition) string {
	var s render.Sheet
	s.Add(render.Named(p.Language, string(c.Aggregation), aggregationDocs[c.Aggregation]))

	if c.Aggregation == rule.All {
		s.Add(p.eventText(c.Event))
	} else {
		s.Add(p.describeQuantity(c.Quantity))
	}

	return s.String()
}

// likelyQuantity returns a quantity with a component that measures it, or false if no probe measures anything.
func (comp *ruleCompleter) likelyQuantity() (quantity, component string, ok bool) {
	by := comp.componentsByQuantity()
	if len(by) == 0 {
		return "", "", false
	}

	quantity = slices.Min(slices.Collect(maps.Keys(by)))
	return quantity, by[quantity][0], true
}

// wordsBefore returns the words of the line that come before the word at the cursor, in lower case.
func (comp *ruleCompleter) wordsBefore() []string {
	return strings.Fields(strings.ToLower(comp.text[comp.lineStart:comp.wordStart]))
}

// offerScaleRule offers a whole "scale" line, if a probe measures something and no other rule follows.
func (comp *ruleCompleter) offerScaleRule() {
	if quantity, component, ok := comp.likelyQuantity(); ok && strings.TrimSpace(comp.text[comp.Replace.End:]) == "" {
		minimum := max(1, comp.countInstances(component))
		comp.Snippet(2, langquery.KindRule, rule.KeyScale, locale.In(comp.Language, scaleLineDocs[rule.KeyScale]),
			"scale ${1:"+escapeSnippet(component)+"} between ${2:"+
				strconv.Itoa(minimum)+"} and ${3:"+strconv.Itoa(3*minimum)+
				"} to keep ${4:"+escapeSnippet(quantity)+"} at ${5:100}")
	}
}

// nextWords lists the words that may follow in a line of a scale rule, by the first word of the line and the number of
// its words.
var nextWords = map[string]map[int][]string{
	"scale":  {2: {"between"}, 4: {"and"}, 6: {"to keep"}, 7: {"keep"}, 9: {"at"}},
	"at":     {1: {"least"}, 3: {"from"}, 4: {"08:00"}, 5: {"to"}, 6: {"18:00"}, 7: {"on Mon-Fri", "in UTC"}},
	"shrink": {1: {"after"}, 2: {"10m"}},
}

// completeScale offers the lines of a scale rule, or the next word of such a line.
func (comp *ruleCompleter) completeScale() {
	before := comp.wordsBefore()
	s := comp.Rule.Scale
	if len(before) == 0 {
		if s.Component.Text == "" {
			comp.offerScaleRule()
			return
		}

		comp.Snippet(0, langquery.KindProperty, rule.KeyMinimum,
			locale.In(comp.Language, scaleLineDocs[rule.KeyMinimum]),
			"at least ${1:"+strconv.Itoa(min(s.Min+1, s.Max))+"} from ${2:08:00} to ${3:18:00} on ${4:Mon-Fri}")

		if s.ShrinkAfter == 0 {
			comp.Snippet(1, langquery.KindProperty, rule.KeyShrink,
				locale.In(comp.Language, scaleLineDocs[rule.KeyShrink]),
				"shrink after ${1:10m}")
		}

		return
	}

	words := nextWords[before[0]][len(before)]
	switch last := before[len(before)-1]; {
	case last == "scale":
		comp.offerComponents()
	case last == "keep":
		comp.offerQuantities()
	case last == "on":
		words = []string{"Mon-Fri", "Sat-Sun"}
	case slices.Contains(before, "on") && !slices.Contains(before, "in"):
		words = []string{"in UTC"}
	}

	for rank, word := range words {
		comp.Word(rank, langquery.KindKeyword, word, "", "")
	}
}

func (comp *ruleCompleter) offerComponents() {
	graph := comp.Result.App.Graph
	for _, c := range graph.Components() {
		comp.Word(0, langquery.KindComponent, c.Name, graph.Installer(c), render.EscapeMarkdown(c.Doc))
	}
}

func (comp *ruleCompleter) offerQuantities() {
	for name, components := range comp.componentsByQuantity() {
		comp.Word(0, langquery.KindVariable, name, strings.Join(components, ", "), "")
	}
}

// offerConditions offers the conditions that the probes allow.
func (comp *ruleCompleter) offerConditions() {
	quantity, component, measures := comp.likelyQuantity()
	event := comp.likelyEvent()
	for a, does := range aggregationDocs {
		text := string(a) + " ${1:" + escapeSnippet(quantity) + "} of ${2:" + escapeSnippet(component) + "} > ${3:100}"
		possible := measures
		if a == rule.All {
			text = "all ${1:" + escapeSnippet(event) + "}"
			possible = !rule.IsPlatform(event)
		}

		if possible {
			comp.Snippet(3, langquery.KindKeyword, string(a), locale.In(comp.Language, does), text)
		}
	}
}

// completeCondition offers the next word of an incomplete condition. It returns false if the cursor is not in a
// condition.
func (comp *ruleCompleter) completeCondition() bool {
	words := strings.Fields(comp.text[comp.lineStart:comp.wordStart])
	for i, word := range slices.Backward(comp.wordsBefore()) {
		if word == "when" || word == "and" || word == "or" {
			words = words[i+1:]
			break
		}
	}

	if len(words) == 0 {
		return false
	}

	switch a := rule.Aggregation(strings.ToLower(words[0])); {
	case aggregationDocs[a] == "" || (a == rule.All && len(words) > 1) || len(words) > 5:
		return false
	case a == rule.All:
		for name, by := range comp.probesByEvent() {
			comp.Word(0, langquery.KindEvent, name, by[0].component, comp.eventText(name))
		}
	case len(words) == 1:
		comp.offerQuantities()
	case len(words) == 2:
		comp.Word(0, langquery.KindKeyword, "of", "", "")
	case len(words) == 3:
		for _, component := range comp.componentsByQuantity()[words[1]] {
			comp.Word(0, langquery.KindComponent, component, "", "")
		}
	case len(words) == 4:
		for rank, operator := range rule.Operators {
			comp.Word(rank, langquery.KindKeyword, operator, "", "")
		}
	}

	return true
}

// offerParameters offers the parameters that a command takes, after its name.
func (comp *ruleCompleter) offerParameters(name string) {
	var list []string
	for _, v := range comp.runtimeVariables()[name] {
		if !slices.Contains(command.EventVariables, v) {
			list = append(list, escapeSnippet(v)+"=${"+strconv.Itoa(len(list)+1)+":value}")
		}
	}

	if len(list) > 0 {
		comp.Snippet(0, langquery.KindKeyword, "with",
			locale.In(comp.Language, msgKeywordWith), "with "+strings.Join(list, ", "))
	}
}
