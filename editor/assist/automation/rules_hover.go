package automation

import (
	"path"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/rule"
)

// keywordDocs describes the keywords of rules.
var keywordDocs = map[string]i18n.Text{
	"rule": "A rule answers an event with commands. Its file is called after it; one file holds one rule.",
	"when": "What follows are the events that the rule waits for.",
	"then": "What follows are the commands that it runs, one after the other; one that fails stops the rule.",
	"end":  "The end of the rule. Only comments may follow.",
	"and":  "Both events must arrive within the time window. Other tools do not know this.",
	"or":   "One of the events is enough. Other tools do not know this.",
	"for each instance": "Events of different instances are counted apart; commands learn of the instance by " +
		"`$(EVENT_INSTANCE)`. Other tools do not know this.",
}

var (
	msgWholeRule        i18n.Text = "A rule: what it waits for, what it runs."
	msgIsEvent          i18n.Text = "**event** %s"
	msgRaisedIn         i18n.Text = "Raised by the probes of %s."
	msgRaisedByPlatform i18n.Text = "The platform raises it."
	msgAwaitedBy        i18n.Text = "Rules wait for it: %s"
	msgNotAwaited       i18n.Text = "No rule waits for it."
	msgNeverRaised      i18n.Text = "No probe raises it."
	msgIsRule           i18n.Text = "**rule** %s"
	msgWaitsFor         i18n.Text = "Waits for %s."
	msgRuns             i18n.Text = "Runs %s."
	msgNotAttribute     i18n.Text = "This is not an attribute, so other tools ignore it."
)

// Hover describes the part of a rule at a place.
func (Rules) Hover(snap langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	p, ok := openRule(snap, file)
	if !ok {
		return langquery.Hover{}, false
	}

	x, ok := p.partAt(render.Clamp(p.text, at))
	if !ok {
		return langquery.Hover{}, false
	}

	var s render.Sheet
	text := x.Span.Of(p.text)
	switch x.Kind {
	case rule.KeywordRule, rule.KeywordWhen, rule.KeywordThen, rule.KeywordEnd, rule.Joint:
		s.Add(render.Named(snap.Language, strings.ToLower(text), keywordDocs[strings.ToLower(text)]))
	case rule.PerInstance:
		s.Add(locale.In(snap.Language, keywordDocs["for each instance"]))
	case rule.Name:
		s.Add(p.ruleText(p.File))
	case rule.Attribute:
		s.Add(render.Named(snap.Language, x.Key, attributeDocs[x.Key].does))
	case rule.Unrecognized:
		s.Add(locale.In(snap.Language, msgNotAttribute))
	case rule.Event:
		s.Add(p.eventText(text))
	case rule.Command:
		s.Add(p.runText(at))
	case rule.ScaleLine:
		s.Add(p.scaleText(x.Key))
	}

	return s.Hover(x.Span)
}

// runText describes the command at an offset, or its parameters.
func (p *ruleDocument) runText(at int) string {
	for _, c := range p.Rule.Commands {
		switch {
		case !c.Span.Contains(at):
		case c.Text == rule.Repair:
			return locale.In(p.Language, msgRepair)
		default:
			return p.commandText(c.Text)
		}
	}

	return locale.In(p.Language, msgKeywordWith)
}

// eventText describes an event: the probes that raise it and the rules that wait for it.
func (p *project) eventText(event string) string {
	if c, ok := rule.ConditionOf(event); ok {
		return p.conditionText(c)
	}

	name := rule.BareEvent(event)
	var s render.Sheet
	s.Add(locale.In(p.Language, msgIsEvent, render.Code(event)))

	if means, ok := platformEventDocs[name]; ok {
		s.Add(locale.In(p.Language, msgRaisedByPlatform) + " " + locale.In(p.Language, means))
	}

	var components []string
	for _, m := range p.probesByEvent()[name] {
		components = append(components, m.component)
	}

	switch {
	case len(components) > 0:
		s.Add(locale.In(p.Language, msgRaisedIn, render.List(p.Language, components)))
	case !rule.Raised(event):
		s.Add(locale.In(p.Language, msgNeverRaised))
	}

	var rules []string
	for _, r := range p.rulesByEvent()[name] {
		rules = append(rules, ruleName(r))
	}

	if len(rules) > 0 {
		s.Add(locale.In(p.Language, msgAwaitedBy, render.List(p.Language, rules)))
	} else {
		s.Add(locale.In(p.Language, msgNotAwaited))
	}

	if files := p.rolloutsNaming(name); len(files) > 0 {
		s.Add(locale.In(p.Language, msgAbortsRolloutsIn, render.List(p.Language, files)))
	}

	return s.String()
}

// ruleText describes a rule.
func (p *project) ruleText(f *rule.File) string {
	var s render.Sheet
	s.Add(locale.In(p.Language, msgIsRule, render.Code(ruleName(f))) + " (" + render.Code(path.Base(f.Name)) + ")")

	joint := ", "
	if f.Rule.Any {
		joint = " | "
	}

	var events, commands []string
	for _, e := range f.Rule.Events {
		events = append(events, render.Code(e.Text))
	}

	for _, c := range f.Rule.Commands {
		commands = append(commands, render.Code(c.Text))
	}

	if len(events) > 0 {
		s.Add(locale.In(p.Language, msgWaitsFor, strings.Join(events, joint)))
	}
	if len(commands) > 0 {
		s.Add(locale.In(p.Language, msgRuns, strings.Join(commands, ", ")))
	}

	return s.String()
}
