package check

import (
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/source"
)

func checkSuspiciousDefault(s *checker, v *model.Variable, owner string, o *model.Origin) []diag.Problem {
	if reason, ok := s.findForeignPunctuation(v.Value.Text, o, v.ValueSpan); ok {
		return []diag.Problem{suspiciousValueProblem(owner, v.Name, o.Place(v.ValueSpan), reason)}
	}
	return nil
}

// checkSuspiciousOverride reports a value of an instance that has the punctuation of another language, or that the
// address of the machine will replace.
func (v *valueChecker) checkSuspiciousOverride(o *model.Override, m model.Match) []diag.Problem {
	reason, ok := v.findForeignPunctuation(o.Value, &v.Origin, o.ValueSpan)
	if (m.Full >= 0 || len(m.Local) > 0) && model.IsAddress(o.Name) && v.Origin.File != "" {
		k := m.Full
		if k < 0 {
			k = m.Local[0]
		}

		if model.IsAddress(v.exports[k].Name) {
			reason = ignoredAddressReason()
			ok = true
		}
	}

	if !ok {
		return nil
	}

	return []diag.Problem{
		suspiciousValueProblem(v.instancePath(v.index), o.Name, valuePlace(&v.Origin, o.Span, o.ValueSpan), reason),
	}
}

func suspiciousValueProblem(owner, name string, at source.Place, reason diag.Phrase) diag.Problem {
	p := problemOnWord(diag.XSuspiciousValue, owner, at, detail(diag.KindName, name))
	p.Reason = reason
	return p
}

func ignoredAddressReason() diag.Phrase {
	return diag.Say("it is ignored, because ip is always the address of the machine; use a variable with another name")
}

// findForeignPunctuation looks for the punctuation of other languages in a value of a graph or instances file. Text in
// double quotes is always accepted as intended.
func (s *checker) findForeignPunctuation(
	value string, o *model.Origin, span source.Span,
) (reason diag.Phrase, ok bool) {
	switch {
	case inSingleQuotes(value):
		reason = diag.Say("single quotes are part of it; use double quotes")
	case properties.ForeignComment(value) >= 0:
		reason = diag.Say(
			"the comment is part of it; start comments with #, or put the value in double quotes if it is meant")
	default:
		return reason, false
	}

	at := o.Place(span)
	f := s.result.Files[at.File]
	if f == nil || at.Span.Start > len(f.Text) {
		return reason, false
	}

	before := strings.TrimSpace(f.Text[:at.Span.Start])
	return reason, strings.TrimRight(before, `"“”„«`) == before
}

func inSingleQuotes(value string) bool {
	const quotes = "'‘’`"
	inner := strings.TrimLeft(value, quotes)
	return (inner != value && strings.TrimRight(inner, quotes) != inner &&
		!strings.ContainsAny(strings.TrimRight(inner, quotes), quotes)) || value == "''"
}

// checkIgnoredExportKeys reports the keys of an environment that set a variable which the address of the machine
// replaces.
func (s *checker) checkIgnoredExportKeys(e config.Environment) {
	var addresses map[string]bool // The keys are listed on first use.
	for _, entry := range e.File.Entries {
		if !strings.HasPrefix(entry.Key, config.ExportPrefix) || !model.IsNetworkName(entry.Key) {
			continue
		}

		if addresses == nil {
			addresses = s.addressKeys()
		}
		if addresses[entry.Key] {
			e.Add(diag.XSuspiciousValue, entry.KeySpan,
				detail(diag.KindName, entry.Key)).Reason = ignoredAddressReason()
		}
	}
}

// addressKeys maps each environment key that sets an exported variable to whether that variable is an address.
func (s *checker) addressKeys() map[string]bool {
	keys := map[string]bool{}
	for at, i := range model.Walk(s.app.Instances) {
		if c := s.graph.Component(i.Component); c != nil {
			for _, v := range s.graph.Exports(c) {
				_, local := model.SplitName(v.Name)
				keys[config.ExportPrefix+at+"."+v.Name] = model.IsAddress(v.Name)
				keys[config.ExportPrefix+at+"."+local] = model.IsAddress(v.Name)
			}
		}
	}

	return keys
}
