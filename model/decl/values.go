package decl

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// readReferences reads a list of names. Empty and invalid names have different codes in each list (DSL-46, DSL-47).
func (r *reader) readReferences(p property, empty, invalid diag.Code) []model.Ref {
	pieces, extra := syntax.SplitList(p.value.text)
	r.reportExtraCommas(p.value, extra)

	var refs []model.Ref
	var seen nameSet
	for _, piece := range pieces {
		span := p.value.itemSpan(piece.Span)
		switch {
		case piece.Text == "" && empty == diag.PMInvalidChildName:
			r.report(empty, span, detail(diag.KindName, ""))
		case piece.Text == "":
			r.report(empty, span)
		case !syntax.IsID(piece.Text):
			r.report(invalid, span, detail(diag.KindName, piece.Text))
		case !seen.add(piece.Text):
			r.report(diag.XDuplicateReference, span, detail(diag.KindName, piece.Text))
		default:
			refs = append(refs, model.Ref{Name: piece.Text, Span: span})
		}
	}

	return refs
}

// itemSpan returns the span to report for an item of a list. For an empty item, it is the comma after or before the
// item.
func (v valueText) itemSpan(piece source.Span) source.Span {
	if piece.Len() > 0 {
		return v.chunkSpan(piece)
	}

	comma := strings.IndexByte(v.text[piece.Start:], ',')
	if comma >= 0 {
		comma += piece.Start
	} else {
		comma = strings.LastIndexByte(v.text[:piece.Start], ',')
	}

	if comma < 0 {
		return v.wholeSpan()
	}

	return v.chunkSpan(source.Span{Start: comma, End: comma + 1})
}

// reportExtraCommas reports empty items that are tolerated.
func (r *reader) reportExtraCommas(v valueText, extra source.Span) {
	if extra.Len() > 0 {
		span := v.chunkSpan(extra)
		r.report(diag.XTrailingComma, span).addFix(diag.Say("Remove the comma"), deleteEdit(span))
	}
}

// reportFaults reports the errors of a scanner.
func (r *reader) reportFaults(p property, faults []syntax.Fault) {
	for _, f := range faults {
		span := p.value.itemSpan(f.Span)

		if f.Code == diag.PMEmptyVariableName {
			r.report(f.Code, span)
			continue
		}

		found := r.report(f.Code, span, detail(diag.KindVariable, f.Text))
		if f.Code == diag.PMIncompleteImportedVarName {
			found.addFix(diag.Say("Import every variable"), replaceEdit(span, strings.TrimSuffix(f.Text, ".")+".*"))
		}
	}
}

// readExports adds the variables of one property. If a variable is declared twice, the last declaration is used
// (DSL-43).
func (r *reader) readExports(p property, known []model.Variable) []model.Variable {
	found, faults := syntax.ScanExports(p.value.text)

	if strings.HasPrefix(p.value.text, ",") {
		r.reportExtraCommas(p.value, source.Span{End: 1})
	}

	r.reportFaults(p, faults)

	for _, e := range found {
		v := model.Variable{
			Name:   e.Name,
			Value:  model.Value{Set: e.HasValue, Text: e.Value},
			Random: e.Random.Len() > 0,
			Kind:   e.Kind,
			Span:   p.value.chunkSpan(e.Span),
		}

		if !e.HasValue {
			v.Value = model.Value{}
		} else {
			v.ValueSpan = p.value.chunkSpan(e.ValueSpan)
		}

		if syntax.IsInstanceProperty(v.Name) {
			r.report(diag.XUnoverridableVariable, v.Span, detail(diag.KindVariable, v.Name))
		}

		known = r.addVariable(known, v)
	}

	return known
}

// addVariable adds a variable. "port" and "Host.port" are the same variable of Host, and the last declaration is used.
func (r *reader) addVariable(known []model.Variable, v model.Variable) []model.Variable {
	for i := range known {
		if known[i].Name == v.Name {
			r.report(diag.XDuplicateExport, v.Span, detail(diag.KindVariable, v.Name))
			return append(slices.Delete(known, i, i+1), v)
		}
	}
	return append(known, v)
}

// readImports adds the imports of one property. If a reference is repeated, the last flags are used (DSL-43).
func (r *reader) readImports(p property, known []model.Import) []model.Import {
	entries, faults, extra := syntax.ScanImports(p.value.text)
	r.reportExtraCommas(p.value, extra)
	r.reportFaults(p, faults)

	for _, e := range entries {
		known = r.addImport(known, model.Import{
			Prefix:   e.Prefix,
			Name:     e.Name,
			Span:     p.value.chunkSpan(e.Span),
			Optional: e.Optional.Len() > 0,
			External: e.External.Len() > 0,
		})
	}

	return known
}

func (r *reader) addImport(known []model.Import, i model.Import) []model.Import {
	for k := range known {
		if known[k].Prefix == i.Prefix && known[k].Name == i.Name {
			r.report(diag.XDuplicateImport, i.Span, detail(diag.KindVariable, i.Full()))
			known[k] = i
			return known
		}
	}

	return append(known, i)
}
