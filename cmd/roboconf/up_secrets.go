package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/roboconf/workbench/internal/shellword"
)

// askSecrets asks for the secrets that the host of the manager lacks. Without a terminal it returns how to store them,
// because no machine can start without them.
func (u *upRun) askSecrets(ctx context.Context, names []string) error {
	s, of := u.out.s, selector{} // the secrets of this host serve all its deployments
	if managerHost(u.dir, u.environment) != "" {
		of = u.out.of
	}
	names, err := shareSealingKeys(ctx, u.c, names)
	if err != nil {
		return err
	}
	var missing []string
	for _, name := range names {
		set := of.commandWith("secret set", shellword.Join(name))
		if terminalOf(s.in) == nil {
			missing = append(missing, set)
			continue
		}
		s.say("the application needs ${secret:%s}, which is not stored yet; %s changes it later", name, set)
		if err := storeSecret(ctx, s, u.c, name); err != nil {
			return err
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("its machines need secrets that are not stored yet; store them first:\n  %s",
			strings.Join(missing, "\n  "))
	}
	return nil
}
