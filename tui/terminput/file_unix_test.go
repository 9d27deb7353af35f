//go:build unix

package terminput

import (
	"io"
	"os"
	"testing"

	"github.com/charmbracelet/x/term"
)

func TestWrappedFileJoinsASequence(t *testing.T) {
	in, terminal, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	defer terminal.Close()

	wrapped := Wrap(in)
	if f, ok := wrapped.(term.File); !ok || f.Fd() != in.Fd() {
		t.Fatal("Bubble Tea cannot set the modes of the wrapped file")
	}

	wrapped.(*wrappedFile).now = new(script).now

	for _, step := range []struct{ sent, want string }{
		{"a\x1b[<65;1", "a"},
		{"2;5M", "\x1b[<65;12;5M"},
		{"\x1b", escapeReport},
	} {
		if _, err := io.WriteString(terminal, step.sent); err != nil {
			t.Fatal(err)
		}

		buffer := make([]byte, 4096)
		if n, err := wrapped.Read(buffer); err != nil || string(buffer[:n]) != step.want {
			t.Errorf("after %q: read %q, %v; want %q", step.sent, buffer[:n], err, step.want)
		}
	}
}
