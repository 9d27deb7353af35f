package designs

import (
	"cmp"
	"context"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/capacity"
	"github.com/roboconf/workbench/simulator/capacity/stored"
	"github.com/roboconf/workbench/simulator/compare"
	"github.com/roboconf/workbench/simulator/weak"
)

// Options say how both designs are analysed.
type Options struct {
	Environment  string // "" for the lab
	Seed         uint64
	MaxInstances int // see weak.Options
	Capacity     capacity.Options
	// ReadLimits returns the limits of the rules of the application in a folder. It may be nil.
	ReadLimits func(dir string) (manager.SetLimits, error)
	// Prices is nil if prices are not known.
	Prices PriceFunc
}

// PriceFunc returns what the application with the given files costs in an environment that is declared in dir. For the
// environment "", it returns estimates from the stored prices. It sends no request.
type PriceFunc func(dir string, files fs.FS, environment string, s *weak.Subject, r *weak.Report) []weak.Price

// Compare analyses two designs and compares them. Each name is a folder, a git revision, or "" for the working files.
// It changes nothing in the project or its repository.
func (p Project) Compare(ctx context.Context, nameA, nameB string, o Options) (*compare.Comparison, error) {
	a, err := p.open(ctx, nameA)
	if err != nil {
		return nil, err
	}
	defer a.close()

	b, err := p.open(ctx, nameB)
	if err != nil {
		return nil, err
	}
	defer b.close()

	if o.Environment != "" && !a.hasEnvironment(o.Environment) && !b.hasEnvironment(o.Environment) {
		return nil, unknownEnvironmentError(o.Environment, environmentsOf(a, b))
	}

	first := &analysis{Options: o, source: a, other: b, letter: "A"}
	second := &analysis{Options: o, source: b, other: a, letter: "B"}
	for _, one := range []*analysis{first, second} { // both are loaded before the slow part
		if err := one.load(); err != nil {
			return nil, i18n.Errorf("%s: %w", one.name, err)
		}
	}

	for _, one := range []*analysis{first, second} {
		one.isSameApplication = first.loaded.App.Descriptor.Name == second.loaded.App.Descriptor.Name
		if err := one.run(ctx); err != nil {
			return nil, cmp.Or(ctx.Err(), i18n.Errorf("%s: %w", one.name, err))
		}
	}

	notes := slices.Concat(first.notes, second.notes)
	if len(first.subject.Accepted)+len(second.subject.Accepted) > 0 {
		notes = append(notes, "All rules count as accepted; a deployment needs roboconf do accept rules.")
	}

	return compare.Of(&first.design, &second.design, notes...), nil
}

// environmentsOf returns the sorted names of the environments that either design has.
func environmentsOf(a, b *source) []string {
	names := append(config.Names(a.files, config.Environments), config.Names(b.files, config.Environments)...)
	slices.Sort(names)

	return slices.Compact(names)
}

func unknownEnvironmentError(name string, known []string) error {
	if known == nil {
		return i18n.Errorf("neither design has an environment %s; roboconf env add creates one", name)
	}
	return i18n.Errorf("neither design has an environment %s; they have: %s", name, strings.Join(known, ", "))
}

// analysis is the work on one of the two designs.
type analysis struct {
	Options
	*source
	other  *source
	letter string

	// isSameApplication is set if both designs have the same name. Otherwise equal names of services mean nothing.
	isSameApplication bool

	loaded  *load.Result
	subject *weak.Subject
	design  compare.Design
	notes   []i18n.Text
}

// load reads and checks the model. All its rules count as accepted, because they are a part of the design.
func (an *analysis) load() (err error) {
	var problems []diag.Problem
	an.loaded, problems = check.Dir(an.files, load.Options{})
	if k := slices.IndexFunc(problems, check.Blocks); k >= 0 {
		return i18n.Errorf("its files have errors, so it cannot be simulated. The first one is:\n%s",
			diag.Translatable(problems[k].Text))
	}

	isInPrices := func(p diag.Problem) bool { return path.Dir(p.Place.File) == config.Prices && p.Level() == diag.Severe }
	if k := slices.IndexFunc(problems, isInPrices); k >= 0 {
		an.notes = append(an.notes, i18n.Textf("A price list of %s is not used, because it has an error: %s",
			an.letter, diag.Translatable(problems[k].Text)))
	}

	o := weak.Options{Environment: an.Environment, Seed: an.Seed, MaxInstances: an.MaxInstances}
	for _, r := range simulator.Rules(an.loaded.App.Scripts) {
		o.Accepted = append(o.Accepted, r.Name.Text)
	}

	if an.ReadLimits != nil {
		if o.Limits, err = an.ReadLimits(an.dir); err != nil {
			return err
		}
	}

	files, _ := an.filesFor(an.Environment, an.other)
	an.subject, err = weak.Read(files, an.loaded, o)

	return err
}

// run fills in the design.
func (an *analysis) run(ctx context.Context) (err error) {
	an.design = compare.Design{Label: an.label, Machines: an.subject.MachineCount(), Services: an.subject.Services}
	if an.revision != nil {
		an.design.Commit = an.revision.Commit
	}

	if an.design.Report, err = an.subject.Analyze(ctx); err != nil {
		return err
	}

	an.addPrices()
	if an.Environment != "" {
		an.noteIfBorrowed(an.Environment)
	}

	return an.predictCapacity(ctx)
}

func (an *analysis) noteIfBorrowed(environment string) {
	if !an.hasEnvironment(environment) {
		an.notes = append(an.notes,
			i18n.Textf("%s has no environment %s, so that of the other design is used.", an.letter, environment))
	}
}

// addPrices adds the price in the chosen environment to the report. For the lab, it adds the prices in the environments
// of both designs, or estimates if none of those has a price.
func (an *analysis) addPrices() {
	if an.Prices == nil {
		return
	}

	r := an.design.Report
	priceIn := func(environment string) []weak.Price {
		files, dir := an.filesFor(environment, an.other)
		return an.Prices(dir, files, environment, an.subject, r)
	}

	if an.Environment != "" {
		r.Prices = priceIn(an.Environment)
		return
	}

	for _, name := range environmentsOf(an.source, an.other) {
		if list := priceIn(name); len(list) > 0 && list[0].Currency != "" {
			r.Prices = append(r.Prices, list...)
			an.noteIfBorrowed(name)
		}
	}

	if r.Prices == nil {
		r.Prices = priceIn("")
	}
}

// predictCapacity uses the design's own load test, or else that of the other design of the same application. The
// prediction marks the services whose code differs from what was measured.
func (an *analysis) predictCapacity(ctx context.Context) error {
	measurement, err := stored.Read(an.files)
	if err != nil {
		return err
	}

	if measurement == nil && an.isSameApplication {
		measurement, _ = stored.Read(an.other.files) // the analysis of the other design reports an error
		if measurement != nil {
			an.notes = append(an.notes,
				i18n.Textf("%s has no load test, so its capacity is predicted from that of the other design.", an.letter))
		}
	}

	if measurement != nil {
		if err := an.exportCode(ctx); err != nil {
			return err
		}
	}

	files, _ := an.filesFor(an.Environment, an.other)
	project := stored.Project{Dir: an.dir, Files: files, Loaded: an.loaded, Subject: an.subject}
	an.design.Capacity, err = project.Predict(ctx, measurement, an.Capacity)

	return err
}
