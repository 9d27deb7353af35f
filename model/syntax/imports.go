package syntax

import (
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// ImportEntry is one parsed entry of imports. Spans are relative to the value of the property.
type ImportEntry struct {
	Prefix string // before the first dot
	Name   string // after it; "*" for every variable
	Span   source.Span
	// External and Optional cover their keywords. They are empty if they are missing.
	External, Optional source.Span
}

// optionalKeyword marks an import that an instance can start without.
const optionalKeyword = "(optional)"

// ScanImports parses the value of imports. Entries with a fault are left out. extra covers the tolerated commas at the
// end (DSL-45).
func ScanImports(value string) (entries []ImportEntry, faults []Fault, extra source.Span) {
	pieces, extra := SplitList(value)
	for _, p := range pieces {
		e := unwrapImport(value, p.Span)
		name := e.Span.Of(value)
		if code := importFault(name); code != "" {
			faults = append(faults, Fault{code, name, e.Span})
			continue
		}

		e.Prefix, e.Name, _ = strings.Cut(name, ".")
		entries = append(entries, e)
	}

	return entries, faults, extra
}

// unwrapImport removes external and (optional).
func unwrapImport(value string, piece source.Span) ImportEntry {
	e := ImportEntry{Span: piece}
	if at := piece.End - len(optionalKeyword); at >= piece.Start &&
		hasPrefixFold(value[at:piece.End], optionalKeyword) {
		e.Optional = source.Span{Start: at, End: piece.End}
		e.Span.End = trimRight(value, piece.Start, at)
	}

	// The keyword needs a blank after it: ExternalDb is a name (DEV-5).
	if after := matchWord(value[:e.Span.End], e.Span.Start, "external"); after > 0 {
		e.External = source.Span{Start: e.Span.Start, End: after}
		e.Span.Start, e.Span.End = trim(value, after, e.Span.End)
	}

	return e
}

// importFault returns the error of a reference, or "" if it is valid.
func importFault(name string) diag.Code {
	switch dot := strings.IndexByte(name, '.'); {
	case name == "":
		return diag.PMEmptyVariableName
	case !IsImportRef(name):
		return diag.PMInvalidImportedVarName
	case dot < 0 || dot == len(name)-1:
		return diag.PMIncompleteImportedVarName
	}

	return ""
}
