package deployment

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"strings"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// Preview returns what the first deployment of a folder on this host creates, with the targets in its files. It changes
// nothing. Of the options it uses Root, Source, Machines, Recipes and Tell.
func Preview(ctx context.Context, o Options) (Plan, []template.Target, error) {
	t, err := ReadTemplate(o.Source, o.Environment)
	if err != nil {
		return Plan{}, nil, err
	}
	f, err := Planned(ctx, o, t.Name)
	if err != nil {
		return Plan{}, nil, err
	}
	where := f.infrastructure(nil)
	defer where.close()
	c, err := f.makePlan(ctx, where, t, managerd.App{}, false)
	return c, t.Targets, err
}

// Planned returns the deployment of an application, or the one that its first deployment would make. The options are those of
// Foresee.
func Planned(ctx context.Context, o Options, name string) (Record, error) {
	source, err := absolute(o.Source)
	if err != nil {
		return Record{}, err
	}
	dir, err := folderFor(o.Root, o.Domain, source, o.Environment)
	if err != nil {
		return Record{}, err
	}
	f, err := o.host().read(dir)
	if errors.Is(err, fs.ErrNotExist) {
		f = Record{Dir: dir, platforms: o.Platforms}
		f.Domain = domainOf(o.Root, cmp.Or(o.Domain, In(source, o.Environment)))
		f.Machines, f.Recipes = o.firstChoice(ctx)
		f.Environment, f.Target = o.Environment, o.Target
		if f.Machines == Containers {
			f.Engine = f.Target[EndpointKey]
		}
	} else if err != nil {
		return f, err
	}
	f.Application, f.unadmitted = Application{Name: name, Source: source}, o.Unadmitted
	return f, nil
}

// ReadPlan returns what roboconf up would do with a folder. It changes nothing. The options are those of Foresee, and
// Restart.
func ReadPlan(ctx context.Context, o Options) (api.Plan, error) {
	if o.Draft != "" {
		p, err := ReadForecast(ctx, o)
		return p.Plan, err
	}
	name, err := nameOf(o.Source)
	if err != nil {
		return api.Plan{}, err
	}
	source, err := absolute(o.Source)
	if err != nil {
		return api.Plan{}, err
	}
	dir, err := folderFor(o.Root, o.Domain, source, o.Environment)
	if err != nil {
		return api.Plan{}, err
	}
	f, err := o.host().read(dir)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !f.has(source) {
		c, _, err := Preview(ctx, o)
		return c.Summary(name), err
	}
	f = f.chosen(source)
	if err == nil {
		err = f.CheckOptions(o.Machines, o.Recipes)
	}
	if err != nil {
		return api.Plan{}, err
	}
	if o.Retargets(f) {
		p, err := f.forecast(ctx, o)
		return p.Plan, err
	}
	var p api.Plan
	err = f.askOrRead(ctx, getPlan, planQuery{Restart: o.Restart}, func(part json.RawMessage) error { return json.Unmarshal(part, &p) }, func() error {
		app, err := f.storedApp(name)
		if err == nil {
			where := f.infrastructure(nil)
			defer where.close()
			p, err = f.plan(ctx, where, app, name, o.Restart)
		}
		return err
	})
	if f.vanished(ctx, err) {
		return ReadPlan(ctx, o)
	}
	return p, err
}

// Retargets reports whether the options have other targets than a deployment.
func (o Options) Retargets(f Record) bool { return o.Target != nil && !maps.Equal(o.Target, f.Target) }

// Forecast is the plan that a manager makes once it has other targets or files.
type Forecast struct {
	Proposal
	// Settings is set if the draft has other settings than those that the manager reads while it runs.
	Settings bool `json:"settings,omitempty"`
}

// ReadForecast returns the plan for a deployment with the targets and the draft of the options. It changes nothing.
func ReadForecast(ctx context.Context, o Options) (Forecast, error) {
	if _, err := nameOf(cmp.Or(o.Draft, o.Source)); err != nil {
		return Forecast{}, err
	}
	f, err := o.host().Find(In(o.Source, o.Environment))
	if err == nil {
		err = f.CheckOptions(o.Machines, o.Recipes)
	}
	if err != nil {
		return Forecast{}, err
	}
	return f.forecast(ctx, o)
}

func (f Record) forecast(ctx context.Context, o Options) (Forecast, error) {
	app, err := f.deployed(ctx)
	if err != nil {
		return Forecast{}, err
	}
	next := f
	next.Source, next.Target, next.unadmitted = cmp.Or(o.Draft, f.Source), o.Target, o.Unadmitted
	t, err := ReadTemplate(next.Source, f.Environment)
	if err != nil {
		return Forecast{}, err
	}
	inspected := next // files that targets name, such as agents, may only be in the draft so far
	inspected.Target = maps.Clone(o.Target)
	for key, value := range o.Target {
		if file, below := strings.CutPrefix(value, o.Source+"/"); below && o.Draft != "" {
			inspected.Target[key] = filepath.Join(next.Source, file)
		}
	}
	where := inspected.infrastructure(nil)
	defer where.close()
	c, err := next.makePlan(ctx, where, t, app, o.Restart)
	p := Forecast{Proposal: Proposal{Plan: c.Summary(f.Name), Doable: c.Doable(), HostUses: c.Uses}}
	p.Retargeted, p.Settings = o.Retargets(f), o.Draft != "" && f.settings() != next.settings()
	now := time.Now()
	if why := f.earlyRemoval(next, app, now); why != "" {
		p.Blockers, p.Lines = append(p.Blockers, why), append(p.Lines, "refused: "+why)
	} else if p.Empty && p.Retargeted {
		notes, _ := next.previewExpiry(now)
		p.Notes, p.Lines = append(p.Notes, notes...), append(p.Lines, notes...)
	}
	return p, err
}

// settings returns a text that changes with the files that a manager reads while it runs.
func (f *Record) settings() string {
	own, _ := filesDigest(filepath.Join(f.Source, ".roboconf")) // the plan reports files that cannot be read
	return own + f.context(nil)
}

// plan compares a deployment with its files, without storing them.
func (f *Record) plan(ctx context.Context, where infrastructure, app managerd.App, name string, restart bool) (api.Plan, error) {
	t, err := ReadTemplate(f.Source, f.Environment)
	if err != nil {
		return api.Plan{}, err
	}
	c, err := f.makePlan(ctx, where, t, app, restart)
	return c.Summary(name), err
}

// sendPlan answers ReadPlan and Propose.
func (s *Running) sendPlan(ctx context.Context, q planQuery, send func(any) error) error {
	from, err := s.wanted(q.Back)
	if err != nil {
		return err
	}
	t, err := ReadTemplate(from, s.Environment)
	if err != nil {
		return err
	}
	f := s.Current()
	c, err := f.makePlan(ctx, s.infrastructure, t, s.present(), q.Restart)
	if err != nil {
		return err
	}
	p := Proposal{Doable: c.Doable(), HostUses: c.Uses, Secrets: s.Secrets(c), Unused: s.Unused(c)}
	if q.Back {
		if p.Version, err = s.versionIn(from); err != nil {
			return err
		}
		c.Notes = append(c.Notes, p.Version.Note())
	}
	p.Plan = c.Summary(s.Name)
	return send(p)
}
