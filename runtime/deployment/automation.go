package deployment

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/store"
)

// ErrCommandFailed is the error of RunCommand if an instruction failed.
var ErrCommandFailed = errors.New("the command failed")

// ReadAutomation returns the rules and commands of a deployment.
func ReadAutomation(ctx context.Context, f Record) (manager.Automation, error) {
	app, err := f.deployed(ctx)
	return app.Automation, err
}

// ReadView returns the application of a deployment, also while no manager runs. It has no faults.
func ReadView(ctx context.Context, f Record) (View, error) {
	app, err := f.deployed(ctx)
	return View{App: app}, err
}

// PreviewCommand returns the instructions that a command would execute in a deployment now.
func PreviewCommand(ctx context.Context, f Record, name string, given map[string]string) ([]manager.Outcome, error) {
	app, err := f.deployed(ctx)
	if err != nil {
		return nil, err
	}
	return manager.Preview(app.Automation.Scripts, name, command.Context{
		Graph: app.Graph, Instances: command.Of(app.Instances), Given: given, Now: time.Now(),
	})
}

// CommandRun is a run of a command that has ended.
type CommandRun struct {
	ID    string   // see AwaitResult
	Lines []string // one for each instruction, then the result
	// Open are the paths of the instances that do not have the state yet that the command requested.
	Open []string
}

// RunCommand runs a command of a deployment and waits for the end of its instructions.
func RunCommand(ctx context.Context, f Record, op manager.RunCommand) (run CommandRun, err error) {
	st, err := ReadStatus(ctx, f)
	if err != nil {
		return run, err
	}
	if err := Operate(ctx, f, op); err != nil {
		return run, err
	}
	enough := errors.New("it has ended")
	err = Follow(ctx, f, st.Revision, true, func(e feed.Event) error {
		if e.What == feed.Executed && strings.HasPrefix(e.Text, "command "+op.Command+", run by "+manager.FromUser.String()) {
			run.ID = e.Op
			return enough
		}
		return nil
	})
	if !errors.Is(err, enough) {
		return run, err
	}
	all, err := ReadHistory(ctx, f)
	failed := false
	for r := range slices.Values(all) {
		if r.Operation == run.ID && (r.Kind == instructionKind || r.Kind == commandKind) {
			run.Lines = append(run.Lines, r.Text)
			failed = r.Kind == commandKind && strings.Contains(r.Text, ", failed: ")
		}
	}
	if err == nil && failed {
		err = ErrCommandFailed
	}
	if list := requestsOf(all, run.ID); err == nil && len(list) > 0 {
		var app managerd.App
		app, err = f.deployed(ctx)
		run.Open = list.open(app.Statuses)
	}
	return run, err
}

// PastCommands returns the history of rules and of a number of commands with their instructions, the oldest first. Page 1 has the
// newest commands.
func PastCommands(ctx context.Context, f Record, most, page int) ([]store.Record, error) {
	all, err := ReadHistory(ctx, f)
	all = slices.DeleteFunc(all, func(r store.Record) bool {
		return r.App != f.Name || r.Kind != ruleKind && r.Kind != commandKind && r.Kind != instructionKind
	})
	for ; page > 1 && len(all) > 0; page-- {
		all = all[:startOfLast(all, most)]
	}
	return all[startOfLast(all, most):], err
}

// startOfLast returns where the records of the last commands begin. That of a command follows those of its instructions.
func startOfLast(records []store.Record, commands int) int {
	for i, r := range slices.Backward(records) {
		if r.Kind == commandKind {
			if commands--; commands < 0 {
				return i + 1
			}
		}
	}
	return 0
}

// The kinds of records that managerd writes about rules and commands.
const (
	ruleKind        = "rule"
	commandKind     = "command"
	instructionKind = "instruction"
)
