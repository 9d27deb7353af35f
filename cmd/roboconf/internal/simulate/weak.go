package simulate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/catalogue/harden"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appfiles"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/offsite"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/simulator/capacity"
	"github.com/roboconf/workbench/simulator/weak"
)

// weakOptions are the flags of what-if, most of which concern the search for weak points.
type weakOptions struct {
	all, deployed bool
	fix, backup   string
	format        string
	seed          uint64
	capacity      capacityOptions
}

// The time of the analysis grows with the number of instances, times the number that each loss affects.
const (
	maxAnalyzedInstances  = 5000 // larger applications are refused
	slowAnalysisInstances = 1000 // the user is warned about larger applications
)

// wantsWeakPoints reports whether the flags ask for the analysis of weak points, and not for the simulation of one
// change.
func (o weakOptions) wantsWeakPoints() bool { return o.all || o.fix != "" }

// run analyzes the weak points of an application. It prints the report, or writes the fix that --fix names.
func (o weakOptions) run(ctx context.Context, s cli.Streams, h *reach.Host, named string) error {
	options := weak.Options{Seed: o.seed, MaxInstances: maxAnalyzedInstances}
	dir, lastBackup, err := o.readDeployment(ctx, h, named, &options)
	if err != nil {
		return err
	}
	loaded, settings, err := appfiles.LoadRunnable(s, dir)
	if err != nil {
		return err
	}

	defer warnIfOutdated(ctx, s, dir) // after the report, where it stays in view

	count, err := options.CheckSize(loaded)
	if err != nil {
		return err
	}
	if count > slowAnalysisInstances {
		s.Notify("simulating the loss of each of %d instances; this can take several minutes", count)
	}

	options.Limits = settings.Limits
	ws, err := workspace.Open(workspace.ProjectOf(dir))
	if err != nil {
		return err
	}
	app := harden.Application{Dir: ws.Dir(), Snapshot: ws.Snapshot()}
	app.Subject, err = harden.Subject(app.Snapshot, options)
	if err != nil {
		return err
	}
	r, err := app.Subject.Analyze(ctx)
	if err != nil {
		return err
	}
	if r.Backup != nil {
		r.Backup.Last = lastBackup
	}
	r.Fixes, r.Prices = app.Fixes(ctx, r), h.Prices(ws.Dir(), app.Subject, r)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case o.fix != "":
		return o.applyFix(ctx, s, app, r)
	}

	return o.printReport(ctx, s, app, r)
}

// printReport prints the weak points, and then the capacity if it was measured or asked for.
func (o weakOptions) printReport(ctx context.Context, s cli.Streams, app harden.Application, r *weak.Report) error {
	prediction, err := o.capacity.predict(ctx, projectOf(app))
	switch {
	case err != nil && (o.capacity.isSet() || ctx.Err() != nil):
		return err
	case err != nil: // the weak points are still of use
		s.Notify("warning: %s", err)
	case prediction.Measured == nil && !o.capacity.isSet():
		prediction = nil
	}

	if o.format == "json" {
		return cli.WriteJSON(s.Out, struct {
			*weak.Report
			Throughput *capacity.Prediction `json:"throughput,omitempty"`
		}{r, prediction}, "")
	}

	p := page{Streams: s}
	p.addReport(r)

	if prediction != nil {
		p.lines = append(p.lines, "")
		p.addCapacity(prediction)
	}

	return p.flush()
}

// readDeployment adds the facts that only a deployment knows to the options in to. It returns the folder of the
// application and the time of its last backup. An environment is only queried with --deployed, because that may need
// the network.
func (o weakOptions) readDeployment(
	ctx context.Context, h *reach.Host, named string, to *weak.Options,
) (dir string, lastBackup time.Time, err error) {
	what := cmp.Or(named, appdir.Current())
	if o.deployed && o.fix == "" {
		if what, err = h.ChooseReference(named); err != nil {
			return "", lastBackup, err
		}
	}

	dir, to.Environment = deployment.SplitReference(what)
	if to.Environment != "" && !o.deployed {
		_, err = environment.Read(workspace.ProjectOf(dir), to.Environment)
		return dir, lastBackup, err
	}

	d, err := h.FindDeployed(ctx, what)
	if errors.Is(err, api.ErrNoDeployment) && !o.deployed {
		return dir, lastBackup, nil
	} else if err != nil {
		return "", lastBackup, err
	}

	view, err := d.View(ctx)
	to.Accepted = weak.Accepted(view.App.Automation)
	if err != nil || to.Environment == "" {
		return d.Source, lastBackup, err
	}

	status, err := d.Status(ctx)
	if status.Backup != nil && status.Backup.Place != "" {
		lastBackup = status.Backup.Last
	}

	to.NoBackupYet = lastBackup.IsZero()
	return d.Source, lastBackup, err
}

