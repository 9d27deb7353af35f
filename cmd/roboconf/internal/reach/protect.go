package reach

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/tui/theme"
)

// ConfirmHelp is the paragraph that explains --confirm in the help of the commands that have this flag.
const ConfirmHelp = "In an environment it asks for the name of the environment first; " +
	"--confirm NAME answers that. Without a\n" +
	"terminal it does not ask, and needs --confirm if the environment has protected = true.\n"

// AddConfirm adds --confirm to a command that can stop or destroy something in an environment.
func AddConfirm(cmd *cobra.Command) {
	cmd.Flags().String("confirm", "", "confirm with the name of the environment, instead of typing it when asked")
}

// ChooseToChange is like Choose, but for a command with --site that changes the deployment. It also sets up the client
// to confirm the change, see EnableConfirmation.
func (h *Host) ChooseToChange(cmd *cobra.Command, s cli.Streams) (Deployed, error) {
	d, err := h.Choose(cmd.Context(), SiteFlag(cmd).Value.String())
	if err != nil {
		return d, err
	}

	EnableConfirmation(cmd, s, d.Client)
	return d, nil
}

// EnableConfirmation configures a client to confirm dangerous requests with the value of --confirm, or else by asking
// the user in the terminal. The server decides which requests need a confirmation. With --yes, the user is treated like
// a script, for which the server only requires the name of a protected environment.
func EnableConfirmation(cmd *cobra.Command, s cli.Streams, c *client.Client) {
	EnableStrictConfirmation(cmd, s, c)

	if yes, _ := cmd.Flags().GetBool("yes"); yes { // a command without the flag always asks
		c.Caller.Interactive = false
	}
}

// EnableStrictConfirmation is like EnableConfirmation, but ignores --yes. It is for requests that delete data, and for
// an environment that the user has not named.
func EnableStrictConfirmation(cmd *cobra.Command, s cli.Streams, c *client.Client) {
	terminal := cli.TerminalOf(s.In)
	c.Caller.Confirmed, _ = cmd.Flags().GetString("confirm") // the commands that call this have the flag
	c.Caller.Interactive = terminal != nil

	c.Confirm = func(ctx context.Context, question error) (string, error) {
		environment := api.Arg(question, "environment")

		if terminal == nil {
			return "", i18n.Errorf("%w; if that is right, add --confirm %s", question, shellword.Join(environment))
		}

		count, _ := strconv.Atoi(api.Arg(question, "stepCount")) // older managers do not send it
		for n, line := range slices.Collect(strings.Lines(s.Text(api.ArgText(question, "steps")))) {
			if n > 0 && n <= count { // the steps follow a heading
				line = "  " + s.ErrStyles().Sign(theme.Severe, strings.TrimSpace(line))
			}
			s.Notify("%s", strings.TrimSuffix(line, "\n"))
		}

		const text i18n.Text = "This will %s in %s. To do it, type %[2]s: "
		fmt.Fprint(s.Err, s.Clean(s.Text(text, api.ArgText(question, "action"), environment)))
		return cli.ReadLine(ctx, terminal, nil)
	}
}
