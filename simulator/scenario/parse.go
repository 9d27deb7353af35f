package scenario

import (
	"errors"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/roboconf/workbench/internal/codec/phrase"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/textfile"
)

// Longest is the maximum duration of a step.
const Longest = phrase.Longest

// Error is a mistake in a scenario.
type Error struct {
	File         string
	Line, Column int // from 1; the column counts characters
	Message      string

	text  i18n.Text
	cause error // the *phrase.Mistake of a step; nil for other lines
}

func (e *Error) Error() string { return e.Words().String() }

// Words returns file:line:column and the message.
func (e *Error) Words() i18n.Text {
	return i18n.Textf("%s:%d:%d: %s", e.File, e.Line, e.Column, e.Reason())
}

// Reason returns the message as a translatable text.
func (e *Error) Reason() i18n.Text { return i18n.Merge(e.Message, e.text) }

// Unwrap returns the mistake in a step, or nil if the line is not a step.
func (e *Error) Unwrap() error { return e.cause }

// Parse parses a scenario in the format of docs/reference/simulator.md. file is only used in errors. The returned
// scenario is never nil. Lines with a mistake are left out, and the error joins an *Error for each of them.
func Parse(file, text string) (*Story, error) {
	s := &Story{}
	var problems []error
	lines := slices.Collect(strings.Lines(textfile.Plain(text)))
	for i := 0; i < len(lines); i++ {
		l := newSourceLine(file, i+1, lines[i])
		switch strings.Trim(l.text, " \t") {
		case "":
		case "----":
			n := blockLength(lines[i+1:])
			if len(s.Acts) == 0 || s.Acts[len(s.Acts)-1].HasGolden {
				problems = append(problems, l.errorAt(strings.Index(l.text, "-"), "---- belongs below a step"))
			} else {
				last := &s.Acts[len(s.Acts)-1]
				last.HasGolden = true
				last.Golden = joinBlock(lines[i+1 : i+1+n])
			}
			i += n
		default:
			step, err := l.parseStep()
			if err != nil {
				problems = append(problems, err)
				continue
			}
			s.Acts = append(s.Acts, Act{Line: i + 1, Step: step})
		}
	}

	return s, errors.Join(problems...)
}

// blockLength returns the number of lines before the next empty line.
func blockLength(lines []string) int {
	n := 0
	for n < len(lines) && strings.TrimSpace(lines[n]) != "" {
		n++
	}
	return n
}

// joinBlock joins the lines of a block, terminating each with a single newline.
func joinBlock(lines []string) string {
	var b strings.Builder
	for _, l := range lines {
		b.WriteString(strings.TrimRight(l, "\r\n") + "\n")
	}
	return b.String()
}

// sourceLine is one line of a scenario file, without its comment.
type sourceLine struct {
	file   string
	number int
	text   string
}

func newSourceLine(file string, number int, text string) sourceLine {
	text, _, _ = strings.Cut(strings.TrimRight(text, "\r\n"), "#")
	return sourceLine{file, number, text}
}

func (l sourceLine) errorAt(offset int, message i18n.Text) *Error {
	return &Error{l.file, l.number, utf8.RuneCountInString(l.text[:offset]) + 1, message.String(), message, nil}
}

func (l sourceLine) parseStep() (Step, error) {
	step, err := readStep(l.text)
	if invalid := (*phrase.Mistake)(nil); errors.As(err, &invalid) {
		located := l.errorAt(invalid.Offset, invalid.Message)
		located.cause = invalid
		return nil, located
	}
	return step, err
}
