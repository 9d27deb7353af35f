package brokertest

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/internal/testing/wait"
)

var frameChecks = []check{
	{"frames: another protocol is answered with ours", checkOtherProtocol},
	{"frames: what breaks the rules closes the connection, with its code", checkBrokenFrames},
	{"frames: an unknown class, an unknown method close the connection", checkUnknownMethods},
	{"frames: several small ones in one write, one in many writes", checkFrameBoundaries},
	{"frames: none is larger than agreed", checkFrameSize},
	{"frames: the body of one message may not mix with another's method", checkMixedContent},
	{"frames: methods without an answer (no-wait)", checkNoWait},
}

func checkOtherProtocol(t *testing.T, b *bench) {
	for _, header := range []string{
		"AMQP\x00\x01\x00\x00", "AMQP\x02\x01\x00\x00", "HTTP/1.1", "GET / HTTP/1.1\r\n\r\n",
	} {
		r := b.dialRaw(t)
		r.write([]byte(header))
		answer, _ := io.ReadAll(r.in) // a reset is accepted too
		if !bytes.Equal(answer, []byte("AMQP\x00\x00\x09\x01")) {
			t.Errorf("%q is answered with %q", header, answer)
		}
	}
}

// checkBrokenFrames sends invalid frames, and checks the reply codes that they cause.
func checkBrokenFrames(t *testing.T, b *bench) {
	for _, c := range []struct {
		name string
		do   func(*rawClient)
		want uint16
	}{
		{"a wrong end", func(r *rawClient) {
			f := encodeFrame(frameMethod, 1, encodeMethod(20, 10, ""))
			f[len(f)-1] = 0
			r.write(f)
		}, amqp.FrameError},
		{"a frame above the agreed size", func(r *rawClient) {
			r.openChannel(1)
			r.sendMethod(1, 60, 40, uint16(0), "", "k", uint8(0))
			r.sendHeader(1, 1<<20, nil)
			// the broker need not read all of it
			r.write(encodeFrame(frameBody, 1, make([]byte, r.tune.frame+1))[:1000])
		}, amqp.FrameError},
		{
			"a kind of frame that does not exist",
			func(r *rawClient) { r.write(encodeFrame(99, 0, nil)) },
			amqp.FrameError,
		},
		{
			"a method on a channel that is not open",
			func(r *rawClient) { r.sendMethod(7, 50, 10, uint16(0), "q", uint8(0), noTable) },
			amqp.ChannelError,
		},
		{"a channel opened twice", func(r *rawClient) {
			r.openChannel(1)
			r.sendMethod(1, 20, 10, "")
		}, amqp.ChannelError},
		{"more channels than agreed", func(r *rawClient) {
			for n := range r.tune.channels {
				r.openChannel(n + 1)
			}
			r.sendMethod(r.tune.channels+1, 20, 10, "")
		}, amqp.NotAllowed},
		{
			"a header without a publication",
			func(r *rawClient) {
				r.openChannel(1)
				r.sendHeader(1, 1, nil)
			},
			amqp.UnexpectedFrame,
		},
		{"a body without a header", func(r *rawClient) {
			r.openChannel(1)
			r.sendMethod(1, 60, 40, uint16(0), "", "k", uint8(0))
			r.sendBody(1, []byte("x"))
		}, amqp.UnexpectedFrame},
		{"a header of another class", func(r *rawClient) {
			r.openChannel(1)
			r.sendMethod(1, 60, 40, uint16(0), "", "k", uint8(0))
			r.write(encodeFrame(frameHeader, 1, []byte{0, 50, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0}))
		}, amqp.UnexpectedFrame},
		{"a connection opened twice", func(r *rawClient) { r.sendMethod(0, 10, 40, "/", "", uint8(0)) }, anyCode},
		{"arguments that end too early", func(r *rawClient) {
			r.openChannel(1)
			r.write(encodeFrame(frameMethod, 1, []byte{0, 50, 0, 10, 0, 0, 40, 'q'}))
		}, noCode},
		{"a table with a type that does not exist", func(r *rawClient) {
			r.openChannel(1)
			r.sendMethod(1, 50, 10, uint16(0), "q", uint8(0), table{1, 'k', '?', 0})
		}, noCode},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := b.connectRaw(t, tuning{channels: 3})
			c.do(r)
			r.expectClose(c.want)
		})
	}
}

