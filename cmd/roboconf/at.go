package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment/remote"
)

// input returns what a command on the host of the manager reads.
func input(s streams, command string) remote.Input {
	reads := command == "shell" || command == "push" || command == "back" || command == "secret"
	switch {
	case terminalOf(s.in) != nil && (reads || terminalOf(s.out) != nil):
		return remote.Terminal
	case reads:
		return remote.Stream
	}
	return remote.Nothing // the rest of the input is for others, as in a loop
}

// run runs a command of this program on the host of the manager.
func (r *remoteApplication) run(ctx context.Context, s streams, command string, arguments ...string) error {
	lang := "--lang=en"
	if language(s) == diag.French {
		lang = "--lang=fr"
	}
	reads := input(s, command)
	cmd := r.Run(ctx, reads, append([]string{lang, command}, arguments...)...)
	if reads != remote.Nothing {
		cmd.Stdin = s.in
	}
	cmd.Stdout, cmd.Stderr = s.out, s.err
	err := cmd.Run()
	var ended *exec.ExitError
	switch {
	case errors.Is(err, exec.ErrWaitDelay):
		return nil
	case !errors.As(err, &ended):
		return err
	case ended.ExitCode() == 255 && command != "shell": // of ssh itself, which has said why
		return fmt.Errorf("the connection to %s failed", r.env.Manager)
	}
	return exitCode(ended.ExitCode())
}

// inEnvironments gives commands the flag --at. They work on deployments in environments, wherever the manager of those runs.
func inEnvironments(s streams, commands ...*cobra.Command) {
	for _, cmd := range commands {
		inEnvironments(s, cmd.Commands()...)
		if cmd.RunE == nil {
			continue
		}
		at, run := "", cmd.RunE
		cmd.Flags().StringVar(&at, "at", "", "the environment of the application, see roboconf push")
		completeEnvironments(cmd, "at")
		cmd.RunE = func(cmd *cobra.Command, args []string) error {
			if err := refuseEmpty(cmd, args); err != nil {
				return err
			}
			named := siteFlag(cmd)
			what := folderOf(args)
			if named != nil {
				what = cmp.Or(named.Value.String(), currentFolder())
			}
			if at != "" {
				what = deployment.In(what, at)
			}
			dir, environment := deployment.SplitReference(what)
			if environment == "" {
				return run(cmd, args)
			}
			if _, err := os.Stat(dir); err == nil && !managedHere(what) {
				switch r, err := remoteIn(dir, environment); {
				case err != nil && at != "":
					return err
				case r != nil && err == nil:
					defer r.Close()
					return r.forward(cmd, s, named == nil, args)
				}
			}
			if named != nil {
				return errors.Join(named.Value.Set(what), run(cmd, args))
			}
			return run(cmd, append([]string{what}, args[min(1, len(args)):]...))
		}
	}
}

// refuseEmpty returns an error if a command that can do harm got an empty word, such as an unset variable of the shell.
// Its default would concern something else, or everything.
func refuseEmpty(cmd *cobra.Command, args []string) error {
	blank := func(word string) bool { return strings.TrimSpace(word) == "" }
	empty := func(name string) bool {
		return cmd.Flags().Changed(name) && blank(cmd.Flags().Lookup(name).Value.String())
	}
	switch {
	case cmd.Flags().Lookup("confirm") == nil:
	case empty("at"):
		return errors.New("--at is empty: name an environment, or leave the flag out for this host")
	case empty("site"):
		return errors.New("--site is empty: name an application, or leave the flag out")
	case slices.ContainsFunc(args, blank) && (cmd.Name() != "do" || args[0] != "describe"):
		return errors.New("an argument is empty: give it a value, or leave it out")
	}
	return nil
}

// managedHere reports whether this host has a deployment. Commands reach it whatever its files say by now.
func managedHere(reference string) bool {
	root, err := deployment.Root(os.Getenv)
	if err == nil {
		_, err = hostAt(root).Find(reference)
	}
	return err == nil
}

// forward runs the same command on the host of the manager. first says that the first argument names the application.
func (r *remoteApplication) forward(cmd *cobra.Command, s streams, first bool, args []string) error {
	command := words(cmd)
	if command[0] == "destroy" { // the program there may be older than that name
		command[0] = "down"
	}
	if first {
		args = append([]string{r.reference()}, args[min(1, len(args)):]...)
	} else {
		command = append(command, "--site="+r.reference())
	}
	run := func() error {
		return r.run(cmd.Context(), s, command[0], append(append(command[1:], "--"), args...)...)
	}
	if finds := command[0] == "orphans" || command[0] == "clean"; finds && r.absent(cmd.Context()) {
		return r.fromFiles(cmd.Context(), s, func(reference string) error { args[0] = reference; return run() })
	}
	err := run()
	if command[0] == "down" && (err == nil || errors.Is(err, exitCode(1)) && r.absent(cmd.Context())) {
		err = cmp.Or(r.forget(cmd.Context(), func(text string) { s.say("%s", text) }), err)
	}
	return err
}

// fromFiles lets the host of the manager do something for an application that is not deployed there: it may be a new host. It gets the files for that time.
func (r *remoteApplication) fromFiles(ctx context.Context, s streams, do func(reference string) error) error {
	dir, err := r.prepare(ctx, true, func(text string) { s.say("%s", text) })
	if err != nil {
		return err
	}
	err = do(deployment.In(dir, r.env.Name))
	if wrong := r.forget(ctx, func(text string) { s.say("%s", text) }); err == nil {
		err = wrong
	}
	return err
}

// withFiles runs the same command on the host of the manager, for the files of the application. They only stay there if it is deployed. admit is that of prepare.
// The folder is the value of --site if the command has that flag, with args as its arguments; otherwise it is the only argument.
func (r *remoteApplication) withFiles(cmd *cobra.Command, s streams, admit bool, args ...string) error {
	ctx, command := cmd.Context(), words(cmd)
	dir, err := r.prepare(ctx, admit, func(text string) { s.say("%s", text) })
	if err != nil {
		return fmt.Errorf("check %s from %s: %w", r.env.Name, r.env.Manager, err)
	}
	if siteFlag(cmd) != nil {
		command = append(command, "--site="+dir)
	} else {
		args = []string{dir}
	}
	err = r.run(ctx, s, command[0], append(append(command[1:], "--at="+r.env.Name, "--"), args...)...)
	if r.absent(ctx) {
		if wrong := r.forget(ctx, func(text string) { s.say("%s", text) }); wrong != nil {
			s.say("%v", wrong) // the result of the command counts
		}
	}
	return err
}

// words returns a command as it was typed, without its arguments and what chooses the application.
func words(cmd *cobra.Command) []string {
	list := strings.Fields(cmd.CommandPath())[1:]
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if !slices.Contains([]string{"at", "site", "lang"}, f.Name) {
			list = append(list, "--"+f.Name+"="+f.Value.String())
		}
	})
	return list
}

// status asks the host of the manager for the state of the application. It returns api.ErrNoDeployment if that is not deployed.
func (r *remoteApplication) status(ctx context.Context) (st api.Status, err error) {
	text, err := r.Run(ctx, remote.Nothing, "status", "--format=json", r.reference()).Output()
	switch {
	case json.Unmarshal(text, &st) == nil: // the exit code says whether everything is started
		return st, nil
	case r.absent(ctx):
		return st, api.ErrNoDeployment
	}
	return st, fmt.Errorf("ask %s: %w", r.env.Manager, cmp.Or(err, errors.New("it sent no status")))
}
