package projects

import (
	"context"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/catalogue/scaffold"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model/debian"
)

// createFromCompose creates an application from a Compose file, and prints what could not be converted.
func (o newOptions) createFromCompose(ctx context.Context, s cli.Streams, dir string) error {
	from := compose.Source{Files: o.compose, Root: dir, Model: dir, Debian: debian.Newest}
	if filepath.Base(dir) == workspace.ModelFolder {
		from.Root = filepath.Join(dir, "..")
	}

	app, err := ReadCompose(ctx, s, from, filepath.Base(dir))
	if err != nil {
		return err
	}

	if err := TranslateCreated(s, dir, scaffold.CreateFromCompose(dir, app, s.Language())); err != nil {
		return err
	}

	for _, line := range s.Texts(scaffold.Summary(app)...) {
		s.Notify("%s", line)
	}

	s.Notify("Created %s. Open it with: roboconf %s", dir, shellword.File(dir))
	return nil
}

// ReadCompose converts Compose files; "-" is the standard input. Ctrl-C cancels, because a file may be a pipe without a
// writer; the pending read continues in the background.
func ReadCompose(ctx context.Context, s cli.Streams, from compose.Source, name string) (*compose.Application, error) {
	from.Stdin = s.In
	from.LookupEnv = os.LookupEnv

	var app *compose.Application
	failed, err := cli.Interruptible(ctx, func() (err error) {
		app, err = compose.ReadFrom(ctx, from, name)
		return err
	})
	if err != nil {
		return nil, err // the pending read still uses app
	}

	return app, failed
}