// These codes have a special meaning for expectClose.
const (
	anyCode = 0 // brokers use different codes, but it must close the connection
	noCode  = 1 // RabbitMQ closes the connection without a code; any code is accepted too
)

// expectClose reads until connection.close and checks its code. The connection must end after the answer.
func (r *rawClient) expectClose(want uint16) {
	r.t.Helper()

	for {
		f, err := r.readFrame()
		if errors.Is(err, io.EOF) && want == noCode {
			return
		}

		if err != nil {
			r.t.Errorf("no connection.close comes: %v", err)
			return
		}

		if !f.isMethod(10, 50) {
			continue
		}

		got := (&arguments{f.payload[4:]}).uint16()
		if want != anyCode && want != noCode && got != want {
			r.t.Errorf("closed with %d, want %d", got, want)
		} else if got < 500 {
			r.t.Errorf("closed with %d, which ends only a channel", got)
		}

		// the broker may have closed the connection already
		r.conn.Write(encodeFrame(frameMethod, 0, encodeMethod(10, 51)))

		if err := r.waitForDisconnect(); err != nil {
			r.t.Error(err)
		}

		return
	}
}

func checkUnknownMethods(t *testing.T, b *bench) {
	for _, c := range [][2]uint16{{99, 10}, {50, 99}, {60, 999}, {0, 0}} {
		r := b.connectRaw(t, tuning{})
		r.openChannel(1)
		r.sendMethod(1, c[0], c[1])
		r.expectClose(noCode)
	}
}

