// Package excerpt prints a finding with the lines of text that it is about.
package excerpt

import (
	"fmt"
	"io"
	"path"
	"strings"
	"unicode/utf8"

	"github.com/rivo/uniseg"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// Part identifies a part of an excerpt that can have its own style.
type Part uint8

// Severe, Warning and Hint stand for the level of a finding and for its underline. Margin stands for the column with
// the line numbers.
const (
	Severe Part = iota
	Warning
	Hint
	Margin
)

// Options control how a finding is rendered.
type Options struct {
	// Paint applies the style of a part to a text. If it is nil, the text is not styled.
	Paint func(part Part, text string) string
	// Dir is a prefix for file names, so that a terminal can open them.
	Dir string
	// Language is the language of the sentences.
	Language diag.Language
	// Width is the number of columns of the terminal. Sentences are wrapped, and only the relevant part of long lines
	// is shown. 0 turns this off.
	Width int
	// File returns the text of a file and the index of its lines. If the file cannot be read, lines is nil and the
	// excerpt is left out.
	File func(name string) (text string, lines *source.Lines)
}

// Write prints one finding: its heading in the format of DIA-5, the source line with the relevant words underlined, the
// fixes, and the related places.
func Write(w io.Writer, p diag.Problem, o Options) error {
	e := &excerpt{options: o}
	e.writeHeading(p)
	e.writeSourceLine(p.Place, p.Range, p.Level())

	for _, f := range p.Fixes[:min(len(p.Fixes), maxFixes)] {
		e.writeNote("fix:", f.Title.In(o.Language))
	}

	if more := len(p.Fixes) - maxFixes; more > 0 {
		e.writeNote("fix:", locale.In(o.Language, "… %d more in an editor", more))
	}

	for _, r := range p.Related {
		where := formatPlace(o.Dir, r.Place, r.Range)
		if where != "" {
			where += ": "
		}

		e.writeNote("see:", where+r.Message.In(o.Language))

		if r.Place != p.Place || r.Range != p.Range {
			e.writeSourceLine(r.Place, r.Range, diag.Hint)
		}
	}

	_, err := io.WriteString(w, e.text.String())
	return err
}

// maxFixes is the number of fixes that are listed. Editors offer all of them.
const maxFixes = 3

// excerpt collects the rendered text of one finding.
type excerpt struct {
	text    strings.Builder
	options Options
}

// tabWidth is the number of columns between two tab stops.
const tabWidth = 4

var partByLevel = map[diag.Level]Part{diag.Severe: Severe, diag.Warning: Warning, diag.Hint: Hint}

func (e *excerpt) paint(part Part, text string) string {
	if e.options.Paint == nil {
		return text
	}
	return e.options.Paint(part, text)
}

// writeHeading writes the line with the place, level, code and message of a finding.
func (e *excerpt) writeHeading(p diag.Problem) {
	if p.Place.File != "" {
		p.Place.File = path.Join(e.options.Dir, p.Place.File)
	}

	line := locale.FindingLine(e.options.Language, p)
	level := p.Level().Word(e.options.Language) + " " + string(p.Code)
	line = e.wrap(strings.Replace(line, level, strings.ReplaceAll(level, " ", nonBreakingMark), 1), 0, "    ")
	fmt.Fprintln(&e.text, strings.Replace(line, strings.ReplaceAll(level, " ", nonBreakingMark),
		e.paint(partByLevel[p.Level()], level), 1))
}

// writeSourceLine writes the source line of a place, with the words of the place underlined. For a place that spans
// several lines, it writes only the first.
func (e *excerpt) writeSourceLine(p source.Place, r source.Range, level diag.Level) {
	if p.IsZero() || e.options.File == nil {
		return
	}

	whole, lines := e.options.File(p.File)
	if lines == nil || r.Start.Line < 1 {
		return
	}

	text := ""
	from := 0
	to := 0
	if r.Start.Line <= lines.Count() {
		span := lines.Span(r.Start.Line)
		text = span.Of(whole)
		from = min(max(p.Span.Start-span.Start, 0), len(text))
		to = min(max(p.Span.End-span.Start, from), len(text))
	}

	text, from, to = shortenAround(text, from, to)

	before, start := expandTabs(text[:from], 0)
	marked, end := expandTabs(text[from:to], start)
	after, _ := expandTabs(text[to:], end)
	shown := before + marked + after
	if room := e.options.Width - gutterWidth; e.options.Width > 0 && room > 0 {
		shown, start, end = cropLine(shown, start, end, room)
	}

	fmt.Fprintf(&e.text, "%s%s\n",
		e.paint(Margin, fmt.Sprintf("%5d |", r.Start.Line)), strings.TrimRight(" "+shown, " "))
	fmt.Fprintf(&e.text, "%s %s%s\n", e.paint(Margin, "      |"), strings.Repeat(" ", start),
		e.paint(partByLevel[level], strings.Repeat("^", max(end-start, 1))))
}

// shortenAround shortens a very long line to the part around text[from:to]. It returns the new line, and the offsets of
// that range in it.
func shortenAround(text string, from, to int) (string, int, int) {
	const limit, cut = 2000, "…"
	if len(text) <= limit {
		return text, from, to
	}

	start := max(0, from-limit/4)
	end := min(len(text), from+limit/2)
	for start > 0 && !utf8.RuneStart(text[start]) {
		start--
	}

	for end < len(text) && !utf8.RuneStart(text[end]) {
		end++
	}

	before := ""
	after := ""

	if start > 0 {
		before = cut
	}
	if end < len(text) {
		after = cut
	}

	return before + text[start:end] + after, from - start + len(before), min(to, end) - start + len(before)
}

// writeNote writes a line below the excerpt that begins with a label, such as "fix:".
func (e *excerpt) writeNote(kind i18n.Text, text string) {
	label := locale.In(e.options.Language, kind)
	const lead = "      = "
	indent := strings.Repeat(" ", len(lead)+uniseg.StringWidth(label)+1)
	fmt.Fprintf(&e.text, "%s %s\n", e.paint(Margin, lead+label), e.wrap(text, len(indent), indent))
}

// expandTabs replaces tabs by spaces and control characters by U+FFFD, in a text that starts at the given column. It
// also returns the column after the text.
func expandTabs(text string, column int) (string, int) {
	var b strings.Builder
	for rest, state := text, -1; rest != ""; {
		var cluster string
		var width int
		cluster, rest, width, state = uniseg.FirstGraphemeClusterInString(rest, state)
		switch {
		case cluster == "\t":
			width = tabWidth - column%tabWidth
			cluster = strings.Repeat(" ", width)
		case cluster < " " || cluster == "\x7f":
			cluster = "\uFFFD"
			width = 1
		}

		b.WriteString(cluster)
		column += width
	}

	return b.String(), column
}

// formatPlace returns a place as file:line:column, or "" for the zero place.
func formatPlace(dir string, p source.Place, r source.Range) string {
	if p.IsZero() {
		return ""
	}
	return fmt.Sprintf("%s:%d:%d", path.Join(dir, p.File), r.Start.Line, r.Start.Column)
}
