package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/charmbracelet/x/term"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/present/locale"
)

// Results go to out. Progress and summaries go to err, so that the output of every command can be piped. An error is
// one line that says what failed, why, and how to fix it.

// streams are the standard streams of a command.
type streams struct {
	in       io.Reader
	out, err io.Writer
	// color and colorErr allow escape sequences on out and on err.
	color, colorErr bool
	// lang is the requested language; nil or empty uses the environment, see language.
	lang *languageFlag
}

func ownStreams() streams {
	return streams{
		in: os.Stdin, out: os.Stdout, err: os.Stderr,
		color: colorful(os.Stdout, os.Getenv), colorErr: colorful(os.Stderr, os.Getenv),
	}
}

// colorful reports whether out is a terminal with colours and the user did not disable them.
func colorful(f *os.File, env func(string) string) bool {
	if env("NO_COLOR") != "" || env("TERM") == "dumb" {
		return false
	}
	return isTerminal(f)
}

// isTerminal reports whether a stream is a character device: a terminal, or /dev/null.
func isTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

// say prints a message to err. Unsafe escape sequences in its arguments are removed.
func (s streams) say(format string, args ...any) {
	fmt.Fprintf(cleanWriter{s.err, sanitize.Colored}, format+"\n", args...)
}

// tell is say in the language of the user.
func (s streams) tell(text i18n.Text, args ...any) {
	s.say("%s", locale.In(language(s), text, args...))
}

// clean removes unsafe escape sequences from the text of a recipe, an agent or an engine.
func (s streams) clean(text string) string {
	if s.color {
		return sanitize.Colored(text)
	}
	return sanitize.Plain(text)
}

// cleaned returns streams that clean all text written to out.
func (s streams) cleaned() streams {
	s.out = cleanWriter{s.out, s.clean}
	return s
}

// cleanWriter cleans the text of each Write.
type cleanWriter struct {
	io.Writer
	clean func(string) string
}

func (w cleanWriter) Write(text []byte) (int, error) {
	safe := w.clean(strings.ReplaceAll(string(text), "\r", " ")) // a carriage return would overwrite the start of the line
	if _, err := io.WriteString(w.Writer, safe); err != nil {
		return 0, err
	}
	return len(text), nil
}

// The exit codes.
const (
	exitFine     = 0
	exitProblems = 1 // it ran and found problems
	exitUse      = 2 // it could not run
)

// errProblems is returned by a command that printed its problems itself.
var errProblems = errors.New("problems found")

// writeJSON writes one value without HTML escapes, on one line unless indented.
func writeJSON(w io.Writer, v any, indent string) error {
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

// terminalWidth returns the number of columns; 0 if out is not a terminal.
func terminalWidth(out any) int {
	f, ok := out.(*os.File)
	if !ok || !isTerminal(f) {
		return 0
	}
	width, _, err := term.GetSize(f.Fd())
	if err != nil {
		return 0
	}
	return width
}

// report prints what takes time.
func (s streams) report(text string) { s.say("%s", text) }
