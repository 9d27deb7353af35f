package textfile

import (
	"bytes"
	"io"
	"io/fs"
	"os"

	"github.com/roboconf/workbench/internal/i18n"
)

// Largest is the maximum size of a text in bytes.
const Largest = 64 << 20

// Texts is a file system that already has its files as text.
type Texts interface {
	fs.FS
	// Text returns the decoded text of a file. It returns false if the file must be opened and read.
	Text(name string) (string, bool)
}

// Forms is a file system of texts that knows the form of its files.
type Forms interface {
	Form(name string) Form
}

// Read returns the text of a file and its form. It refuses files that are not regular, such as a named pipe, before
// it opens them, because reading them could block forever. It also refuses files larger than Largest.
func Read(fsys fs.FS, name string) (string, Form, error) {
	if known, ok := fsys.(Texts); ok {
		if text, ok := known.Text(name); ok {
			var form Form
			if f, ok := fsys.(Forms); ok {
				form = f.Form(name)
			}
			return text, form, nil
		}
	}

	info, err := fs.Stat(fsys, name)
	if err != nil {
		return "", Form{}, err
	}

	return read(name, info, func() (io.ReadCloser, error) { return fsys.Open(name) })
}

// ReadFile is like Read, for a file outside of any fs.FS, such as the settings of the user.
func ReadFile(path string) (string, Form, error) {
	info, err := os.Stat(path)
	if err != nil {
		return "", Form{}, err
	}
	return read(path, info, func() (io.ReadCloser, error) { return os.Open(path) })
}

// read opens a file, and returns its decoded text and its form. It fails without calling open if Refusal rejects info.
// name is used only in errors.
func read(name string, info fs.FileInfo, open func() (io.ReadCloser, error)) (string, Form, error) {
	if err := Refusal(info); err != nil {
		return "", Form{}, &fs.PathError{Op: "read", Path: name, Err: err}
	}

	f, err := open()
	if err != nil {
		return "", Form{}, err
	}
	defer f.Close()

	text, form, err := ReadAll(f, info.Size())
	if err != nil {
		return "", Form{}, &fs.PathError{Op: "read", Path: name, Err: err}
	}

	return text, form, nil
}

// Refusal returns the reason why a file must not be read as text, or nil if it may be.
func Refusal(info fs.FileInfo) error {
	switch {
	case info.IsDir():
		return i18n.Errorf("is a directory")
	case !info.Mode().IsRegular():
		return i18n.Errorf("it is not a regular file: %s", info.Mode())
	case info.Size() > Largest:
		return i18n.Errorf("it has %d MiB, but texts are limited to %d MiB", info.Size()>>20, Largest>>20)
	}

	return nil
}

// ReadAll returns the text of a stream. size is the expected number of bytes, 0 if it is not known.
func ReadAll(r io.Reader, size int64) (string, Form, error) {
	var b bytes.Buffer
	b.Grow(int(min(size, Largest)) + bytes.MinRead)
	if _, err := b.ReadFrom(io.LimitReader(r, Largest+1)); err != nil {
		return "", Form{}, err
	}

	if b.Len() > Largest {
		return "", Form{}, i18n.Errorf("it is larger than the limit of %d MiB", Largest>>20)
	}

	text, form := Decode(b.Bytes())
	return text, form, nil
}
