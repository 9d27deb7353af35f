package scaffold

import (
	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/internal/i18n"
)

// withListing returns the choices with the files that COMPOSE_FILE currently selects. Files named with --from take
// precedence, as with docker compose -f.
//
// The files that a shell has selected are remembered. Otherwise the next command in another terminal would report the
// model as outdated, and offer to remove the services of these files.
func (b baseline) withListing(root string, listing compose.Listing) (baseline, error) {
	if len(b.From) > 0 {
		b.ShellFiles = nil
		return b, nil
	}

	if len(listing.Files) == 0 && !listing.FromShell {
		b.listed = b.ShellFiles
		return b, b.checkShellFiles(root)
	}

	b.listed = listing.Files
	b.ShellFiles = nil
	if listing.FromShell {
		b.ShellFiles = listing.Files
	}

	return b, listing.Check(root)
}

// checkShellFiles returns an error if a remembered file no longer exists.
func (b baseline) checkShellFiles(root string) error {
	for _, name := range b.ShellFiles {
		if (compose.Listing{Files: []string{name}}).Check(root) != nil {
			return i18n.Errorf("%s, which COMPOSE_FILE named at the last init, is not a file; "+
				"set the variable again, or run: roboconf init --reset", name)
		}
	}
	return nil
}
