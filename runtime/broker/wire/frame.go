// Package wire encodes the AMQP 0-9-1 protocol: frames, methods, field tables, content headers.
//
// It makes no decisions. Invalid input returns an *Error with the code that the protocol defines.
package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// These are the kinds of frames.
const (
	FrameMethod    = 1
	FrameHeader    = 2
	FrameBody      = 3
	FrameHeartbeat = 8
)

// These constants are the end marker of a frame, and sizes in bytes.
const (
	frameEnd          = 0xCE
	Overhead          = 8    // the size of a frame without its payload
	MinFrame          = 4096 // every peer accepts frames of this size
	initialBufferSize = 4 << 10
	maxRead           = 64 << 10
)

// ProtocolHeader is what a client sends first. A server answers with it if the client sent something else.
const ProtocolHeader = "AMQP\x00\x00\x09\x01"

// These are the reply codes. The codes of the first group close a channel, and the codes of the second a connection.
const (
	ReplySuccess       = 200
	ContentTooLarge    = 311
	NoRoute            = 312
	NoConsumers        = 313
	AccessRefused      = 403
	NotFound           = 404
	ResourceLocked     = 405
	PreconditionFailed = 406

	ConnectionForced = 320
	InvalidPath      = 402
	FrameError       = 501
	SyntaxError      = 502
	CommandInvalid   = 503
	ChannelError     = 504
	UnexpectedFrame  = 505
	ResourceError    = 506
	NotAllowed       = 530
	NotImplemented   = 540
	InternalError    = 541
)

var codeNames = map[uint16]string{
	ContentTooLarge:    "CONTENT_TOO_LARGE",
	NoRoute:            "NO_ROUTE",
	NoConsumers:        "NO_CONSUMERS",
	AccessRefused:      "ACCESS_REFUSED",
	NotFound:           "NOT_FOUND",
	ResourceLocked:     "RESOURCE_LOCKED",
	PreconditionFailed: "PRECONDITION_FAILED",
	ConnectionForced:   "CONNECTION_FORCED",
	InvalidPath:        "INVALID_PATH",
	FrameError:         "FRAME_ERROR",
	SyntaxError:        "SYNTAX_ERROR",
	CommandInvalid:     "COMMAND_INVALID",
	ChannelError:       "CHANNEL_ERROR",
	UnexpectedFrame:    "UNEXPECTED_FRAME",
	ResourceError:      "RESOURCE_ERROR",
	NotAllowed:         "NOT_ALLOWED",
	NotImplemented:     "NOT_IMPLEMENTED",
	InternalError:      "INTERNAL_ERROR",
}

// Error is a violation of the protocol or a refused request, as sent to the peer.
type Error struct {
	Code   uint16
	Text   string
	Method ID // the method that caused it; 0 when there is none
}

// Errorf returns an Error whose text begins with the name of the code.
func Errorf(code uint16, format string, args ...any) *Error {
	return &Error{Code: code, Text: codeNames[code] + " - " + fmt.Sprintf(format, args...)}
}

// Error returns the code and the text.
func (e *Error) Error() string { return fmt.Sprintf("%d %s", e.Code, e.Text) }

// Hard reports whether the error closes the connection, not only a channel.
func (e *Error) Hard() bool {
	switch e.Code {
	case ContentTooLarge, NoRoute, NoConsumers, AccessRefused, NotFound, ResourceLocked, PreconditionFailed:
		return false
	}
	return true
}

// Frame is a frame of the protocol. Payload is valid until the next frame is read.
type Frame struct {
	Type    uint8
	Channel uint16
	Payload []byte
}

// Reader reads frames from a stream. Its buffer grows and shrinks with the amount of data.
type Reader struct {
	// Max is the maximum frame size including overhead. It may be changed between two frames.
	Max int

	src  io.Reader
	buf  []byte
	r, w int
	// smallReads counts the consecutive reads that filled only a small part of the buffer. It is negative if the last
	// read filled the buffer completely.
	smallReads int
}

// NewReader returns a Reader for a stream.
func NewReader(src io.Reader, maxFrame int) *Reader {
	return &Reader{Max: maxFrame, src: src, buf: make([]byte, initialBufferSize)}
}

