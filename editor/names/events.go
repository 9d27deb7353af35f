package names

import (
	"regexp"
	"strings"
	"sync"

	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/probe"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/model/source"
)

// visitRuleFile collects the occurrences in a rule file: its name, its components, quantities, events and commands.
func (col *collector) visitRuleFile(file string) {
	text, ok := col.Text(file)
	if !ok || (col.restricted && !strings.Contains(text, col.name.Text)) {
		return
	}

	f := rule.ParseAmong(file, text, []string{col.name.Text})
	word := func(k Kind, name string, w rule.Word, role Role) {
		s := source.Span{Start: w.Span.Start, End: w.Span.Start + len(name)}
		if name != "" && s.End <= w.Span.End && s.Of(text) == name {
			col.addUse(Name{Kind: k, Text: name}, f.Place(s), role)
		}
	}

	word(Rule, f.Rule.Name.Text, f.Rule.Name, Declaration)

	for _, l := range []rule.Limit{f.Rule.Most, f.Rule.Least} {
		word(Component, l.Component.Text, l.Component, Reference)
	}

	for _, r := range f.Readings {
		word(Component, r.Component.Text, r.Component, Reference)
		word(Quantity, r.Quantity.Text, r.Quantity, Reference)
	}

	for _, e := range f.Awaited {
		if !rule.IsPlatform(e.Text) {
			word(Event, rule.BareEvent(e.Text), e, Reference)
		}
	}

	for _, c := range f.Rule.Commands {
		word(Command, c.Text, c, Reference)
	}
}

// visitJobFile collects the command that a job runs.
func (col *collector) visitJobFile(file string) {
	text, ok := col.Text(file)
	if !ok || (col.restricted && !strings.Contains(text, col.name.Text)) {
		return
	}

	j := job.Parse("", text)
	s := source.Span{Start: j.CommandAt.Start, End: j.CommandAt.Start + len(j.Command)}
	if j.Command != "" && s.Of(text) == j.Command {
		col.addUse(Name{Kind: Command, Text: j.Command}, source.Place{File: file, Span: s}, Reference)
	}
}

// visitProbeFile collects the occurrences in a probe file: the component after which the file is named (PRB-1), and its
// events.
func (col *collector) visitProbeFile(file string) {
	if c := baseName(file, probeExt); col.mayMatch(Component, c) {
		col.addUse(Name{Kind: Component, Text: c}, source.Place{File: file}, Reference)
	}

	text, ok := col.Text(file)
	if ok && col.wantsKind(Quantity) {
		col.visitQuantities(file, text)
	}

	if !ok || !col.wantsKind(Event) {
		return
	}

	for _, row := range probe.Rows(text) {
		if row.Gauge() {
			continue
		}

		if e := row.Name; row.Kind == probe.Header && e.Text != "" &&
			e.Span.Of(text) == e.Text && !strings.Contains(e.Text, "{{") {
			col.addUse(Name{Kind: Event, Text: e.Text}, source.Place{File: file, Span: e.Span}, Declaration)
		}
	}
}

// visitQuantities collects the declarations of quantities in a probe file: the headers of VALUE sections, and for other
// names the word after THAT.
func (col *collector) visitQuantities(file, text string) {
	declare := func(s source.Span) {
		if name := s.Of(text); name != "" && !strings.Contains(name, "{{") {
			col.addUse(Name{Kind: Quantity, Text: name}, source.Place{File: file, Span: s}, Declaration)
		}
	}

	gauges := map[string]bool{}
	inGauge := false
	var compared []source.Span
	for _, row := range probe.Rows(text) {
		if row.Kind == probe.Header {
			inGauge = row.Gauge()
			if inGauge {
				gauges[row.Name.Text] = true
				declare(row.Name.Span)
			}
		}

		if m := wordAfterThatPattern().FindStringSubmatchIndex(row.Whole.Of(text)); m != nil &&
			!inGauge && row.Kind != probe.Comment {
			compared = append(compared, source.Span{Start: m[2], End: m[3]}.Shift(row.Whole.Start))
		}
	}

	for _, s := range compared {
		if !gauges[s.Of(text)] {
			declare(s)
		}
	}
}

var wordAfterThatPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)\bthat\s+"?([^\s<>=!"]+)`)
})

// visitTargetFile collects the id of a target definition (MOD-56).
func (col *collector) visitTargetFile(file string) {
	text, ok := col.Text(file)
	if !ok {
		return
	}

	p, _ := load.ParseProperties(text) // entries before an error are still valid
	if e, ok := p.Find("id"); ok && e.Value != "" && e.ValueSpan.Of(text) == e.Value {
		col.addUse(Name{Kind: Target, Text: e.Value}, source.Place{File: file, Span: e.ValueSpan}, Declaration)
	}
}

// isMachineFolder reports whether a folder of resources belongs to a component that is a machine.
func (col *collector) isMachineFolder(folder string) bool {
	c := col.types.Component(folder)
	return c != nil && col.types.IsMachine(c)
}