// checkFrameBoundaries verifies that the broker reassembles messages whose body has one frame for each byte, whether
// the frames arrive in one write or byte by byte.
func checkFrameBoundaries(t *testing.T, b *bench) {
	r := b.connectRaw(t, tuning{})
	r.openChannel(1)
	q := uniqueName(t)
	r.sendMethod(1, 50, 10, uint16(0), q, uint8(8), noTable) // auto-delete
	r.expectMethod(1, 50, 11)

	var all []byte
	for _, text := range []string{"one", "two"} {
		all = append(all, encodeFrame(frameMethod, 1, encodeMethod(60, 40, uint16(0), "", q, uint8(0)))...)
		all = append(all,
			encodeFrame(frameHeader, 1, []byte{0, 60, 0, 0, 0, 0, 0, 0, 0, 0, 0, byte(len(text)), 0, 0})...)
		for i := range text { // one frame for each byte
			all = append(all, encodeFrame(frameBody, 1, []byte{text[i]})...)
		}
	}

	r.write(all)

	for i := range all {
		r.write(all[i : i+1])
	}

	r.sendMethod(1, 60, 20, uint16(0), q, "", uint8(2), noTable) // basic.consume, no-ack
	r.expectMethod(1, 60, 21)

	for _, want := range []string{"one", "two", "one", "two"} {
		r.expectMethod(1, 60, 60)
		if got := r.readContent(1); string(got) != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// checkFrameSize verifies that the broker splits a large body into frames that respect the negotiated size.
func checkFrameSize(t *testing.T, b *bench) {
	r := b.connectRaw(t, tuning{frame: 4096})
	r.openChannel(1)

	ch := b.openChannel(t)
	q := b.declareQueue(t, ch, nil)
	body := bytes.Repeat([]byte("0123456789"), 2000)
	publishConfirmed(t, ch, "", q, amqp.Publishing{Body: body})
	r.sendMethod(1, 60, 20, uint16(0), q, "", uint8(2), noTable)
	r.expectMethod(1, 60, 21)
	r.expectMethod(1, 60, 60)

	var got []byte
	for len(got) < len(body) {
		f := r.nextFrame()
		if len(f.payload)+8 > 4096 {
			t.Fatalf("a frame of %d bytes, where 4096 were agreed", len(f.payload)+8)
		}

		if f.kind == frameBody {
			got = append(got, f.payload...)
		} else if size := binary.BigEndian.Uint64(f.payload[4:]); size != uint64(len(body)) {
			t.Fatalf("announced as %d bytes", size)
		}
	}

	if !bytes.Equal(got, body) {
		t.Error("the body is another")
	}
}

// checkMixedContent verifies that the frames of messages on different channels may be interleaved, and that a method in
// the middle of a message on the same channel closes the connection.
func checkMixedContent(t *testing.T, b *bench) {
	r := b.connectRaw(t, tuning{})
	r.openChannel(1)
	r.openChannel(2)
	q := uniqueName(t)
	r.sendMethod(1, 50, 10, uint16(0), q, uint8(8), noTable)
	r.expectMethod(1, 50, 11)

	// Frames of other channels are allowed between the frames of a message.
	r.sendMethod(1, 60, 40, uint16(0), "", q, uint8(0))
	r.sendMethod(2, 60, 40, uint16(0), "", q, uint8(0))
	r.sendHeader(1, 2, nil)
	r.sendHeader(2, 2, nil)
	r.sendBody(2, []byte("2"))
	r.sendBody(1, []byte("1"))
	r.sendBody(2, []byte("2"))
	r.sendBody(1, []byte("1"))
	r.sendMethod(1, 60, 20, uint16(0), q, "", uint8(2), noTable)
	r.expectMethod(1, 60, 21)

	got := map[string]int{}
	for range 2 {
		r.expectMethod(1, 60, 60)
		got[string(r.readContent(1))]++
	}

	if got["11"] != 1 || got["22"] != 1 {
		t.Errorf("got %v", got)
	}

	// Frames of the same channel are not allowed.
	r.sendMethod(1, 60, 40, uint16(0), "", q, uint8(0))
	r.sendHeader(1, 2, nil)
	r.sendMethod(1, 50, 30, uint16(0), q, uint8(0)) // queue.purge
	r.expectClose(amqp.UnexpectedFrame)
}

// checkNoWait verifies that the broker executes methods that have the no-wait flag without answering them.
func checkNoWait(t *testing.T, b *bench) {
	r := b.connectRaw(t, tuning{})
	r.openChannel(1)

	q := uniqueName(t)
	x := uniqueName(t)
	r.sendMethod(1, 40, 10, uint16(0), x, "fanout", uint8(4|16), noTable) // exchange.declare, auto-delete
	r.sendMethod(1, 50, 10, uint16(0), q, uint8(8|16), noTable)           // queue.declare, auto-delete
	r.sendMethod(1, 50, 20, uint16(0), q, x, "", uint8(1), noTable)       // queue.bind
	r.sendMethod(1, 85, 10, uint8(1))                                     // confirm.select
	r.sendMethod(1, 60, 20, uint16(0), q, "me", uint8(2|8), noTable)      // basic.consume, no-ack
	r.publish(1, x, "", 0, []byte("m"))

	var delivered, confirmed bool
	for !delivered || !confirmed {
		f := r.nextFrame()
		switch {
		case f.isMethod(60, 60):
			delivered = string(r.readContent(1)) == "m"
		case f.isMethod(60, 80):
			confirmed = true
		default:
			t.Fatalf("nobody asked for the %v", f)
		}
	}

	r.sendMethod(1, 60, 30, "me", uint8(1)) // basic.cancel, which deletes the queue
	r.sendMethod(1, 10, 99)
	wait.True(t, "the queue is gone", func() bool { return b.isQueueDeleted(t, q) })
}
