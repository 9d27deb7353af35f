//go:build unix

package terminput

import (
	"errors"
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// Wrap returns the input to give to Bubble Tea. Only a file is wrapped; any other reader is returned as it is. Another
// program must still get the file itself as its input.
func Wrap(in io.Reader) io.Reader {
	f, isFile := in.(*os.File)
	if !isFile || f.Fd() >= unix.FD_SETSIZE {
		return in
	}

	return &wrappedFile{file: f, reader: reader{source: fileSource{f}, now: time.Now}}
}

// file has the methods that Bubble Tea needs to set the modes of a terminal and to cancel a read.
type file interface {
	io.WriteCloser
	Fd() uintptr
	Name() string
}

// wrappedFile is a file that is read through a reader.
type wrappedFile struct {
	file
	reader
}

type fileSource struct{ *os.File }

// await uses select, because poll does not support terminals on macOS.
func (f fileSource) await(timeout time.Duration) bool {
	fd := int(f.Fd())
	deadline := time.Now().Add(timeout)

	for {
		var readable unix.FdSet
		readable.Set(fd)
		remaining := unix.NsecToTimeval(max(time.Until(deadline), 0).Nanoseconds())

		n, err := unix.Select(fd+1, &readable, nil, nil, &remaining)
		if !errors.Is(err, unix.EINTR) {
			return err == nil && n > 0
		}
	}
}
