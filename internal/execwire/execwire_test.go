package execwire

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

// replay runs a session whose helper prints a text.
func replay(ctx context.Context, printed string) (output string, code int, err error) {
	s, err := Open(ctx, func(_ context.Context, _ []string, _ io.Reader, out, _ io.Writer) error {
		_, err := io.WriteString(out, printed)
		return err
	}, Request{})
	if err != nil {
		return "", 0, err
	}

	var out strings.Builder
	code, err = s.Run(strings.NewReader("input"), &out, io.Discard)
	return out.String(), code, err
}

const version1 = "Welcome\n$ roboconf-session\nR\x00\x00?\x00\x01xO\x00\x02hiX\x00\x01\x03"

func TestOnlyAWholeSessionHasAnExitCode(t *testing.T) {
	if out, code, err := replay(t.Context(), version1); out != "hi" || code != 3 || err != nil {
		t.Errorf("got %q, %d, %v", out, code, err)
	}

	for n := range len(version1) {
		if _, _, err := replay(t.Context(), version1[:n]); err == nil {
			t.Errorf("%q is a success", version1[:n])
		}
	}
}

func TestHalfAnInputIsNoSuccess(t *testing.T) {
	helper := func(_ context.Context, _ []string, in io.Reader, out, _ io.Writer) error {
		_, err := io.WriteString(out, Greeting+"R\x00\x00")
		for kind := Input; err == nil && kind != InputEnd; {
			kind, _, err = ReadFrame(in)
		}

		if err == nil {
			_, err = io.WriteString(out, "X\x00\x01\x00")
		}

		return err
	}

	for read, want := range map[string]error{"DELETE FROM notes": iotest.ErrTimeout, "": nil} {
		s, err := Open(t.Context(), helper, Request{})
		if err != nil {
			t.Fatal(err)
		}

		in := io.MultiReader(strings.NewReader(read), iotest.ErrReader(iotest.ErrTimeout))
		if _, err := s.Run(in, io.Discard, io.Discard); !errors.Is(err, want) {
			t.Errorf("after %q: %v", read, err)
		}
	}
}

func FuzzSession(f *testing.F) {
	f.Add(version1)
	f.Add(Greeting + "R\x00\x02{}A\x00\x00A\x00\x00A\x00\x00X\x00\x03\x7fno")
	f.Fuzz(func(t *testing.T, printed string) {
		if out, _, _ := replay(t.Context(), printed); len(out) > len(printed) {
			t.Errorf("%q became %q", printed, out)
		}
	})
}

func FuzzMux(f *testing.F) {
	f.Add("(\x00\x041234=\x00\x051234x+\x00\x041234)\x00\x041234)\x00\x041234=\x00\x011")
	f.Fuzz(func(t *testing.T, sent string) {
		ServeMux(t.Context(), strings.NewReader(sent), io.Discard,
			func(_ Request, c io.ReadWriter) { _, _ = io.Copy(c, c) })
	})
}
