package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api/client"
)

// askSecrets asks for the secrets that the host of the manager lacks. Without a terminal it returns how to store them,
// because no machine can start without them.
func askSecrets(ctx context.Context, s streams, c *client.Client, of selector, names []string) error {
	var missing []string
	for _, name := range names {
		if terminalOf(s.in) == nil {
			missing = append(missing, of.commandWith("secret set", shellword.Join(name)))
			continue
		}
		s.say("a machine needs a secret that is not stored yet")
		if err := storeSecret(ctx, s, c, name); err != nil {
			return err
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("its machines need secrets that are not stored yet; store them first:\n  %s",
			strings.Join(missing, "\n  "))
	}
	return nil
}
