package decl

import (
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// MaxDepth is the maximum depth of nested instances. The specification has no limit, but paths grow with the depth,
// so the size of all paths grows with its square.
const MaxDepth = 100

// readInstance converts an instance block and the instances inside it. level is the nesting depth, which is 1 for
// roots.
func (r *reader) readInstance(n syntax.Node, level int) *model.Instance {
	i := &model.Instance{Origin: blockOrigin(n, n.Name()), Component: r.textOf(n.Name())}
	r.checkInstanceOfSpelling(n)
	r.checkHeader(n, n.Name(), diag.PMEmptyComponentName)

	named := false
	for p := range r.properties(n) {
		named = named || p.name == "name"
		r.readInstanceProperty(i, p)
	}

	r.checkInstanceName(i, n, named)

	for child := range n.Children() {
		switch {
		case child.Kind() != syntax.Instance:
		case r.strict && r.spellingOf(child) != spellingModern:
			r.report(diag.PInvalidPropertyOrInstance, child.Head())
		case level < MaxDepth:
			i.Children = append(i.Children, r.readInstance(child, level+1))
		case !r.reportedTooDeep: // This is reported once for each root.
			r.reportedTooDeep = true
			r.report(diag.XInstanceTooDeep, child.Head(), detail(diag.KindExpected, strconv.Itoa(MaxDepth)))
		}
	}

	return i
}

func (r *reader) readInstanceProperty(i *model.Instance, p property) {
	switch p.name {
	case "name", "count", "channels", "instance-data", "instance-state":
		if p.repeated { // the value is checked (DIA-21), but not used
			i = &model.Instance{}
		}
		if r.requireValue(p) {
			r.readBuiltinProperty(i, p)
		}
	default:
		r.readDataOrOverride(i, p)
	}
}

// readBuiltinProperty reads one of the five properties of an instance that have a fixed meaning.
func (r *reader) readBuiltinProperty(i *model.Instance, p property) {
	switch p.name {
	case "name":
		i.Name = p.value.text
		i.NameSpan = p.value.wholeSpan()
	case "count":
		i.Count, i.CountSpan = r.readCount(p)
	case "channels":
		i.Channels = r.readChannels(p)
	case "instance-data":
		r.readData(i, p)
	case "instance-state":
		i.State = r.readState(p)
	}
}

// readDataOrOverride reads a property that holds private data or overrides a variable.
func (r *reader) readDataOrOverride(i *model.Instance, p property) {
	if syntax.IsData(p.name) {
		setData(i, p.name[len("data."):], p.value.text)
		return
	}
	text, span := unquote(p.value)
	i.Overrides = append(i.Overrides, model.Override{Name: p.name, Value: text, Span: p.nameSpan, ValueSpan: span})
}

// unquote removes the quotes around a whole value (DSL-64).
func unquote(v valueText) (string, source.Span) {
	s := v.trimmedSpan()
	if text := s.Of(v.text); len(text) >= 2 && text[0] == '"' && text[len(text)-1] == '"' {
		s = source.Span{Start: s.Start + 1, End: s.End - 1}
		return s.Of(v.text), v.chunkSpan(s)
	}
	return v.text, v.wholeSpan()
}

// checkInstanceName checks the name of an instance, and places the findings on the header. If the header hides a part
// of its block, a missing name is not reported.
func (r *reader) checkInstanceName(i *model.Instance, n syntax.Node, given bool) {
	switch {
	case !given && !n.CutShort():
		r.report(diag.PMMissingInstanceName, n.Head())

	case given && !syntax.IsFlexID(i.Name):
		r.report(diag.PMInvalidInstanceName, n.Head())

	case given && strings.HasSuffix(i.Name, " "):
		end := i.NameSpan.End
		blanks := source.Span{Start: end - len(i.Name) + len(strings.TrimRight(i.Name, " ")), End: end}
		f := r.report(diag.XNameTrailingBlank, blanks)

		if i.Count < 2 {
			f.addFix(diag.Say("Remove the blank"), deleteEdit(blanks))
			return
		}

		// The blank may be intended (DSL-11), and removing it changes the names of all replicas, so there is no
		// automatic fix.
		f.problem.Related = []diag.Related{
			{
				Place:   source.Place{Span: i.CountSpan},
				Message: diag.Say(`the copies have it in the middle: "%s"`, i.Name+"1"),
			},
		}
	}
}

// readCount reads the number of replicas, which is at least one.
func (r *reader) readCount(p property) (int, source.Span) {
	text, span := r.trimmedValue(p)
	digits := strings.TrimPrefix(text, "+")
	n, err := strconv.ParseInt(digits, 10, 32)
	if err != nil || n < 1 || digits[0] == '+' {
		r.report(diag.PMInvalidInstanceCount, span)
		return 0, span
	}

	if n == 1 {
		r.report(diag.PMUselessInstanceCount, span).addFix(diag.Say("Remove the count"),
			deleteEdit(r.wholeLine(p.line)))
	}

	return int(n), span
}

// readChannels reads a list of channel labels. Empty labels are ignored (DSL-46).
func (r *reader) readChannels(p property) []string {
	pieces, extra := syntax.SplitList(p.value.text)
	r.reportExtraCommas(p.value, extra)
	return nonEmptyTexts(pieces)
}

func nonEmptyTexts(pieces []syntax.Piece) []string {
	var found []string
	for _, piece := range pieces {
		if piece.Text != "" {
			found = append(found, piece.Text)
		}
	}
	return found
}

// readData reads the pairs of instance-data (MOD-105).
func (r *reader) readData(i *model.Instance, p property) {
	pieces, _ := syntax.SplitList(p.value.text)
	for _, piece := range pieces {
		key, value, _ := strings.Cut(piece.Text, "=")
		key = syntax.Trim(key)
		if key != "" {
			setData(i, key, syntax.Trim(value))
		}
	}
}

func setData(i *model.Instance, key, value string) {
	if i.Data == nil {
		i.Data = map[string]string{}
	}
	i.Data[key] = value
}

// readState reads a state. The word is kept as written, even if it is not valid.
func (r *reader) readState(p property) string {
	text, span := r.trimmedValue(p)
	switch strings.ToLower(text) {
	case "not_deployed", "deploying", "deployed_stopped", "unresolved", "waiting_for_ancestor",
		"starting", "deployed_started", "stopping", "undeploying", "problem":
	default:
		r.report(diag.XUnknownState, span, detail(diag.KindValue, text))
	}

	return text
}

// LegacyChannel reads the property "channel" of version 0.1, which looks like an override. It sets the channels if the
// component exports no variable of that name, which only the caller knows.
func LegacyChannel(o model.Override) (channels []string, hint diag.Problem) {
	pieces, _ := syntax.SplitList(o.Value)
	hint = diag.Problem{
		Code:  diag.XLegacySyntax,
		Place: source.Place{Span: o.Span},
		Fixes: []diag.Fix{{Title: diag.Say("Write channels"), Edits: []source.Edit{replaceEdit(o.Span, "channels")}}},
	}
	return nonEmptyTexts(pieces), hint
}
