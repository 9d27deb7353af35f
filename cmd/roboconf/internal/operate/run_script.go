package operate

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/operation"
)

// scriptSuffix ends the names of the files in the folder commands.
const scriptSuffix = ".commands"

// scriptOptions are the flags with which roboconf run runs a script of the folder commands.
type scriptOptions struct {
	plan bool
	wait time.Duration
}

// scriptNames returns the sorted names of the scripts of an application.
func scriptNames(app api.App) (list []string) {
	for _, script := range app.Automation.Scripts {
		if name, isCommand := strings.CutSuffix(path.Base(script.Name), scriptSuffix); isCommand {
			list = append(list, name)
		}
	}

	slices.Sort(list)

	return list
}

// isScript reports whether a word names a script. The name of a file does so even if there is no such script.
func isScript(app api.App, word string) bool {
	isFile := strings.HasSuffix(word, scriptSuffix)

	return isFile || word == operation.TestAlarm || slices.Contains(scriptNames(app), word)
}

// run runs or previews a script with parameters of the form NAME=VALUE.
func (o scriptOptions) run(
	ctx context.Context, s cli.Streams, d reach.Deployed, word string, parameters []string,
) error {
	given := map[string]string{}
	for _, parameter := range parameters {
		name, value, hasValue := strings.Cut(parameter, "=")
		if !hasValue || name == "" {
			return i18n.Errorf("%q is not a parameter: write NAME=VALUE", parameter)
		}

		given[name] = value
	}

	name := strings.TrimSuffix(word, scriptSuffix)
	if o.plan {
		return previewCommand(ctx, s, d, name, given)
	}

	return o.execute(ctx, s, d, manager.RunCommand{Command: name, Given: given, By: os.Getenv("USER")})
}

// previewCommand prints the instructions of a script with the values of their variables, without running them.
func previewCommand(ctx context.Context, s cli.Streams, d reach.Deployed, name string, given map[string]string) error {
	lines, err := d.PreviewCommand(ctx, name, given)
	if err != nil {
		return i18n.Errorf("run %s: %w", name, err)
	}

	for _, l := range lines {
		s.Cleaned().Print("%s", l)
	}

	return nil
}

// execute runs a script of the folder commands, and prints its instructions when it has finished.
func (o scriptOptions) execute(ctx context.Context, s cli.Streams, d reach.Deployed, op manager.RunCommand) error {
	s = s.Cleaned()
	run, err := d.RunCommand(ctx, op)
	for _, l := range run.Lines {
		s.Print("%s", l)
	}

	switch {
	case errors.Is(err, client.ErrCommandFailed):
		return cli.ErrProblems
	case err != nil:
		return err
	case o.wait > 0:
		return o.awaitStates(ctx, s, d, run.ID)
	case len(run.Open) > 0:
		s.Print("not yet in the requested state: %s; see %s, or run with --wait", formatFirstPaths(run.Open),
			d.Selector().Command("status"))
	}

	return nil
}

// awaitStates waits for the states that a run of a script has requested, and prints the result.
func (o scriptOptions) awaitStates(ctx context.Context, s cli.Streams, d reach.Deployed, id string) error {
	within, cancel := context.WithTimeout(ctx, o.wait)
	defer cancel()

	open, err := client.Get(within, d.Client, api.GetResult, api.ResultQuery{Operation: id})
	selector := d.Selector()
	switch {
	case err != nil && ctx.Err() == nil && within.Err() != nil:
		s.Print("the requested states are not reached after %s; see %s", o.wait, selector.Command("status"))
		return cli.ErrProblems
	case err != nil:
		return i18n.Errorf("wait for the requested states: %w", err)
	case len(open) == 0:
		s.Print("all requested states are reached")
		return nil
	}

	st, err := d.Status(ctx)
	if err != nil {
		return err
	}

	s.Print("not in the requested state: %s", formatFirstPaths(open))

	for _, i := range st.Instances {
		if slices.Contains(open, i.Path) {
			fmt.Fprint(s.Out, s.Text(display.NotStarted(selector, i)))
		}
	}

	return cli.ErrProblems
}

// formatFirstPaths joins the first five paths of a list, and says how many more there are.
func formatFirstPaths(paths []string) i18n.Text {
	const limit = 5
	if len(paths) > limit {
		return i18n.Textf("%s and %d more", strings.Join(paths[:limit], ", "), len(paths)-limit)
	}
	return i18n.Raw(strings.Join(paths, ", "))
}
