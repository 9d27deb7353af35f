package check

import (
	"maps"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// textMemo caches the findings about the bytes of files, by file name.
type textMemo map[string]textFindings

// textFindings are the findings for one version of a file.
type textFindings struct {
	file  *load.File
	found []diag.Problem
	// hasCarriageReturns is true if the file has carriage returns, even valid ones.
	hasCarriageReturns bool
}

// checkFileBytes checks the bytes of every file that was read.
func checkFileBytes(s *checker) (found []diag.Problem) {
	known := textMemo{}
	if s.options.Memo != nil {
		known = s.options.Memo.texts
	}

	next := make(textMemo, len(s.result.Files))
	for _, name := range slices.Sorted(maps.Keys(s.result.Files)) {
		f := s.result.Files[name]
		t := known[name]
		switch {
		case t.file == f:
		case t.file != nil && t.file.Form == f.Form && len(t.found) == 0 &&
			!t.hasCarriageReturns && isPlainASCII(changedPart(t.file.Text, f.Text)):
			t.file = f
		default:
			t = textFindings{f, checkEncodingAndLineEnds(f), strings.Contains(f.Text, cr)}
		}

		next[name] = t
		found = append(found, t.found...)
	}

	if s.options.Memo != nil {
		s.options.Memo.texts = next
	}

	return found
}

// compareBlockSize is the number of bytes that are compared at once.
const compareBlockSize = 1 << 14

// changedPart returns the part of a text that differs from an older version, extended to whole blocks and characters.
// An editor changes only a small part of a long text at each keystroke.
func changedPart(older, text string) string {
	for len(older) > compareBlockSize && len(text) > compareBlockSize &&
		older[:compareBlockSize] == text[:compareBlockSize] && text[compareBlockSize-1] < utf8.RuneSelf {
		older = older[compareBlockSize:]
		text = text[compareBlockSize:]
	}

	for len(older) > compareBlockSize && len(text) > compareBlockSize {
		o := len(older) - compareBlockSize
		t := len(text) - compareBlockSize
		if older[o:] != text[t:] || !utf8.RuneStart(text[t]) {
			break
		}
		older = older[:o]
		text = text[:t]
	}

	return text
}

// isPlainASCII reports whether a text cannot have findings: it has neither carriage returns nor non-ASCII characters.
func isPlainASCII(text string) bool {
	for i := range len(text) {
		if text[i] == '\r' || text[i] == '\v' || text[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// checkRecipeFileBytes checks the bytes of a properties file of a recipe.
func (r *recipeChecker) checkRecipeFileBytes(f *recipeFile) []diag.Problem {
	f.rangeOf(source.Span{})
	return checkEncodingAndLineEnds(&load.File{Name: f.name, Text: f.text, Form: f.form, Lines: f.lines})
}

// checkEncodingAndLineEnds reports characters and line ends that other tools or editors may read differently.
// Byte-order marks of graph files are reported by the parser.
func checkEncodingAndLineEnds(f *load.File) (found []diag.Problem) {
	text := f.Text

	report := func(code diag.Code, at source.Span) *diag.Problem {
		found = append(found, diag.Problem{
			Code:  code,
			Place: source.Place{File: f.Name, Span: at},
			Range: f.Lines.Range(at),
		})
		return &found[len(found)-1]
	}

	if f.Tree == nil && strings.HasPrefix(text, byteOrderMark) {
		p := report(diag.XByteOrderMark, source.Span{End: len(byteOrderMark)})
		p.Fixes = replaceFix(diag.Say("Remove the byte-order mark"), p.Place, "")
	}

	switch at, bad := firstInvalidByte(text); {
	case bad:
		at := source.Span{Start: at, End: at + 1}
		if !isInComment(text, at.Start) {
			report(diag.XUnknownEncoding, at)
			break
		}
		report(diag.XInvalidEncoding, at).Details = []diag.Detail{detail(diag.KindValue, f.Form.Encoding.String())}
	case f.Form.Encoding != textfile.UTF8:
		p := report(diag.XInvalidEncoding, firstNonASCII(text))
		p.Details = []diag.Detail{detail(diag.KindValue, f.Form.Encoding.String())}
		p.Fixes = convertToUTF8Fix(f.Name)
	}

	if odds := textfile.Odds(text); len(odds) > 0 && !strings.EqualFold(path.Ext(f.Name), ".properties") {
		p := report(diag.XOddCharacter, source.Span{Start: odds[0].Start, End: odds[0].End})
		p.Details = []diag.Detail{detail(diag.KindName, odds[0].Name(text))}
		p.Fixes = plainCharactersFix(f.Name, odds)
	}

	found = append(found, checkUnicodeSeparators(f)...)

	if f.Form.OldMac {
		p := report(diag.XMixedLineEnds, f.Lines.Span(1))
		p.Fixes = convertToUTF8Fix(f.Name)
	} else if strings.IndexByte(text, '\r') >= 0 {
		if at, ok := findInconsistentLineEnd(text); ok {
			p := report(diag.XMixedLineEnds, at)
			p.Fixes = unifyLineEndsFix(f)
		}
	}

	return found
}

// checkUnicodeSeparators reports the line ends of Unicode, such as U+2028. They are read as line ends only if a file
// has no others.
func checkUnicodeSeparators(f *load.File) []diag.Problem {
	p := diag.Problem{Code: diag.XLineSeparator, Place: source.Place{File: f.Name}}

	if f.Form.Separator != 0 {
		p.Place.Span = f.Lines.Span(1)
		p.Fixes = convertToUTF8Fix(f.Name)
		p.Details = []diag.Detail{detail(diag.KindName, textfile.Odd{}.Name(string(f.Form.Separator)))}
		p.Range = f.Lines.Range(p.Place.Span)
		return []diag.Problem{p}
	}

	if isPlainASCII(f.Text) {
		return nil
	}

	odds := textfile.Separators(f.Text)
	if len(odds) == 0 {
		return nil
	}

	fix := diag.Fix{Title: diag.Say("Use the same line end everywhere")}
	for _, o := range odds {
		place := source.Place{File: f.Name, Span: source.Span{Start: o.Start, End: o.End}}
		fix.Edits = append(fix.Edits, source.Edit{Place: place, With: source.LineEnd(f.Text)})
	}

	p.Place = fix.Edits[0].Place
	p.Details = []diag.Detail{detail(diag.KindName, odds[0].Name(f.Text))}
	p.Range = f.Lines.Range(p.Place.Span)
	p.Fixes = []diag.Fix{fix}

	if len(odds) == 1 {
		// A single separator is usually part of a text that was pasted into a comment or a value.
		if rest, _, _ := strings.Cut(f.Text[odds[0].End:], "\n"); !strings.ContainsAny(rest, "{}=:/") {
			p.Set = diag.SetTo(diag.Hint)
		}
	}

	return []diag.Problem{p}
}

// plainCharactersFix returns the fix that replaces the typographic characters of a file without changing its meaning.
func plainCharactersFix(file string, odds []textfile.Odd) []diag.Fix {
	fix := diag.Fix{Title: diag.Say("Write blanks and quotes as plain characters")}
	for _, o := range odds {
		place := source.Place{File: file, Span: source.Span{Start: o.Start, End: o.End}}
		fix.Edits = append(fix.Edits, source.Edit{Place: place, With: o.With})
	}
	return []diag.Fix{fix}
}

// convertToUTF8Fix returns the fix that converts a file to UTF-8 with normal line ends.
func convertToUTF8Fix(file string) []diag.Fix {
	return []diag.Fix{{Title: diag.Say("Save it as UTF-8"), UTF8: []string{file}}}
}

// firstNonASCII returns the span of the first non-ASCII character, which other encodings represent differently. If
// there is none, it returns the start of the text.
func firstNonASCII(text string) source.Span {
	for at, r := range text {
		if r >= utf8.RuneSelf {
			return source.Span{Start: at, End: at + utf8.RuneLen(r)}
		}
	}
	return source.Span{}
}

// isInComment reports whether an offset is in a comment, where a wrong character has no effect.
func isInComment(text string, at int) bool {
	return strings.ContainsAny(text[strings.LastIndexByte(text[:at], '\n')+1:at], "#")
}

// byteOrderMark is the byte-order mark (DSL-2).
const byteOrderMark = "\uFEFF"

// firstInvalidByte returns the first byte that is not UTF-8 (DSL-1).
func firstInvalidByte(text string) (at int, found bool) {
	if utf8.ValidString(text) {
		return 0, false
	}

	for at < len(text) {
		c, n := utf8.DecodeRuneInString(text[at:])
		if c == utf8.RuneError && n == 1 {
			return at, true
		}
		at += n
	}

	return 0, false
}

// nextLineEnd returns the next line end after an offset, including every CR before the LF. kind is "" if there is none.
func nextLineEnd(text string, at int) (start int, kind string) {
	n := strings.IndexAny(text[at:], "\r\n")
	if n < 0 {
		return len(text), ""
	}

	start = at + n
	end := start
	for end < len(text) && text[end] == '\r' {
		end++
	}

	if end < len(text) && text[end] == '\n' {
		return start, text[start : end+1]
	}

	return start, cr
}

// These are the line ends that current editors write, and the line end of old Macs.
const (
	lf   = "\n"
	crlf = "\r\n"
	cr   = "\r"
)

// findInconsistentLineEnd returns the first line that ends differently from the first line of the text, or that has a
// lone carriage return.
func findInconsistentLineEnd(text string) (line source.Span, found bool) {
	first := ""
	for at := 0; at < len(text); {
		end, kind := nextLineEnd(text, at)
		if first == "" {
			first = kind
		}

		if kind != "" && (kind != first || (kind != lf && kind != crlf)) {
			start := strings.LastIndexByte(text[:end], '\n') + 1
			return source.Span{Start: start, End: end}, true
		}

		at = end + len(kind)

		if kind == "" {
			break
		}
	}

	return source.Span{}, false
}

// unifyLineEndsFix returns the fix that gives all lines the first normal line end of the text. It removes characters
// that are not a line end in the language of the file.
func unifyLineEndsFix(f *load.File) []diag.Fix {
	text := f.Text
	read := normalizeLineEnds(f)

	wanted := ""
	for at := 0; at < len(text) && wanted == ""; {
		end, kind := nextLineEnd(text, at)
		if kind == lf || kind == crlf {
			wanted = kind
		}
		at = end + max(len(kind), 1)
	}

	if wanted == "" {
		wanted = crlf // the line ends before the CR were doubled
	}

	fix := diag.Fix{Title: diag.Say("Use the same line end everywhere")}
	for at := 0; at < len(text); {
		end, kind := nextLineEnd(text, at)
		at = end + len(kind)
		if kind == "" {
			break
		}

		with := strings.Repeat(wanted, strings.Count(read[end:at], lf))
		if kind != with {
			place := source.Place{File: f.Name, Span: source.Span{Start: end, End: at}}
			fix.Edits = append(fix.Edits, source.Edit{Place: place, With: with})
		}
	}

	return []diag.Fix{fix}
}

// normalizeLineEnds returns the text with LF at each line end of its language.
func normalizeLineEnds(f *load.File) string {
	switch {
	case f.Tree != nil:
		return textfile.EndConstructs(f.Text)
	case strings.EqualFold(path.Ext(f.Name), ".properties"): // in properties files, a lone CR is also a line end
		return strings.ReplaceAll(strings.ReplaceAll(f.Text, crlf, " "+lf), cr, lf)
	}
	return textfile.EndLines(f.Text)
}
