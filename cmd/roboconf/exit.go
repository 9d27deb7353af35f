package main

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/build"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/workflow/move"
)

// These are the codes of JSON errors that do not come from the API.
const (
	codeUsage       api.Code = "usage"
	codeInterrupted api.Code = "interrupted"
	codeFailed      api.Code = "failed"
)

// jsonError is the last line of the standard error of a command that could not run under --json. Its fields are those
// of an error of the API.
type jsonError struct {
	Error string   `json:"error"`
	Code  api.Code `json:"code"`
}

// usageError is a mistake in the flags or in the number of arguments.
type usageError struct{ error }

// Words returns the message of the mistake.
func (e usageError) Words() i18n.Text { return i18n.FromError(e.error) }

func (e usageError) Unwrap() error { return e.error }

// exitCodeOf returns the exit code for the result of a command.
func exitCodeOf(err error) int {
	if code, ok := errors.AsType[cli.ExitCode](err); ok {
		return int(code)
	}

	switch {
	case err == nil:
		return cli.ExitFine
	case errors.Is(err, cli.ErrProblems):
		return cli.ExitProblems
	}

	return cli.ExitUse
}

// reportError prints the error of a command, unless the command has explained its result itself.
func reportError(ctx context.Context, s cli.Streams, cmd *cobra.Command, err error, asJSON bool) {
	if _, fromProgram := errors.AsType[cli.ExitCode](err); fromProgram || exitCodeOf(err) != cli.ExitUse {
		return
	}

	explainsItself := errors.Is(err, build.ErrInterrupted) || errors.Is(err, move.ErrInterrupted)
	interrupted := ctx.Err() != nil && !explainsItself

	switch {
	case asJSON && interrupted:
		writeJSONError(s, jsonError{s.Text("%s: interrupted", cmd.CommandPath()), codeInterrupted})
	case asJSON:
		writeJSONError(s, jsonError{s.Text("%v", err), errorCode(err)})
	case interrupted:
		s.Notify("%s: interrupted", cmd.CommandPath())
	default:
		s.Notify("%s %v", s.ErrStyles().Paint(theme.Severe, cmd.CommandPath()+":"), err)
	}
}

func writeJSONError(s cli.Streams, e jsonError) {
	_ = cli.WriteJSON(s.Err, e, "") // there is no other place to report it
}

// errorCode returns the kind of an error for programs.
func errorCode(err error) api.Code {
	if _, ok := errors.AsType[usageError](err); ok {
		return codeUsage
	}

	if e, ok := errors.AsType[*api.Error](err); ok && e.Code != "" {
		return e.Code
	}

	return codeFailed
}
