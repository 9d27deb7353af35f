package cli

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/model/textfile"
)

// ReadText reads a file, or the standard input for "-". Ctrl-C cancels, because either may be a pipe without a
// writer; the pending read continues in the background.
func ReadText(ctx context.Context, s Streams, file string) (string, textfile.Form, error) {
	type read struct {
		text string
		form textfile.Form
		err  error
	}

	r, err := Interruptible(ctx, func() (r read) {
		in := s.In
		if file != "-" {
			f, err := os.Open(file)
			if err != nil {
				return read{err: err}
			}
			defer f.Close()
			in = f
		}

		r.text, r.form, r.err = textfile.ReadAll(in, 0)
		return r
	})

	switch {
	case err != nil:
		return "", r.form, err
	case r.err != nil:
		return "", r.form, i18n.Errorf("read %s: %w", file, Cause(r.err))
	case !r.form.Readable():
		return r.text, r.form, i18n.Errorf("read %s: %w", file, textfile.ErrEncoding)
	}

	return r.text, r.form, nil
}

// Cause removes the operation and the path from a system error, because the message around it contains them.
func Cause(err error) error {
	if path := (*fs.PathError)(nil); errors.As(err, &path) {
		return path.Err
	}
	return err
}

// WriteFileAtomically atomically writes a file with the content that fill produces.
func WriteFileAtomically(name string, fill func(to io.Writer) error) error {
	if err := atomicfile.WriteFunc(name, 0o644, fill); err != nil {
		return i18n.Errorf("write %s: %w", name, err)
	}
	return nil
}
