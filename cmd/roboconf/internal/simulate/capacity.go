package simulate

import (
	"cmp"
	"context"

	"github.com/roboconf/workbench/catalogue/harden"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appfiles"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/simulator/capacity"
	"github.com/roboconf/workbench/simulator/capacity/stored"
	"github.com/roboconf/workbench/simulator/weak"
	"github.com/roboconf/workbench/workflow/loadrun"
)

// capacityOptions are the flags of what-if that ask for a prediction of the capacity.
type capacityOptions struct {
	rate  string
	cores float64
}

var errCores = i18n.Errorf("--cores needs a number of cores, such as 4")

// isSet reports whether one of the flags is given.
func (o capacityOptions) isSet() bool { return o != capacityOptions{} }

// parse checks the flags and returns them as the options of a prediction.
func (o capacityOptions) parse() (options capacity.Options, err error) {
	const maxCores = 1e6

	if isValid := o.cores >= 0 && o.cores <= maxCores; !isValid {
		return options, errCores
	}

	options.Cores = o.cores
	if o.rate != "" {
		options.Rate, err = loadrun.ParseRate(o.rate)
	}

	return options, err
}

// predict returns the capacity of a project according to its stored measurement.
func (o capacityOptions) predict(ctx context.Context, project stored.Project) (*capacity.Prediction, error) {
	options, err := o.parse()
	if err != nil {
		return nil, err
	}

	measurement, err := stored.Read(project.Files)
	if err != nil {
		return nil, err
	}

	return project.Predict(ctx, measurement, options)
}

// run prints the capacity of an application. It only reads files.
func (o capacityOptions) run(ctx context.Context, s cli.Streams, named, format string) error {
	dir, name := deployment.SplitReference(cmp.Or(named, appdir.Current()))
	if name != "" {
		if _, err := environment.Read(workspace.ProjectOf(dir), name); err != nil {
			return err
		}
	}

	project, err := openProject(s, dir, weak.Options{Environment: name})
	if err != nil {
		return err
	}

	defer warnIfOutdated(ctx, s, dir) // after the report, where it stays in view

	prediction, err := o.predict(ctx, project)
	if err != nil {
		return err
	}

	if format == "json" {
		return cli.WriteJSON(s.Out, prediction, "")
	}

	p := page{Streams: s}
	p.addCapacity(prediction)

	return p.flush()
}

// openProject reads the application in a folder, and prints its errors if it has any.
func openProject(s cli.Streams, dir string, o weak.Options) (stored.Project, error) {
	if _, _, err := appfiles.LoadRunnable(s, dir); err != nil {
		return stored.Project{}, err
	}

	ws, err := workspace.Open(workspace.ProjectOf(dir))
	if err != nil {
		return stored.Project{}, err
	}

	app := harden.Application{Dir: ws.Dir(), Snapshot: ws.Snapshot()}
	app.Subject, err = harden.Subject(app.Snapshot, o)

	return projectOf(app), err
}

func projectOf(app harden.Application) stored.Project {
	return stored.Project{Dir: app.Dir, Files: app.Snapshot.FS, Loaded: app.Snapshot.Result, Subject: app.Subject}
}

// addCapacity adds a whole prediction.
func (p *page) addCapacity(prediction *capacity.Prediction) {
	p.addLines(0, prediction.Title())
	p.addLines(0, prediction.Verdict()...)

	if prediction.Measured != nil {
		p.addCapacityTable(prediction)
	}

	p.addParagraph(prediction.Advice()...)
	p.addParagraph(prediction.Notes()...)

	if prediction.Measured != nil {
		p.addLines(0, prediction.Measured.Words())
	}
}

func (p *page) addCapacityTable(prediction *capacity.Prediction) {
	p.lines = append(p.lines, "")
	p.lines = append(p.lines, prediction.TableLines(func(t i18n.Text) string { return p.Text(t) }, cell.Width)...)
}
