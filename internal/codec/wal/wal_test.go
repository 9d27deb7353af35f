package wal

import (
	"bytes"
	"testing"
)

// The form of a frame never changes, because stored logs consist of them.
func TestFormOfAFrame(t *testing.T) {
	const want = "\x09\x00\x00\x00\x83\x92\x06\xe3123456789" // the check value of CRC-32C
	if got := Append([]byte("before"), []byte("123456789")); string(got) != "before"+want {
		t.Errorf("%q", got)
	}
}

// FuzzNext reads any bytes: what it accepts is what Append writes, and everything after it is left.
func FuzzNext(f *testing.F) {
	whole := Append(Append(nil, []byte("one")), []byte("two"))
	f.Add(whole)
	f.Add(whole[:len(whole)-1])
	f.Add(make([]byte, 100))
	f.Add([]byte("\xff\xff\xff\xff\x00\x00\x00\x00x"))

	f.Fuzz(func(t *testing.T, b []byte) {
		record, rest, ok := Next(b)
		if (!ok && (record != nil || !bytes.Equal(rest, b))) ||
			(ok && !bytes.Equal(append(Append(nil, record), rest...), b)) {
			t.Errorf("%q is read as %q and %q, %v", b, record, rest, ok)
		}
	})
}
