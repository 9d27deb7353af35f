package deployment

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/movestate"
	"github.com/roboconf/workbench/runtime/deployment/outputlog"
	"github.com/roboconf/workbench/runtime/deployment/task"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// runTaskHook returns the function with which the manager runs scheduled tasks.
func (s *Running) runTaskHook(managerReady <-chan struct{}) func(context.Context, manager.Outside) error {
	return func(ctx context.Context, e manager.Outside) error {
		select {
		case <-managerReady:
		case <-ctx.Done():
			return ctx.Err()
		}

		return s.forEvent(e.App).runTask(ctx, e)
	}
}

// runTask runs a scheduled task until its program has ended, and stores its output in the log.
func (s *Running) runTask(ctx context.Context, e manager.Outside) error {
	h := s.Current()
	if h.Recipes != Run || s.output == nil { // No program runs, or the application was removed.
		return nil
	}

	// The schedules are suspended during a move, but a run may have been waiting.
	if err := h.checkMove(movestate.MayRun); err != nil {
		return err
	}

	var offset int64
	run := task.Run{
		Task:    job.Task{Line: e.Text, Timeout: e.Task.Timeout},
		Path:    e.Task.Path,
		Machine: taskMachine{h, e.Task.Path},
		Log: func(stream, text string) {
			s.output.Add(outputlog.Piece{Offset: offset, LogLine: api.LogLine{
				Time:   time.Now().UTC(),
				Path:   api.TaskLogPath(e.Task.Name),
				Op:     outputlog.Service,
				Run:    e.ID,
				Stream: stream,
				Text:   text,
			}})
			offset += int64(len(text))
		},
	}

	return run.Execute(ctx)
}

// taskMachine implements task.Machine for the machine of an instance.
type taskMachine struct {
	handle Handle
	path   string
}

func (m taskMachine) Exec(ctx context.Context, command []string, in io.Reader, out, errOut io.Writer) error {
	_, err := Shell(ctx, m.handle, m.path, platform.Terminal{In: in, Out: out, Err: errOut}, command...)
	return err
}

func (m taskMachine) RunCopy(ctx context.Context, command []string, in io.Reader, out, errOut io.Writer) error {
	in, err := execwire.WithHeader(execwire.OneOffOptions{OnlyWrapper: true}, in)
	if err != nil {
		return err
	}

	t := platform.Terminal{In: in, Out: out, Err: errOut}
	err = runOneOff(ctx, m.handle, t, api.ShellRequest{Path: m.path, Command: command})
	if errors.Is(err, errNoOneOffs) || errors.Is(err, target.ErrNoImage) || errors.Is(err, target.ErrOlderContainer) {
		return task.ErrNoCopy
	}

	return err
}
