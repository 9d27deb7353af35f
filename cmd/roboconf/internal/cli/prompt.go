package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/charmbracelet/x/term"

	"github.com/roboconf/workbench/internal/i18n"
)

// CanAsk reports whether a user can answer. /dev/null would agree to everything.
func CanAsk(s Streams) bool {
	in, ok := s.In.(*os.File)
	return ok && term.IsTerminal(in.Fd())
}

// Confirm asks a question. Without a terminal, the user has to add --yes.
func Confirm(ctx context.Context, s Streams, question i18n.Text) error {
	f := TerminalOf(s.In)
	if f == nil {
		return i18n.Errorf("this is no terminal; add --yes")
	}

	fmt.Fprint(s.Err, s.Text("%s [y/N] ", question))
	answer, err := ReadLine(ctx, f, nil)
	if err == nil && !IsYes(answer) {
		err = ErrRefused
	}

	return err
}

// IsYes reports whether an answer means yes, in English or French.
func IsYes(answer string) bool {
	switch strings.ToLower(strings.TrimSpace(answer)) {
	case "y", "yes", "o", "oui":
		return true
	}
	return false
}

// ReadLine reads a line, until ctx ends or another terminal undeploys the application. The pending read continues until
// the program ends.
func ReadLine(ctx context.Context, in io.Reader, down <-chan struct{}) (string, error) {
	type result struct {
		line string
		err  error
	}

	done := make(chan result, 1)
	go func() {
		line, err := readLine(in)
		done <- result{line, err}
	}()

	select {
	case r := <-done:
		return r.line, r.err
	case <-down:
		return "", i18n.Errorf("another terminal is undeploying it")
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// maxAnswer limits the answer to a question, because the input may have no line end.
const maxAnswer = 64 << 10

// readLine reads byte by byte, because the next line belongs to the next question. The end of the input ends the line.
func readLine(in io.Reader) (string, error) {
	var line []byte
	one := make([]byte, 1)
	for len(line) <= maxAnswer {
		if _, err := io.ReadFull(in, one); err != nil || one[0] == '\n' {
			return string(line), nil
		}

		line = append(line, one[0])
	}

	return "", i18n.Errorf("the answer is longer than %d KiB", maxAnswer>>10)
}

// ErrRefused reports that the user did not want the plan.
var ErrRefused = i18n.Errorf("nothing was changed")
