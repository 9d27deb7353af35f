package stage

import (
	"bytes"
	"errors"
	"slices"
	"testing"
)

// However the output is cut into writes, the receiver gets exactly the bytes of the command, and only a whole trailer
// completes it.
func FuzzMarkedOutput(f *testing.F) {
	const marker = "\x1eMARK"
	f.Add([]byte("plain"), uint8(1))
	f.Add([]byte("\x1eMAR\x1e\x1eM"), uint8(2))
	f.Add([]byte{}, uint8(200))

	f.Fuzz(func(t *testing.T, data []byte, size uint8) {
		if bytes.Contains(data, []byte(marker)) {
			t.Skip()
		}

		var got bytes.Buffer
		var cause error
		out := &markedOutput{to: &got, marker: []byte(marker), end: func(err error) { cause = err }}

		stream := slices.Concat(data, []byte(marker+"3 no room\n"+marker))
		for chunk := range slices.Chunk(stream, int(size)+1) {
			if cause != nil {
				t.Fatal("the output has ended early")
			}
			if _, err := out.Write(chunk); err != nil {
				t.Fatal(err)
			}
		}

		if !bytes.Equal(got.Bytes(), data) || !errors.Is(cause, errComplete) || out.result().Error() != "no room" {
			t.Errorf("got %q, %v, %v", got.Bytes(), cause, out.result())
		}
	})
}
