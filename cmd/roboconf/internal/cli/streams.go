// Package cli is what all commands share: streams, styles, the language, questions, exit codes.
package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/charmbracelet/x/term"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/internal/sanitize"
)

// Results go to Out. Progress and summaries go to Err, so that the output of every command can be piped. An error is
// one line that says what failed, why, and how to fix it.

// Streams are the standard streams of a command.
type Streams struct {
	In       io.Reader
	Out, Err io.Writer
	// Color and ColorErr allow escape sequences on Out and on Err.
	Color, ColorErr bool
	// lang is the value of --lang. Without it, as in tests, the language is English.
	lang *languageFlag
}

// Standard returns the streams of the process.
func Standard() Streams {
	return Streams{
		In:       os.Stdin,
		Out:      os.Stdout,
		Err:      os.Stderr,
		lang:     new(languageFlag),
		Color:    supportsColor(os.Stdout, os.Getenv),
		ColorErr: supportsColor(os.Stderr, os.Getenv),
	}
}

// supportsColor reports whether f is a terminal with colours and the user has not disabled them.
func supportsColor(f *os.File, env func(string) string) bool {
	if env("NO_COLOR") != "" || env("TERM") == "dumb" {
		return false
	}
	return IsTerminal(f)
}

// IsTerminal reports whether a stream is a character device: a terminal, or /dev/null.
func IsTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	if !ok {
		return false
	}

	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

// Notify prints a message to Err. Unsafe escape sequences in its arguments are removed.
func (s Streams) Notify(text i18n.Text, args ...any) {
	fmt.Fprintln(cleanWriter{s.Err, sanitize.Colored}, s.Text(text, args...))
}

// Print prints a line of the result to Out.
func (s Streams) Print(text i18n.Text, args ...any) { fmt.Fprintln(s.Out, s.Text(text, args...)) }

// Text returns a text in the language of the user.
func (s Streams) Text(text i18n.Text, args ...any) string {
	return locale.In(s.Language(), text, args...)
}

// Texts returns several texts in the language of the user, such as the cells of a row.
func (s Streams) Texts(texts ...i18n.Text) (out []string) {
	for _, text := range texts {
		out = append(out, s.Text(text))
	}
	return out
}

// Clean removes unsafe escape sequences from the text of a recipe, an agent or an engine.
func (s Streams) Clean(text string) string {
	if s.Color {
		return sanitize.Colored(text)
	}
	return sanitize.Plain(text)
}

// Cleaned returns a copy of the streams that applies Clean to all text that is written to Out.
func (s Streams) Cleaned() Streams {
	s.Out = cleanWriter{s.Out, s.Clean}
	return s
}

// cleanWriter is a writer that removes unsafe escape sequences from its input.
type cleanWriter struct {
	io.Writer
	clean func(string) string
}

// Write writes the cleaned text. It returns the length of the original text.
func (w cleanWriter) Write(text []byte) (int, error) {
	// A carriage return would overwrite the start of the line.
	safe := w.clean(strings.ReplaceAll(string(text), "\r", " "))
	if _, err := io.WriteString(w.Writer, safe); err != nil {
		return 0, err
	}
	return len(text), nil
}

// The exit codes.
const (
	ExitFine     = 0
	ExitProblems = 1 // the command ran and found problems
	ExitUse      = 2 // the command could not run
)

// ErrProblems is returned by a command that printed its problems itself.
var ErrProblems = i18n.Errorf("problems found")

// WriteJSON writes one value as JSON without HTML escapes. The output is a single line if indent is empty.
func WriteJSON(w io.Writer, v any, indent string) error {
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", indent)

	if err := e.Encode(v); err != nil {
		return err
	}

	_, err := io.WriteString(w, b.String())
	return err
}

// TerminalWidth returns the number of columns of a terminal, or 0 if out is not a terminal.
func TerminalWidth(out any) int {
	f, ok := out.(*os.File)
	if !ok || !IsTerminal(f) {
		return 0
	}

	width, _, err := term.GetSize(f.Fd())
	if err != nil {
		return 0
	}

	return width
}

// Report prints a progress message to Err.
func (s Streams) Report(text i18n.Text) { s.Notify(text) }

// ExitCode is an error that carries the exit code of a program that ran in the shell. roboconf exits with that code and
// prints no message.
type ExitCode int

func (e ExitCode) Error() string { return fmt.Sprintf("exit code %d", int(e)) }

// TerminalOf returns the file of a stream if it is a terminal, otherwise nil.
func TerminalOf(stream any) *os.File {
	if f, ok := stream.(*os.File); ok && term.IsTerminal(f.Fd()) {
		return f
	}
	return nil
}
