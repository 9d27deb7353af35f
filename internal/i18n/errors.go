package i18n

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"reflect"
	"slices"
	"strings"
	"syscall"
)

// Errorf is like fmt.Errorf, for an error that can be translated. Without arguments, it is like errors.New.
func Errorf(format Text, args ...any) error {
	e := &textError{text: Textf(format, args...)}
	for p := range splitFormat(string(format)) {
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

// These are the common system errors, as the standard library words them on Linux.
var (
	systemErrors = map[syscall.Errno]Text{
		syscall.ENOENT: "no such file or directory", syscall.EACCES: "permission denied",
		syscall.EPERM: "operation not permitted", syscall.EEXIST: "file exists",
		syscall.EISDIR: "is a directory", syscall.ENOTDIR: "not a directory", syscall.ENOTEMPTY: "directory not empty",
		syscall.ENOSPC: "no space left on device", syscall.EDQUOT: "disk quota exceeded",
		syscall.EROFS: "read-only file system", syscall.EMFILE: "too many open files",
		syscall.ENAMETOOLONG: "file name too long", syscall.EADDRINUSE: "address already in use",
		syscall.ECONNREFUSED: "connection refused", syscall.ECONNRESET: "connection reset by peer",
		syscall.ETIMEDOUT: "connection timed out", syscall.ENETUNREACH: "network is unreachable",
		syscall.EHOSTUNREACH: "no route to host",
	}
	libraryErrors = []struct {
		err  error
		text Text
	}{
		{fs.ErrNotExist, "file does not exist"},
		{fs.ErrExist, "file already exists"},
		{fs.ErrPermission, "permission denied"},
		{context.DeadlineExceeded, "context deadline exceeded"},
	}
	fileOperations = map[string]Text{"open": "open %s: %w", "read": "read %s: %w", "write": "write %s: %w"}
)

// Formats returns the formats that FromError uses for system errors.
func Formats() []Text {
	formats := slices.AppendSeq(slices.Collect(maps.Values(systemErrors)), maps.Values(fileOperations))
	for _, known := range libraryErrors {
		formats = append(formats, known.text)
	}
	return formats
}

var joinType = reflect.TypeOf(errors.Join(errors.ErrUnsupported))

// FromError returns the text of an error, or "" for nil. The text can be translated if the error is Worded, is a common
// system error, or joins such errors. For an error from fmt.Errorf, only a common system error at its end can be
// translated.
func FromError(err error) Text {
	switch e := err.(type) {
	case nil:
		return ""
	case Worded:
		return e.Words()
	case *fs.PathError:
		if format := fileOperations[e.Op]; format != "" {
			return Textf(format, e.Path, e.Err)
		}
		return Textf("%s %s: %w", e.Op, e.Path, e.Err)
	case interface{ Unwrap() []error }:
		if reflect.TypeOf(err) == joinType {
			return Join("\n", mapSlice(e.Unwrap(), FromError)...)
		}
	}

	return textWithKnownCause(err)
}

// textWithKnownCause returns the text of an error that is not Worded. If the text ends with a common system error, that
// part can be translated.
func textWithKnownCause(err error) Text {
	var cause Text
	for _, known := range libraryErrors {
		if errors.Is(err, known.err) {
			cause = known.text
		}
	}

	if number, ok := errors.AsType[syscall.Errno](err); ok {
		cause = systemErrors[number]
	}

	before, ends := strings.CutSuffix(err.Error(), string(cause))
	if !ends {
		return Raw(before)
	}

	return Merge(err.Error(), Join("", Raw(before), cause))
}
