package up

import (
	"context"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/imaging"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
)

// askSecrets asks for the secrets that the host of the manager lacks. Without a terminal it returns how to store them,
// because no machine can start without them.
func (u *runner) askSecrets(ctx context.Context, names []string) error {
	s, of := u.out.s, appdir.Selector{} // the secrets of this host serve all its deployments
	if reach.ManagerHost(u.dir, u.environment) != "" {
		of = u.out.of
	}
	names, err := imaging.ShareSealingKeys(ctx, u.c, names)
	if err != nil {
		return err
	}
	var missing []string
	for _, name := range names {
		set := of.CommandWith("secret set", shellword.Join(name))
		if cli.TerminalOf(s.In) == nil {
			missing = append(missing, set)
			continue
		}
		s.Say("the application needs ${secret:%s}, which is not stored yet; %s changes it later", name, set)
		if err := reach.StoreSecret(ctx, s, u.c, name); err != nil {
			return err
		}
	}
	if len(missing) > 0 {
		return i18n.Errorf("its machines need secrets that are not stored yet; store them first:\n  %s",
			strings.Join(missing, "\n  "))
	}
	return nil
}
