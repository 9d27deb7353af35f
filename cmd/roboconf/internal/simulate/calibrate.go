package simulate

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appfiles"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/simulator/calibrate"
	"github.com/roboconf/workbench/simulator/calibrate/history"
	"github.com/roboconf/workbench/simulator/profile"
)

// CalibrateCommand returns roboconf calibrate.
func CalibrateCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	at := ""
	cmd := &cobra.Command{
		Use:   "calibrate [DIR|NAME]",
		Short: "Calibrate simulations with real startup times",
		Long: "Measures how long the machines and recipes took in a real deployment, and saves these times in the " +
			"application's .roboconf/profile, which roboconf sim and the workbench use. Only lines with the comment " +
			"\"measured\" are replaced, so your own lines and comments are kept.\n\n" +
			"It prints what has changed, and the startup time that the simulation now predicts.",
		Example: "  roboconf up -d\n  roboconf calibrate\n  roboconf sim",
		Args:    cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			named := appdir.Named(args)
			if at != "" {
				named = deployment.In(appdir.Of(args), at)
			}

			d, err := h.Choose(cmd.Context(), named)
			if err != nil {
				return err
			}

			return calibrateProfile(cmd.Context(), s, d)
		},
	}

	cmd.Flags().StringVar(&at, "at", "", "environment to read the times from; see roboconf env add")
	appdir.CompleteEnvironments(cmd, "at")
	return cmd
}

// calibrateProfile updates the profile of an application with the durations that were measured in its deployment, and
// prints what has changed.
func calibrateProfile(ctx context.Context, s cli.Streams, d reach.Deployed) error {
	st, err := d.Status(ctx)
	if err != nil {
		return err
	}

	if st.Recipes != deployment.Run {
		return i18n.Errorf("calibrate from %s: its recipes are only simulated; run roboconf down, "+
			"then roboconf up --recipes run", d.Name)
	}

	events, err := history.Events(ctx, d.Client)
	if err != nil {
		return err
	}

	learned := calibrate.Learn(events)
	if len(learned) == 0 {
		return i18n.Errorf("calibrate from %s: nothing has started yet", d.Name)
	}

	app, settings, err := appfiles.LoadRunnable(s, d.Source)
	if err != nil {
		return err
	}

	file := filepath.Join(d.Source, ".roboconf", "profile")
	text, form, err := textfile.ReadFile(file)
	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return i18n.Errorf("read %s: %w", file, cli.Cause(err))
	case !form.Readable():
		return i18n.Errorf("read %s: %w", file, textfile.ErrEncoding)
	}

	next, told, err := calibrate.Rewrite(file, text, calibrate.Estimate(app.Graph, learned))
	if err != nil {
		return err
	}

	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return i18n.Errorf("create the folder of the profile: %w", err)
	}

	data, _ := form.Encode(next)
	if err := workspace.ReplaceFile(file, string(data)); err != nil {
		return err
	}

	for _, line := range told {
		s.Print("%s", line)
	}

	if len(told) == 0 {
		s.Print("nothing changed: the profile is up to date")
	}

	p, err := profile.Parse(file, next)
	if err != nil {
		return err
	}

	took, started := calibrate.Started(events)
	before, _ := calibrate.Predict(app, settings.Profile)
	if after, starts := calibrate.Predict(app, p); started && starts {
		s.Print("startup took %s; the simulation now predicts %s instead of %s",
			roundToTenths(took), roundToTenths(after), roundToTenths(before))
	}

	return nil
}

func roundToTenths(d time.Duration) time.Duration { return d.Round(100 * time.Millisecond) }
