package up

import (
	"context"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/imaging"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
)

// askSecrets asks the user for the secrets that the manager's host lacks, and stores them. Without a terminal, it
// returns an error that says how to store them, because no machine can start without them.
func (u *runner) askSecrets(ctx context.Context, names []string) error {
	s := u.out.streams

	names, err := imaging.ShareSealingKeys(ctx, u.client, names)
	if err != nil {
		return err
	}

	var missing []string
	for _, name := range names {
		set := u.secretSetCommand(u.out.selector, name)

		if cli.TerminalOf(s.In) == nil {
			missing = append(missing, set)
			continue
		}

		s.Notify("the application needs ${secret:%s}, which is not stored yet; %s changes it later", name, set)

		if err := (reach.Secrets{Client: u.client}).Ask(ctx, s, name); err != nil {
			return err
		}
	}

	if len(missing) > 0 {
		return i18n.Errorf("its machines need secrets that are not stored yet; store them first:\n  %s",
			strings.Join(missing, "\n  "))
	}

	return nil
}

// secretSetCommand returns the command line that stores a secret for this deployment only.
func (o options) secretSetCommand(selector appdir.Selector, name string) string {
	if o.environment == "" {
		return selector.CommandWith("secret set", shellword.Join("--lab", name))
	}
	return selector.CommandWith("secret set", shellword.Join(name))
}

// untrustedError returns the error for a plan that needs a permission when there is no terminal. It says how to allow
// the marked lines of the plan.
func (o options) untrustedError(needed *trust.Needed, selector appdir.Selector, p api.Plan) error {
	err := i18n.Errorf("%w; check the lines marked ! in the plan, "+
		"then allow them with --trust or roboconf trust add", needed)
	if o.environment != "" {
		err = i18n.Errorf("%w; check the lines marked ! in the plan, then allow them with --trust, or in advance "+
			"with %s; with a token, both need the role admin", needed, selector.Command("trust add"))
	}

	for _, name := range p.Missing {
		if !secret.IsSealingKey(name) {
			err = i18n.Errorf("%w\n%s is not stored yet, and needs no permission after: %s", err, name,
				o.secretSetCommand(selector, name))
		}
	}

	return err
}
