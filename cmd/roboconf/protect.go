package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
)

// confirmHelp is the paragraph of the help of commands that have --confirm.
const confirmHelp = "In an environment it asks for the name of the environment first; --confirm NAME answers that. Without a\n" +
	"terminal it does not ask, and needs --confirm if the environment has protected = true.\n"

// addConfirm adds --confirm to a command that can stop or destroy something in an environment.
func addConfirm(cmd *cobra.Command) {
	cmd.Flags().String("confirm", "", "the name of the environment, in place of typing it when asked")
}

// siteToChange returns the deployment that a command with --site changes. In the folder of another application, the
// only deployment of this host is not taken for the one that is meant.
func siteToChange(cmd *cobra.Command, s streams) (deployed, error) {
	named := siteFlag(cmd).Value.String()
	d, err := theSite(cmd.Context(), named)
	if err != nil {
		return d, err
	}
	if named == "" && isApplication(currentFolder()) && !isOfCurrentFolder(d) {
		return d, fmt.Errorf("this application is not deployed, but %s is; to change that one, add --site %s",
			d.Name, shellword.File(deployment.In(d.Source, d.Environment)))
	}
	nameImplied(s, named, d)
	answerQuestions(cmd, s, d.Client)
	return d, nil
}

// nameImplied names the environment that a command changes, if the user did not. named is what the user wrote.
func nameImplied(s streams, named string, d deployed) {
	if _, environment := deployment.SplitReference(named); environment == "" && d.Environment != "" {
		s.say("no environment was named: this acts on %s in %s", d.Name, d.Environment)
	}
}

// answerQuestions lets a client confirm with the flag of a command, otherwise by asking in the terminal. The server
// decides what needs that.
func answerQuestions(cmd *cobra.Command, s streams, c *client.Client) {
	terminal := terminalOf(s.in)
	c.Caller.Confirmed, _ = cmd.Flags().GetString("confirm") // the commands that call this have the flag
	c.Caller.Interactive = terminal != nil
	c.Confirm = func(ctx context.Context, question error) (string, error) {
		environment := api.Arg(question, "environment")
		if terminal == nil {
			return "", fmt.Errorf("%w; if that is right, add --confirm %s", question, shellword.Join(environment))
		}
		for line := range strings.Lines(api.Arg(question, "steps")) {
			if step, is := strings.CutPrefix(strings.TrimSuffix(line, "\n"), "  "); is {
				line = "  " + stylesOf(s.colorErr).step(step)
			}
			s.say("%s", strings.TrimSuffix(line, "\n"))
		}
		const text = "This will %s in %s. To do it, type %[2]s: "
		fmt.Fprint(s.err, s.clean(fmt.Sprintf(text, api.Arg(question, "action"), environment)))
		return readLine(ctx, terminal, nil)
	}
}
