package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/lab"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment/remote"
)

// reachWord starts the manager of an application, if none runs, and describes the deployment to the workbench on another host.
const reachWord = "__reach"

func reachCommand(s streams) *cobra.Command {
	return &cobra.Command{
		Use: reachWord + " DIR ENVIRONMENT", Hidden: true, Short: "Describe a deployment to another host", Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			out := json.NewEncoder(s.out)
			o := upOptions{}
			if err := o.choose(args[0], args[1]); err != nil {
				return err
			}
			root, err := deployment.Root(os.Getenv)
			if err != nil {
				return err
			}
			m := managing{Root: root, Source: args[0], Environment: args[1], Target: o.target, Machines: o.machines, Recipes: deployment.Run}
			m.looks = os.Getenv(remote.LooksVariable) == "true"
			f, _, _, err := m.start(cmd.Context(), false, func(text string) { _ = out.Encode(opening{Text: text}) })
			if err != nil {
				return out.Encode(opening{Error: err.Error()})
			}
			reached, err := f.Reach()
			return errors.Join(err, out.Encode(opening{Reached: &reached}))
		},
	}
}

// ask runs a hidden command on the host of the manager, and returns its last line, which is no progress.
func (r *remoteApplication) ask(ctx context.Context, progress func(string), command ...string) (opening, error) {
	cmd := r.Run(ctx, remote.Nothing, command...)
	var complaints strings.Builder
	out, in := io.Pipe()
	cmd.Stdout, cmd.Stderr = in, &complaints
	ended := make(chan error, 1)
	go func() {
		ended <- cmd.Run()
		_ = in.Close()
	}()
	var last opening
	for lines := json.NewDecoder(out); lines.Decode(&last) == nil; last.Text = "" {
		if last.Text != "" {
			progress(last.Text)
		}
	}
	_ = out.Close() // the call must not wait for a reader after a line that is no JSON
	err := <-ended
	switch {
	case last.Error != "":
		return last, errors.New(last.Error)
	case last.Reached == nil && last.Pending == nil:
		return last, fmt.Errorf("ask the manager on %s: %w: %s", r.env.Manager, cmp.Or(err, errManagerEnded),
			strings.TrimSpace(complaints.String()))
	}
	return last, nil
}

// reach starts the manager, if none runs, and connects to it. With r.Looks, a deployment gets nothing from this host.
func (r *remoteApplication) reach(ctx context.Context, progress func(string)) (deployment.Record, error) {
	st, err := r.look(ctx)
	switch {
	case err != nil:
	case !r.Looks:
		_, err = r.handOver(ctx, progress)
	case r.absent(ctx):
		_, err = r.prepare(ctx, true, progress)
	}
	if err != nil {
		return deployment.Record{}, err
	}
	last, err := r.ask(ctx, progress, reachWord, r.filesIn(st), r.env.Name)
	if err != nil {
		return deployment.Record{}, err
	}
	socket, err := r.Forward(ctx, last.Reached.Socket)
	return last.Reached.Folder(socket, platforms()), err
}

// open opens the deployment in the terminal.
func (r *remoteApplication) open(
	ctx context.Context, in lab.Environment, progress func(string), shell ...string,
) (*lab.Run, error) {
	r.Quiet = true
	run, err := lab.Open(ctx, func(ctx context.Context, progress func(string)) (deployment.Record, func() error, error) {
		f, err := r.reach(ctx, progress)
		return f, func() error { r.Close(); return nil }, err
	}, progress, shell...)
	if err != nil {
		r.Close()
		return nil, err
	}
	in.Name = deployment.In(r.dir, r.env.Name)
	in.Preview = func(ctx context.Context) (p lab.Pending, err error) {
		err = r.withPresentFiles(func(now *remoteApplication) error { p, err = now.preview(ctx); return err })
		return p, err
	}
	in.Files = func(ctx context.Context, progress func(string)) error {
		return r.withPresentFiles(func(now *remoteApplication) error { _, err := now.handOver(ctx, progress); return err })
	}
	in.Down = func(ctx context.Context, progress func(string)) error {
		defer r.Close()
		r.Confirmed = r.env.Name // the workbench has asked
		said, err := r.Run(ctx, remote.Nothing, "down", r.reference()).CombinedOutput()
		if err != nil && !(strings.Contains(string(said), deployment.Unclean) && r.absent(ctx)) {
			return fmt.Errorf("%w: %s", err, strings.TrimSpace(string(said)))
		}
		for line := range strings.Lines(string(said)) {
			progress(strings.TrimSpace(line))
		}
		return r.forget(ctx, progress)
	}
	run.In(in)
	return run, nil
}

// withPresentFiles calls do with the application as its files describe it now, over a connection of its own.
func (r *remoteApplication) withPresentFiles(do func(*remoteApplication) error) error {
	now, err := remoteIn(r.dir, r.env.Name)
	if err != nil {
		return err
	}
	if now != nil {
		defer now.Close()
	}
	if now == nil || now.env.Manager != r.env.Manager || now.name != r.name {
		return fmt.Errorf("the files name another manager or application now; close %s, then open it again", r.env.Name)
	}
	now.Quiet = true
	return do(now)
}

// there describes the deployment for the Promote lens, like thereAlready.
func (r *remoteApplication) there(ctx context.Context) (there, unknown string) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	r.Quiet = true
	st, err := r.status(ctx)
	if err != nil {
		err = cmp.Or(ctx.Err(), err)
	}
	return describeAnswer(st, err)
}

// absent reports whether the host of the manager says that the application is not deployed. No answer is not enough: files and key are removed then.
func (r *remoteApplication) absent(ctx context.Context) bool {
	said, err := r.Run(ctx, remote.Nothing, "status", "--format=json", r.reference()).CombinedOutput()
	return err != nil && (strings.Contains(string(said), deployment.ErrNone.Error()) || strings.Contains(string(said), "roboconf is not on this host"))
}