// Bytes reads exactly n bytes that are not a frame, such as the protocol header.
func (f *Reader) Bytes(n int) ([]byte, error) {
	if err := f.fill(n); err != nil {
		return nil, err
	}
	f.r += n
	return f.buf[f.r-n : f.r], nil
}

// Next reads a frame. It returns io.EOF if the stream ends between two frames.
func (f *Reader) Next() (Frame, error) {
	if err := f.fill(7); err != nil {
		return Frame{}, err
	}

	head := f.buf[f.r:]
	size := binary.BigEndian.Uint32(head[3:])
	if uint64(size)+Overhead > uint64(f.Max) {
		return Frame{}, Errorf(FrameError, "a frame of %d bytes is larger than the agreed %d",
			uint64(size)+Overhead, f.Max)
	}

	whole := int(size) + Overhead
	if err := f.fill(whole); err != nil {
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		return Frame{}, err
	}

	raw := f.buf[f.r : f.r+whole]
	if raw[whole-1] != frameEnd {
		return Frame{}, Errorf(FrameError, "a frame ends with the byte %d, not %d", raw[whole-1], frameEnd)
	}

	f.r += whole
	return Frame{Type: raw[0], Channel: binary.BigEndian.Uint16(raw[1:]), Payload: raw[7 : whole-1]}, nil
}

// fill reads until the buffer contains n bytes.
func (f *Reader) fill(n int) error {
	if f.w-f.r >= n {
		return nil
	}

	f.resize(n)

	for f.w-f.r < n {
		got, err := f.src.Read(f.buf[f.w:])
		f.w += got
		f.recordRead(got)
		if err != nil && f.w-f.r < n {
			if errors.Is(err, io.EOF) && f.w > f.r {
				err = io.ErrUnexpectedEOF
			}
			return err
		}
	}

	return nil
}

// resize makes room for n bytes from r on.
func (f *Reader) resize(n int) {
	size := len(f.buf)
	switch {
	case n > size:
		size = max(n, min(2*size, maxRead))
	case f.smallReads < 0:
		size = max(size, min(2*size, maxRead))
	case f.smallReads > 64 && size > initialBufferSize:
		size = max(n, f.w-f.r, size/2)
	}

	if size == len(f.buf) {
		if f.r > 0 && len(f.buf)-f.r < max(n, len(f.buf)/2) {
			copy(f.buf, f.buf[f.r:f.w])
			f.w -= f.r
			f.r = 0
		}
		return
	}

	next := make([]byte, size)
	f.w = copy(next, f.buf[f.r:f.w])
	f.buf = next
	f.r = 0
	f.smallReads = 0
}

// recordRead updates smallReads after a read of n bytes.
func (f *Reader) recordRead(n int) {
	switch {
	case f.w == len(f.buf):
		f.smallReads = -1
	case n < len(f.buf)/4:
		f.smallReads = max(0, f.smallReads) + 1
	default:
		f.smallReads = 0
	}
}

// AppendFrame appends a frame.
func AppendFrame(dst []byte, kind uint8, channel uint16, payload []byte) []byte {
	dst = AppendFrameHead(dst, kind, channel, len(payload))
	dst = append(dst, payload...)
	return append(dst, frameEnd)
}

// AppendFrameHead appends the part of a frame before the payload, AppendFrameEnd the part after it.
func AppendFrameHead(dst []byte, kind uint8, channel uint16, size int) []byte {
	dst = append(dst, kind)
	dst = binary.BigEndian.AppendUint16(dst, channel)
	return binary.BigEndian.AppendUint32(dst, uint32(size))
}

// AppendFrameEnd appends the end of a frame.
func AppendFrameEnd(dst []byte) []byte { return append(dst, frameEnd) }

// AppendMethod appends a frame with a method. It fails only if a string is too long.
func AppendMethod(dst []byte, channel uint16, m Method) ([]byte, error) {
	at := len(dst)
	dst = AppendFrameHead(dst, FrameMethod, channel, 0)
	dst = binary.BigEndian.AppendUint32(dst, uint32(m.ID()))

	c := codec{buf: dst, encode: true}
	m.fields(&c)
	if c.err != nil {
		return dst[:at], c.err
	}

	binary.BigEndian.PutUint32(c.buf[at+3:], uint32(len(c.buf)-at-7))
	return append(c.buf, frameEnd), nil
}
