package agefile

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
)

func TestOnlyTheWholeFileWithItsPassphraseIsRead(t *testing.T) {
	workFactor = 4

	for _, c := range []struct {
		written, given, want string
		cut                  int
	}{
		{"", "", "content", 0},
		{"a", "a", "content", 0},
		{"a", "a", "truncated or damaged", 1},
		{"a", "b", "is wrong", 0},
		{"a", "", "is encrypted", 0},
		{"", "a", "is not encrypted", 0},
	} {
		var file bytes.Buffer
		err := Encrypt(&file, c.written, func(w io.Writer) error {
			_, err := io.WriteString(w, "content")
			return err
		})
		if err != nil || strings.Contains(file.String(), "content") != (c.written == "") {
			t.Fatalf("%+v: wrote %q, %v", c, file.String(), err)
		}

		var text []byte
		open, err := Decrypt(bytes.NewReader(file.Bytes()), int64(file.Len()-c.cut), c.given)
		if err == nil {
			text, err = io.ReadAll(open())
		}
		if !strings.Contains(fmt.Sprint(string(text), err), c.want) {
			t.Errorf("%+v: got %q, %v", c, text, err)
		}
	}
}
