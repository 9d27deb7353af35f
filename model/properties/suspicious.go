package properties

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

var (
	// foreignComment matches the comments of other languages. The // of a URL follows no blank.
	foreignComment = regexp.MustCompile(`(?:^|[\s\x{a0};])(//\s.*|/\*.*\*/$)|[\s\x{a0};](//.*)`)
	// referencePattern matches ${...}, whose content has a syntax of its own.
	referencePattern = regexp.MustCompile(`\$\{[^}]*\}`)
	// escapeSequence matches a backslash with the character that it escapes. A \n before a blank or before a continued
	// line is matched as a whole, because it is intended.
	escapeSequence = regexp.MustCompile(`(?s)\\n(?: |\\[\r\n])|\\.`)
)

// ForeignComment returns the offset of a comment with // or /* in a value. It returns -1 if there is none.
func ForeignComment(value string) int {
	if !strings.Contains(value, "/") {
		return -1
	}

	value = referencePattern.ReplaceAllStringFunc(value, func(s string) string { return strings.Repeat("x", len(s)) })
	if m := foreignComment.FindStringSubmatchIndex(value); m != nil {
		return max(m[2], m[4])
	}

	return -1
}

// Suspicious warns of the punctuation of other languages in a value: a comment after //, a semicolon at the end, the
// backslashes of a path. The finding does not contain the value, which may be a password.
func (r *Report) Suspicious(e Entry) {
	written := e.ValueSpan.Of(r.File.text)
	start := e.ValueSpan.Start
	warn := func(from, to int, reason diag.Phrase) *diag.Problem {
		p := r.Add(diag.XSuspiciousValue, source.Span{
			Start: start + from,
			End:   start + to,
		}, detail(diag.KindName, e.Key))
		p.Reason = reason
		return p
	}

	if at := ForeignComment(written); at >= 0 {
		warn(at, len(written),
			diag.Say("the comment is part of it; put it on a line that starts with #, or write \\/ if it is meant"))
	} else if endsWithOnlySemicolon(written) {
		p := warn(len(written)-1, len(written),
			diag.Say("the semicolon is part of it; remove it, or write \\; if it is meant"))
		p.Fixes = singleFix(diag.Say("Remove the semicolon"), source.Edit{Place: p.Place})
	}

	// The value is trimmed, so an escape sequence at its end is outside of its span.
	whole := e.rawValue.Of(r.File.text)
	invalid := func(f Fault) bool { return e.rawValue.Start <= f.Span.Start && f.Span.Start < e.rawValue.End }
	if hasPathBackslash(whole) && !slices.ContainsFunc(r.File.Faults, invalid) {
		start = e.rawValue.Start
		p := warn(0, len(whole), diag.Say(
			"a backslash starts an escape sequence; write \\\\ for a backslash, \\u0009 for a tab, \\u000a for a line break"))
		if !strings.ContainsAny(whole, "\r\n") && !strings.Contains(whole[1:], `\\`) {
			doubled := source.Edit{Place: p.Place, With: strings.ReplaceAll(whole, `\`, `\\`)}
			p.Fixes = singleFix(diag.Say("Double the backslashes"), doubled)
		}
	}
}

// suspiciousCommand warns of what a properties file does to a shell command: it removes single backslashes, and keeps
// quotes around the whole value.
func (r *Report) suspiciousCommand(e Entry) {
	written := e.rawValue.Of(r.File.text)
	start := e.rawValue.Start
	for at := 0; at < len(written)-1; at++ {
		if written[at] != '\\' {
			continue
		}

		at++
		if c := written[at]; c != '\\' && c != 'u' && !isLineEnd(c) {
			p := r.Add(diag.XSuspiciousValue, source.Span{Start: start + at - 1, End: start + at},
				detail(diag.KindName, e.Key))
			p.Reason = diag.Say("the shell does not get this backslash; write \\\\ for one")
			p.Fixes = singleFix(diag.Say("Double the backslashes"), source.Edit{Place: p.Place, With: `\\`})
		}
	}

	value := e.ValueSpan.Of(r.File.text)
	if open, _ := quoteLengths(value); open > 0 && strings.Contains(value, " ") && commentOffset(value) < 0 {
		r.Punctuation(e, false)
	}
}

// endsWithOnlySemicolon reports whether a value ends with its only semicolon. With several, it is a list such as
// a=1;b=2;.
func endsWithOnlySemicolon(written string) bool {
	rest, ends := strings.CutSuffix(written, ";")
	return ends && !strings.Contains(rest, ";") && danglingBackslash(rest) == ""
}

// hasPathBackslash reports whether a single backslash precedes a letter or a digit, as in C:\temp or \d+. It is lost,
// or makes a control character. \u has a finding of its own if it is invalid.
func hasPathBackslash(written string) bool {
	if !strings.Contains(written, `\`) {
		return false
	}

	for _, s := range escapeSequence.FindAllString(written, -1) {
		c := s[1]
		if len(s) == 2 && c != 'u' && (('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') || ('0' <= c && c <= '9')) {
			return true
		}
	}

	return false
}

// escapeSuspicious escapes a value so that Suspicious accepts its punctuation as intended.
func escapeSuspicious(written string) string {
	codes := map[byte]string{'t': `\u0009`, 'n': `\u000a`, 'f': `\u000c`, 'r': `\u000d`}
	written = escapeSequence.ReplaceAllStringFunc(written, func(s string) string {
		if code, ok := codes[s[1]]; ok {
			return code + s[2:]
		}
		return s
	})

	for at := ForeignComment(written); at >= 0; at = ForeignComment(written) {
		written = written[:at] + `\` + written[at:]
	}

	if endsWithOnlySemicolon(written) {
		written = written[:len(written)-1] + `\;`
	}

	return written
}
