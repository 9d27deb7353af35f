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
	in, is := s.In.(*os.File)
	return is && term.IsTerminal(in.Fd())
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

// ReadSecret reads a secret without echo, because a command line argument would be visible to other users. Ctrl-C cancels,
// and restores the echo.
func ReadSecret(ctx context.Context, s Streams, name string) (string, error) {
	var text []byte
	read := func() (err error) { text, err = io.ReadAll(s.In); return err }
	if f, ok := s.In.(*os.File); ok && term.IsTerminal(f.Fd()) {
		before, err := term.GetState(f.Fd())
		if err != nil {
			return "", i18n.Errorf("read the secret %s: %w", name, err)
		}
		defer term.Restore(f.Fd(), before) //nolint:errcheck // there is nothing else to do
		fmt.Fprintf(s.Err, "%s: ", name)
		read = func() (err error) { text, err = term.ReadPassword(f.Fd()); return err }
		defer s.Say("")
	}
	failed, err := Interruptible(ctx, read)
	if err != nil {
		return "", err // the pending read still uses text
	}
	err = failed
	value := strings.TrimRight(string(text), "\r\n")
	if err == nil && value == "" {
		err = i18n.Errorf("it is empty")
	}
	if err != nil {
		return "", i18n.Errorf("read the secret %s: %w", name, err)
	}
	return value, nil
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
	line := make(chan string, 1)
	go func() {
		var text []byte
		for one := make([]byte, 1); ; { // byte by byte, because the next line belongs to the next question
			n, err := in.Read(one)
			if n > 0 && one[0] != '\n' {
				text = append(text, one[0])
			}
			if err != nil || n > 0 && one[0] == '\n' {
				line <- string(text)
				return
			}
		}
	}()
	select {
	case text := <-line:
		return text, nil
	case <-down:
		return "", i18n.Errorf("another terminal is undeploying it")
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// ErrRefused reports that the user did not want the plan.
var ErrRefused = i18n.Errorf("nothing was changed")
