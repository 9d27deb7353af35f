package automation

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/probe"
	"github.com/roboconf/workbench/model/rule"
)

var (
	msgIsGauge         i18n.Text = "**measured value** %s: %s"
	msgGauge           i18n.Text = "Measures a number for `scale`, `mean`, `max` and `min` in rules. It raises no event."
	msgGaugeUnused     i18n.Text = "no rule uses it"
	msgGaugeUsed       i18n.Text = "%d rule uses it"
	msgGaugeUsedPlural i18n.Text = "%d rules use it"
)

// gaugeContents holds the snippets for the content of gauges, by handler. A gauge is a section with VALUE, which
// measures a quantity and raises no event.
var gaugeContents = map[string]string{
	"exec":       "Check ${1:./measure.sh} THAT ${2:output}",
	"log":        "Check ${1:/var/log/app.log} THAT ${2:GET} within ${3:1m}",
	"process":    "Check ${1:java} THAT ${2:cpu}",
	"prometheus": "Check ${1:http://localhost:9090/metrics} THAT ${2:sum(rate(requests_total[1m]))}",
	"rest":       "Check ${1:http://localhost:8080/status} THAT ${2:load}",
	"system":     "Check ${1:cpu}",
	"tcp":        "Check ${1:localhost:8080} THAT ${2:latency_ms}",
}

// rulesByQuantity returns the quantities that rules use, with the names of the rules.
func (p *probeDocument) rulesByQuantity() map[string][]string {
	users := map[string][]string{}
	for _, r := range p.rules() {
		add := func(quantity string) { users[quantity] = slices.Compact(append(users[quantity], ruleName(r))) }
		if r.Rule.Scale != nil {
			add(r.Rule.Scale.Quantity.Text)
		}

		for _, e := range r.Rule.Events {
			if c, ok := rule.ConditionOf(e.Text); ok {
				add(c.Quantity)
			}
		}
	}

	delete(users, "")
	return users
}

// describeQuantityUsers returns a text that says how many rules use a quantity.
func (p *probeDocument) describeQuantityUsers(quantity string) string {
	if n := len(p.rulesByQuantity()[quantity]); n > 0 {
		return locale.Count(p.Language, n, msgGaugeUsed, msgGaugeUsedPlural)
	}
	return locale.In(p.Language, msgGaugeUnused)
}

// offerQuantities offers the quantities that rules use.
func (comp *probeCompleter) offerQuantities() {
	for name, rules := range comp.rulesByQuantity() {
		comp.Word(0, langquery.KindVariable, name, rules[0], locale.In(comp.Language, msgGauge))
	}
}

// offerGauges offers whole sections with VALUE, or only their headers. They are named after a quantity that no probe
// measures yet.
func (comp *probeCompleter) offerGauges(headerOnly bool) {
	missing := slices.DeleteFunc(slices.Sorted(maps.Keys(comp.rulesByQuantity())), func(name string) bool {
		return slices.ContainsFunc(comp.Sections, func(s probe.Section) bool { return s.Check().Quantity() == name })
	})
	name := escapeSnippet(append(missing, "name")[0])
	for _, handler := range slices.Sorted(maps.Keys(gaugeContents)) {
		text := "[VALUE " + handler + " ${1:" + name + "}]"
		if !headerOnly {
			text += "\n" + shiftTabStops(gaugeContents[handler])
		}
		comp.Snippet(4, langquery.KindSection, "[VALUE "+handler+" …]", locale.In(comp.Language, msgGauge), text)
	}
}