// applyFix writes the fix that --fix names into the files of the application, and prints what it has changed.
func (o weakOptions) applyFix(ctx context.Context, s cli.Streams, app harden.Application, r *weak.Report) error {
	var names []string
	for _, f := range r.Fixes {
		names = append(names, f.Name)
	}

	at := slices.Index(names, o.fix)
	switch {
	case names == nil:
		return i18n.Errorf("no fix helped in the simulation")
	case at < 0:
		return i18n.Errorf("%s is not one of the fixes that help: %s", o.fix, strings.Join(names, ", "))
	case (r.Fixes[at].Remedy == weak.AddBackup) != (o.backup != ""):
		return i18n.Errorf("--fix backup and --backup PLACE must be used together")
	}

	app.IsBackupPlace = func(address string) bool {
		_, err := offsite.ParseStorage(address)
		return err == nil
	}

	files, err := o.writeFix(ctx, app, r.Fixes[at])
	if err != nil {
		return err
	}

	if o.format == "json" {
		return cli.WriteJSON(s.Out, r.Fixes[at], "")
	}

	p := page{Streams: s}
	p.addFix(r.Fixes[at])
	p.addLines(0, i18n.Textf("Written, but not deployed yet: %s", strings.Join(files, ", ")))

	return p.flush()
}

// writeFix edits the files of the application as a fix requires, and returns the names of the changed files.
func (o weakOptions) writeFix(ctx context.Context, app harden.Application, f weak.Fix) (files []string, err error) {
	d, err := edit.Open(app.Dir)
	if err != nil {
		return nil, err
	}

	if err = app.Edit(ctx, d, f, o.backup); err != nil {
		return nil, err
	}

	c, err := d.Finish()
	if err != nil {
		return nil, err
	}

	for _, file := range c.Files {
		if strings.HasPrefix(file.Name, "packages/") {
			file.Name = "packages/"
		}
		files = append(files, file.Name)
	}

	return slices.Compact(files), c.Write(ctx)
}

// page collects lines of output that fit into pageWidth.
type page struct {
	cli.Streams
	lines []string
}

const pageWidth = 80

// addLines wraps the texts and adds them with an indentation. Continuation lines are indented by two more columns.
func (p *page) addLines(indent int, texts ...i18n.Text) {
	for _, text := range texts {
		for k, line := range cell.Wrap(p.Text(text), pageWidth-indent-2) {
			p.lines = append(p.lines, strings.Repeat(" ", indent+2*min(k, 1))+line)
		}
	}
}

// addParagraph adds an empty line followed by the texts, unless there are none.
func (p *page) addParagraph(texts ...i18n.Text) {
	if len(texts) > 0 {
		p.lines = append(p.lines, "")
		p.addLines(0, texts...)
	}
}

// flush prints the collected lines.
func (p *page) flush() error {
	_, err := fmt.Fprintln(p.Cleaned().Out, strings.Join(p.lines, "\n"))
	return err
}

// addReport adds the table of losses, the totals, the fixes and the guesses of a report.
func (p *page) addReport(r *weak.Report) {
	p.addLines(0, i18n.Textf("Weak points of %s %s: %d of %d losses.",
		r.Application, r.Place(), r.Weak(), len(r.Losses)))

	if len(r.Entries) > 0 {
		p.addParagraph(i18n.Textf("What users of %s notice after the loss of:", strings.Join(r.Entries, ", ")))
	} else if len(r.Losses) > 0 {
		p.addParagraph("No port is published for users. What happens after the loss of:")
	}

	guesses := slices.Clone(r.Guesses)
	for k, row := range r.Table(pageWidth, func(t i18n.Text) string { return p.Text(t) }, cell.Wrap) {
		p.lines = append(p.lines, row...)
		p.addLines(6, r.Notes(r.Losses[k])...)
		guesses = append(guesses, r.Losses[k].Guesses...)
	}

	p.addParagraph(r.Totals()...)

	if r.Fixes != nil {
		p.addParagraph("These fixes helped in the simulation. Add --fix NAME to apply one:")
	}

	for _, f := range r.Fixes {
		p.addFix(f)
	}

	if unfixed := r.Unfixed(); unfixed != nil {
		p.addParagraph("No fix removes these. What you can do:")
		p.addLines(2, unfixed...)
	}

	slices.Sort(guesses)
	if len(guesses) > 0 {
		p.addParagraph("Guesses:")
	}

	for _, g := range slices.Compact(guesses) {
		p.addLines(2, r.Explain(g))
	}
}

func (p *page) addFix(f weak.Fix) {
	p.addLines(2, i18n.Textf("%s - %s", f.Name, f.Title()))
	for _, g := range f.Gains {
		p.addLines(6, g.Words())
	}
	p.addLines(6, f.Cautions()...)
}
