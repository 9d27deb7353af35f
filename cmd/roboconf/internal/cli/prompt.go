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

// CanAsk reports whether standard input is a real terminal, on which a user can answer. Unlike IsTerminal, it rejects
// /dev/null, which would agree to everything.
func CanAsk(s Streams) bool {
	in, ok := s.In.(*os.File)
	return ok && term.IsTerminal(in.Fd())
}

// Confirm asks a yes-or-no question, and returns ErrRefused unless the answer is yes. Without a terminal, it returns an
// error that tells the user to add --yes.
func Confirm(ctx context.Context, s Streams, question i18n.Text) error {
	f := TerminalOf(s.In)
	if f == nil {
		return i18n.Errorf("there is no terminal to ask for confirmation; add --yes")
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

// ReadLine reads a line. It returns an error as soon as ctx is cancelled or undeploying is closed, which means that
// another terminal undeploys the application. The pending read then continues until the program exits.
func ReadLine(ctx context.Context, in io.Reader, undeploying <-chan struct{}) (string, error) {
	type result struct {
		line string
		err  error
	}

	done := make(chan result, 1)
	go func() {
		line, err := readLineUnbuffered(in)
		done <- result{line, err}
	}()

	select {
	case r := <-done:
		return r.line, r.err
	case <-undeploying:
		return "", i18n.Errorf("another terminal is undeploying it")
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// maxAnswerSize limits the answer to a question in bytes, because the input may have no line ending.
const maxAnswerSize = 64 << 10

// readLineUnbuffered reads a line byte by byte, because the next line belongs to the next question. The end of the
// input also ends the line.
func readLineUnbuffered(in io.Reader) (string, error) {
	var line []byte
	one := make([]byte, 1)
	for len(line) <= maxAnswerSize {
		if _, err := io.ReadFull(in, one); err != nil || one[0] == '\n' {
			return string(line), nil
		}

		line = append(line, one[0])
	}

	return "", i18n.Errorf("the answer is longer than %d KiB", maxAnswerSize>>10)
}

// ErrRefused is returned when the user declines a plan or answers no to a question.
var ErrRefused = i18n.Errorf("nothing was changed")
