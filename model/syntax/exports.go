package syntax

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// Export is one parsed entry of exports. Spans are relative to the value of the property.
type Export struct {
	Name string
	Span source.Span // the name
	// Random covers random[kind]; it is empty if the variable is not random. Kind is the kind as written.
	Random source.Span
	Kind   string
	// Value is valid only if HasValue is set: an empty text in quotes is a value, an empty text without quotes is not.
	Value     string
	HasValue  bool
	Quoted    bool
	ValueSpan source.Span // without the quotes
}

// ScanExports parses the value of exports. Entries with an invalid name are returned as faults.
func ScanExports(value string) ([]Export, []Fault) {
	s := exportScanner{value: value}
	for s.offset < len(value) {
		if isSpace(value[s.offset]) || value[s.offset] == ',' {
			s.offset++
		}
		s.scanEntry()
	}

	return s.exports, s.faults
}

type exportScanner struct {
	value   string
	offset  int
	exports []Export
	faults  []Fault
}

func (s *exportScanner) addFault(code diag.Code, text string, span source.Span) {
	s.faults = append(s.faults, Fault{code, text, span})
}

// indexOfAny returns the offset of the first of some characters, or the end.
func (s *exportScanner) indexOfAny(chars string) int {
	if n := strings.IndexAny(s.value[s.offset:], chars); n >= 0 {
		return s.offset + n
	}
	return len(s.value)
}

// scanEntry parses one entry of the list, which is a name with an optional default.
func (s *exportScanner) scanEntry() {
	stop := s.indexOfAny(",=")
	start, end := trim(s.value, s.offset, stop)
	e := Export{Name: s.value[start:end], Span: source.Span{Start: start, End: end}}
	before := len(s.faults)
	ok := s.scanName(&e)
	named := len(s.faults)

	s.offset = stop
	if stop < len(s.value) && s.value[stop] == '=' {
		s.offset++
		s.scanDefaultValue(&e)
	}

	if len(s.faults) > named { // after a quoting error, the end of the name is uncertain
		s.faults = slices.Delete(s.faults, before, named)
	}
	if ok {
		s.exports = append(s.exports, e)
	}
}

// scanName parses random[kind] and checks the name.
func (s *exportScanner) scanName(e *Export) bool {
	if n := randomPrefix(e.Name); n > 0 {
		e.Kind = e.Name[len("random[") : n-1]
		e.Random = source.Span{Start: e.Span.Start, End: e.Span.Start + n}
		e.Span.Start, e.Span.End = trim(s.value, e.Random.End, e.Span.End)
		e.Name = e.Span.Of(s.value)
	}

	if e.Name == "" {
		s.addFault(diag.PMEmptyVariableName, "", e.Span)
		return false
	}

	if IsID(e.Name) {
		return true
	}

	s.addFault(diag.PMInvalidExportedVarName, e.Name, e.Span)

	if n := len("external"); hasPrefixFold(e.Name, "external") && len(e.Name) > n && isSpace(e.Name[n]) {
		s.addFault(diag.PMExternalIsKeywordForImports, e.Name, e.Span)
	}

	return false
}

// randomPrefix returns the length of random[kind] at the start of a name, 0 if there is none.
func randomPrefix(name string) int {
	if !hasPrefixFold(name, "random[") {
		return 0
	}
	return strings.IndexByte(name, ']') + 1
}

// scanDefaultValue parses the text after the equals sign.
func (s *exportScanner) scanDefaultValue(e *Export) {
	stop := s.indexOfAny(`,"`)
	start, end := trim(s.value, s.offset, stop)
	if stop == len(s.value) || s.value[stop] == ',' {
		e.Value = s.value[start:end]
		e.ValueSpan = source.Span{Start: start, End: end}
		e.HasValue = start < end
		s.offset = stop
		return
	}

	e.HasValue = true
	e.Quoted = true
	s.offset = stop + 1

	if start < end {
		s.reportBadQuotes(e, start, stop)
		return
	}

	s.scanQuotedValue(e)
}

// scanQuotedValue parses a quoted value and checks that only blanks follow it.
func (s *exportScanner) scanQuotedValue(e *Export) {
	open := s.offset
	shut := s.indexOfAny(`"`)
	e.Value = s.value[open:shut]
	e.ValueSpan = source.Span{Start: open, End: shut}
	s.offset = shut

	if shut == len(s.value) {
		s.reportBadQuotes(e, open-1, shut)
		return
	}

	s.offset++
	stop := s.indexOfAny(",")
	if start, end := trim(s.value, s.offset, stop); start < end {
		s.reportBadQuotes(e, open-1, shut+1)
		return
	}

	s.offset = stop
}

// reportBadQuotes reports a value with wrong quotes.
func (s *exportScanner) reportBadQuotes(e *Export, start, end int) {
	if e.ValueSpan == (source.Span{}) {
		e.Value = s.value[start:end]
		e.ValueSpan = source.Span{Start: start, End: end}
	}
	s.addFault(diag.PMInvalidExportComplexValue, e.Name, source.Span{Start: start, End: end})
}
