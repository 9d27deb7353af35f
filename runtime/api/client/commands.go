package client

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/status"
)

// ErrCommandFailed is the error of RunCommand if an instruction failed.
var ErrCommandFailed = i18n.Errorf("the command failed")

// PreviewCommand returns the instructions that a command would execute in a deployment now.
func (c *Client) PreviewCommand(ctx context.Context, name string, given map[string]string) ([]status.Outcome, error) {
	v, err := c.View(ctx)
	if err != nil {
		return nil, err
	}

	app := v.App
	return status.Preview(app.Automation.Scripts, name, command.Context{
		Graph:     app.Graph,
		Instances: command.Of(app.Instances),
		Given:     given,
		Now:       time.Now(),
	})
}

// CommandRun describes a finished run of a command.
type CommandRun struct {
	ID    string   // see api.GetResult
	Lines []string // one for each instruction, then the result
	// Open are the paths of the instances that have not yet reached the state that the command requested.
	Open []string
}

// RunCommand runs a command of a deployment and waits until its instructions have been executed.
func (c *Client) RunCommand(ctx context.Context, op operation.RunCommand) (run CommandRun, err error) {
	st, err := c.Status(ctx)
	if err != nil {
		return run, err
	}

	if err := c.Operate(ctx, op); err != nil {
		return run, err
	}

	failed := false
	err = c.Events(ctx, api.EventQuery{Since: st.Revision, Each: true}, func(e feed.Event) error {
		if name, origin := e.Run(); name == op.Command && origin == status.FromUser.String() {
			run.ID = e.Op
			failed = e.Cause != ""
			return errStopReading
		}
		return nil
	})
	if !errors.Is(err, errStopReading) {
		return run, err
	}

	all, err := List(ctx, c, api.GetHistory, api.HistoryQuery{})
	for r := range slices.Values(all) {
		if r.Operation == run.ID && (r.Kind == instructionKind || r.Kind == commandKind) {
			run.Lines = append(run.Lines, r.Text.String())
		}
	}

	if err == nil && failed {
		err = ErrCommandFailed
	}
	if err == nil {
		run.Open, err = Get(ctx, c, api.GetResult, api.ResultQuery{Operation: run.ID, Now: true})
	}

	return run, err
}

// PastCommands returns one page of the history of rules and commands, oldest first. A page has up to limit commands
// with their instructions. Page 1 has the newest commands.
func (c *Client) PastCommands(ctx context.Context, app string, limit, page int) ([]api.Record, error) {
	all, err := List(ctx, c, api.GetHistory, api.HistoryQuery{})
	all = slices.DeleteFunc(all, func(r api.Record) bool {
		return r.App != app || (r.Kind != ruleKind && r.Kind != commandKind && r.Kind != instructionKind)
	})
	for ; page > 1 && len(all) > 0; page-- {
		all = all[:startOfLastCommands(all, limit)]
	}

	return all[startOfLastCommands(all, limit):], err
}

// startOfLastCommands returns the index at which the records of the last count commands start. The record of a command
// comes after the records of its instructions.
func startOfLastCommands(records []api.Record, count int) int {
	for i, r := range slices.Backward(records) {
		if r.Kind == commandKind {
			count--
			if count < 0 {
				return i + 1
			}
		}
	}

	return 0
}

// These are the kinds of records that managerd writes about rules and commands.
const (
	ruleKind        = "rule"
	commandKind     = "command"
	instructionKind = "instruction"
)
