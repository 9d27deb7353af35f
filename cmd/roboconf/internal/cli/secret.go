package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/charmbracelet/x/term"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
)

// ReadSecret reads a credential of one line, such as a token or a password, and ignores all line ends after it.
func ReadSecret(ctx context.Context, s Streams, name string) (string, error) {
	trim := func(text string) string { return strings.TrimRight(text, "\r\n") }

	return readSecret(ctx, s, name, secret.MaxSize, trim)
}

// ReadSecretValue reads a value that is stored as it is, except for its last line end. It reads at most limit bytes.
func ReadSecretValue(ctx context.Context, s Streams, name string, limit int) (string, error) {
	return readSecret(ctx, s, name, limit, trimLastLineEnd)
}

func trimLastLineEnd(text string) string {
	if line, found := strings.CutSuffix(text, "\r\n"); found {
		return line
	}

	return strings.TrimSuffix(text, "\n")
}

// readSecret reads a secret of at most limit bytes, and applies trim to it. An empty result is an error.
func readSecret(ctx context.Context, s Streams, name string, limit int, trim func(string) string) (string, error) {
	text, err := readHidden(ctx, s, name, limit)
	if err != nil && ctx.Err() != nil {
		return "", err
	}

	value := trim(text)
	if err == nil && value == "" {
		err = i18n.Errorf("it is empty")
	}
	if err != nil {
		return "", i18n.Errorf("read the secret %s: %w", name, err)
	}

	return value, nil
}

// readHidden reads the standard input, or one line of a terminal without echo, because a command line argument would be
// visible to other users. Ctrl-C cancels the read and restores the echo.
func readHidden(ctx context.Context, s Streams, prompt string, limit int) (string, error) {
	type result struct {
		text string
		err  error
	}

	read := func() result {
		text, err := secret.ReadAll(s.In, limit)
		return result{text, err}
	}

	if terminal := TerminalOf(s.In); terminal != nil {
		before, err := term.GetState(terminal.Fd())
		if err != nil {
			return "", err
		}
		defer term.Restore(terminal.Fd(), before) //nolint:errcheck // there is nothing else to do

		fmt.Fprintf(s.Err, "%s: ", prompt)
		defer s.Notify("")

		read = func() result {
			line, err := term.ReadPassword(terminal.Fd())
			return result{string(line), err}
		}
	}

	r, err := Interruptible(ctx, read)
	if err != nil {
		return "", err
	}

	return r.text, r.err
}
