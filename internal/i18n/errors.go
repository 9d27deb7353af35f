package i18n

import (
	"errors"
	"io/fs"
	"maps"
	"reflect"
	"slices"
	"syscall"
)

// Errorf is like fmt.Errorf, for an error that can be translated. Without arguments, it is like errors.New.
func Errorf(format Text, args ...any) error {
	e := &textError{text: Textf(format, args...)}
	for p := range pieces(string(format)) {
		if p.text != "%w" || p.arg < 0 || p.arg >= len(args) {
			continue
		}
		cause, _ := args[p.arg].(error)
		if e.cause != nil {
			cause = errors.Join(e.cause, cause)
		}
		e.cause = cause
	}
	return e
}

type textError struct {
	text  Text
	cause error
}

func (e *textError) Error() string { return e.text.String() }
func (e *textError) Words() Text   { return e.text }
func (e *textError) Unwrap() error { return e.cause }

// The usual errors of files, as the standard library words them.
var (
	systemErrors   = map[syscall.Errno]Text{syscall.ENOENT: "no such file or directory", syscall.EACCES: "permission denied"}
	fileOperations = map[string]Text{"open": "open %s: %w", "read": "read %s: %w", "write": "write %s: %w"}
)

// Formats returns those that FromError uses for errors of files.
func Formats() []Text {
	return slices.AppendSeq(slices.Collect(maps.Values(systemErrors)), maps.Values(fileOperations))
}

var joinType = reflect.TypeOf(errors.Join(errors.ErrUnsupported))

// FromError returns the text of an error; "" for nil. It can be translated if the error is Worded or a usual error of a
// file, or joins such errors. One from fmt.Errorf is not, whatever it wraps.
func FromError(err error) Text {
	switch e := err.(type) {
	case nil:
		return ""
	case Worded:
		return e.Words()
	case syscall.Errno:
		return Merge(e.Error(), systemErrors[e])
	case *fs.PathError:
		if format := fileOperations[e.Op]; format != "" {
			return Textf(format, e.Path, e.Err)
		}
		return Textf("%s %s: %w", e.Op, e.Path, e.Err)
	case interface{ Unwrap() []error }:
		if reflect.TypeOf(err) == joinType {
			return Join("\n", convert(e.Unwrap(), FromError)...)
		}
	}
	return Raw(err.Error())
}
