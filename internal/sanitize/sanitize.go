// Package sanitize removes unsafe escape sequences from text before it is printed on a terminal.
//
// The output of recipes, agents and engines may contain escape sequences that change the title of the window, write
// to the clipboard, move the cursor, or make the terminal send input. Only colours and other text attributes are kept
// (SGR, "CSI ... m" of ECMA-48).
package sanitize

import (
	"strings"
	"unicode"

	"github.com/charmbracelet/x/ansi"
)

// Colored removes control characters and escape sequences, except for colours. A line that sets a colour also resets
// it at its end. After a carriage return, later text replaces earlier text as on a terminal, so a progress bar shows
// its last state.
func Colored(text string) string { return sanitizeLines(text, true) }

// Plain is like Colored, but also removes colours.
func Plain(text string) string { return sanitizeLines(text, false) }

func sanitizeLines(text string, keepColors bool) string {
	if !strings.ContainsFunc(text, needsSanitizing) {
		return text
	}

	all := strings.Split(strings.ToValidUTF8(text, "\uFFFD"), "\n")
	for i := range all {
		all[i] = sanitizeLine(all[i], keepColors)
	}

	return strings.Join(all, "\n")
}

// needsSanitizing reports whether a character is invalid, or a control character other than newline and tab. U+0080 to
// U+009F are control characters too, because some terminals read U+009B as the start of a sequence.
func needsSanitizing(r rune) bool {
	return r == unicode.ReplacementChar || (unicode.IsControl(r) && r != '\n' && r != '\t')
}

// screenLine emulates one line of a terminal. It understands the sequences that progress bars and spinners use.
type screenLine struct {
	text    []string // visible parts and colours, in order
	visible []int    // indexes of the visible parts in text
	// atLineStart is set if the cursor is at the start, so that the next visible part replaces the line.
	atLineStart bool
	colored     bool // a colour is set
}

// sanitizeLine returns the text that a terminal would show for one line, after carriage returns and backspaces have
// taken effect. It removes control characters and escape sequences, but keeps colors if keepColors is true, and then
// resets them at the end.
func sanitizeLine(text string, keepColors bool) string {
	var s screenLine
	parser := ansi.NewParser()
	state := byte(0)
	for text != "" {
		part, _, n, next := ansi.DecodeSequence(text, state, parser)
		text = text[n:]
		state = next

		switch first := []rune(part)[0]; {
		case first == '\x1b':
			s.applySequence(part, ansi.Cmd(parser.Command()), parser, keepColors)
		case first == '\r':
			s.atLineStart = true
		case first == '\b':
			s.backspace()
		case !needsSanitizing(first) || first == unicode.ReplacementChar:
			s.write(part)
		}
	}

	if s.colored {
		s.text = append(s.text, ansi.ResetStyle)
	}

	return strings.Join(s.text, "")
}

// applySequence handles an escape sequence. It keeps colours if keepColors is set, interprets the two sequences that
// progress bars use instead of a carriage return, and drops all others.
func (s *screenLine) applySequence(part string, c ansi.Cmd, parser *ansi.Parser, keepColors bool) {
	if !strings.HasPrefix(part, "\x1b[") || c.Prefix() != 0 || c.Intermediate() != 0 {
		return
	}

	first, _ := parser.Param(0, 0)
	switch c.Final() {
	case 'm':
		if keepColors {
			s.text = append(s.text, part)
			s.colored = part != "\x1b[m" && part != "\x1b[0m"
		}
	case 'G': // move the cursor to a column
		s.atLineStart = s.atLineStart || first <= 1
	case 'K': // erase in line; 2 erases all of it
		if first == 2 {
			s.erase()
		}
	}
}

func (s *screenLine) write(part string) {
	if s.atLineStart {
		s.erase()
		s.atLineStart = false
	}
	s.visible = append(s.visible, len(s.text))
	s.text = append(s.text, part)
}

// erase removes the visible parts and keeps the colours.
func (s *screenLine) erase() {
	if len(s.visible) == 0 {
		return
	}

	for _, at := range s.visible {
		s.text[at] = ""
	}

	s.visible = s.visible[:0]

	if !s.colored {
		s.text = s.text[:0]
	}
}

// backspace removes the last visible part.
func (s *screenLine) backspace() {
	if last := len(s.visible) - 1; last >= 0 {
		s.text[s.visible[last]] = ""
		s.visible = s.visible[:last]
	}
}
