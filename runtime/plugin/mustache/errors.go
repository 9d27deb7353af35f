package mustache

import (
	"errors"

	"github.com/roboconf/workbench/internal/i18n"
)

// lineError is an error at a line of a template.
type lineError struct {
	line int
	err  error
}

func errorAt(line int, format i18n.Text, args ...any) error {
	return &lineError{line, i18n.Errorf(format, args...)}
}

func (e *lineError) Error() string    { return e.Words().String() }
func (e *lineError) Words() i18n.Text { return i18n.Textf("line %d: %w", e.line, e.err) }
func (e *lineError) Unwrap() error    { return e.err }

// Line returns the line of the outermost template that an error is about, or 0 if the error has no line.
func Line(err error) int {
	if e, ok := errors.AsType[*lineError](err); ok {
		return e.line
	}
	return 0
}
