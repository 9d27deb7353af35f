package rpc

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// Longest is the default limit for the size of a message: enough for a file of some megabytes, escaped.
const Longest = 64 << 20

// Reader reads frames.
type Reader struct {
	// Limit is the maximum size of a message. Longer messages are skipped. 0 means Longest.
	Limit int
	in    *bufio.Reader
}

// NewReader returns a Reader that reads frames from a stream.
func NewReader(r io.Reader) *Reader { return &Reader{in: bufio.NewReaderSize(r, 64<<10)} }

// BadFrame means that bytes were skipped because they are not a message. Reading can continue.
type BadFrame struct{ Reason string }

// Error describes what was skipped.
func (e *BadFrame) Error() string { return e.Reason }

// Read returns the content of the next frame. After a *BadFrame the caller can continue to read. Any other error is
// final: io.EOF between two frames, and io.ErrUnexpectedEOF inside a frame.
func (r *Reader) Read() ([]byte, error) {
	length, err := r.readHeader()
	if err != nil {
		return nil, err
	}

	limit := r.Limit
	if limit <= 0 {
		limit = Longest
	}

	if length > int64(limit) {
		if _, err := io.CopyN(io.Discard, r.in, length); err != nil {
			return nil, unexpectedEOF(err)
		}
		return nil, &BadFrame{fmt.Sprintf("a message of %d bytes was skipped: at most %d are taken", length, limit)}
	}

	return r.readContent(int(length))
}

// readContent reads length bytes. Memory is allocated only as they arrive, because the announced length may be wrong.
func (r *Reader) readContent(length int) ([]byte, error) {
	var b bytes.Buffer
	b.Grow(min(length, 1<<20))
	if _, err := io.CopyN(&b, r.in, int64(length)); err != nil {
		return nil, unexpectedEOF(err)
	}

	return b.Bytes(), nil
}

func unexpectedEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// maxHeaderLineLength is the maximum length of a line of a header.
const maxHeaderLineLength = 4 << 10

// readHeader reads the lines up to the first empty line and returns the value of Content-Length.
func (r *Reader) readHeader() (int64, error) {
	length := int64(-1)
	lines := 0
	for {
		line, err := r.readLine()
		switch {
		case err != nil && (lines > 0 || line != "") && errors.Is(err, io.EOF):
			return 0, io.ErrUnexpectedEOF
		case err != nil:
			return 0, err
		case line == "" && lines == 0:
			continue // blank lines between frames are ignored
		case line == "" && length < 0:
			return 0, &BadFrame{"a header without Content-Length was skipped"}
		case line == "":
			return length, nil
		}

		lines++

		name, value, found := strings.Cut(line, ":")
		if !found {
			return 0, &BadFrame{fmt.Sprintf("%.40q was skipped: it is no line of a header", line)}
		}

		if strings.EqualFold(strings.TrimSpace(name), "Content-Length") {
			length, err = strconv.ParseInt(strings.TrimSpace(value), 10, 64)
			if err != nil || length < 0 {
				return 0, &BadFrame{fmt.Sprintf("%.40q was skipped: it is no length", value)}
			}
		}
	}
}

// readLine reads one line without its end.
func (r *Reader) readLine() (string, error) {
	var b []byte
	for {
		part, err := r.in.ReadSlice('\n')
		b = append(b, part...)
		switch {
		case err == nil:
			return strings.TrimRight(string(b), "\r\n"), nil
		case !errors.Is(err, bufio.ErrBufferFull):
			return string(b), err
		case len(b) > maxHeaderLineLength:
			return "", &BadFrame{"a line that is too long for a header was skipped"}
		}
	}
}

// Frame returns a message with its header.
func Frame(content []byte) []byte {
	b := make([]byte, 0, len(content)+32)
	b = append(b, "Content-Length: "...)
	b = strconv.AppendInt(b, int64(len(content)), 10)
	b = append(b, "\r\n\r\n"...)
	return append(b, content...)
}
