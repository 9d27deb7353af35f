package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/charmbracelet/x/term"

	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/shellword"
)

// askSecrets checks that the secrets of the machines are stored. In a terminal it asks for missing ones; otherwise it
// returns how to store them, because no machine can start without them.
func askSecrets(ctx context.Context, s streams, of selector, names []string) error {
	if !calledFromElsewhere() { // the secrets of this host serve all its deployments
		of = selector{}
	}
	if len(names) == 0 {
		return nil
	}
	store, err := secret.Own(os.Getenv)
	if err != nil {
		return err
	}
	f, file := s.in.(*os.File)
	asked := file && term.IsTerminal(f.Fd())
	var missing []string
	for _, name := range names {
		_, err := store.Value(name)
		if errors.Is(err, secret.ErrNone) && asked {
			s.say("a machine needs a secret that is not stored yet")
			var value string
			if value, err = readSecret(ctx, s, name); err == nil {
				err = store.Set(name, value)
			}
		}
		if errors.Is(err, secret.ErrNone) {
			missing = append(missing, of.commandWith("secret set", shellword.Join(name)))
			continue
		}
		if err != nil {
			return err
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("its machines need secrets that are not stored yet; store them first:\n  %s",
			strings.Join(missing, "\n  "))
	}
	return nil
}
