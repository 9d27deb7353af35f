package deployment

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/target"
)

// Planned returns the deployment of an application, or the one that its first deployment would make.
// Of the options it uses Root, Source, Domain, Environment, Target, Machines, Recipes and Progress.
func Planned(ctx context.Context, o Options, name string) (Record, error) {
	source, err := absolute(o.Source)
	if err != nil {
		return Record{}, err
	}

	dir, err := folderFor(o.Root, o.Domain, source, o.Environment)
	if err != nil {
		return Record{}, err
	}

	f, err := o.Host().read(dir)
	if errors.Is(err, fs.ErrNotExist) {
		f = Record{Dir: dir, platforms: o.Platforms}
		f.Domain = o.newDomain(name, source)
		f.Machines, f.Recipes = o.firstChoice(ctx)
		f.Environment = o.Environment
		f.Target = o.Target
	} else if err != nil {
		return f, err
	}

	f.Application = Application{Name: name, Source: source}
	f.unadmitted = o.Unadmitted
	return f, nil
}

// Retargets reports whether the options have other targets than a deployment.
func (o Options) Retargets(f Record) bool { return o.Target != nil && !maps.Equal(o.Target, f.Target) }

// settings returns a text that changes with the files that a manager reads while it runs.
func (f *Record) settings() string {
	own, _ := release.FilesDigest(filepath.Join(f.Source, ".roboconf")) // the plan reports files that cannot be read
	return own + f.context(nil)
}

// Preview returns the plan that a manager with these options makes, without one. It changes nothing. The options are
// those of Planned, and Draft.
func Preview(ctx context.Context, o Options, w release.Wanted) (Plan, error) {
	f, err := o.Host().FindFolder(o.Source, o.Environment)
	if !errors.Is(err, api.ErrNoDeployment) {
		var c Plan
		if err == nil {
			c, err = f.preview(ctx, o, w)
		}

		if f.Dir == "" || !f.Vanished(ctx, err) {
			return c, err
		}
	}

	name, err := nameOf(cmp.Or(o.Draft, o.Source))
	if err == nil {
		f, err = Planned(ctx, o, name)
	}

	if err != nil {
		return Plan{}, err
	}

	return f.previewFor(ctx, o, api.App{}, w)
}

// preview is Preview for a deployment that exists.
func (f Record) preview(ctx context.Context, o Options, w release.Wanted) (Plan, error) {
	if err := f.CheckOptions(o.Machines, o.Recipes); err != nil {
		if target.OnOneServer(o.Target) && !target.OnOneServer(f.Target) {
			err = api.ErrRefused.Errorf("%s", environment.LineAdded(f.Environment))
		}
		return Plan{}, err
	}

	app, err := f.App(ctx)
	if err != nil {
		return Plan{}, err
	}

	if app.Requested == nil && f.Platform().Containers { // after an older manager, the next one shows the whole plan
		app.Requested, _ = client.Get(ctx, f.Manager(), api.GetRequested, api.None{})
	}

	next := f
	next.retargeted = o.Retargets(f)
	next.unadmitted = o.Unadmitted
	next.pushing = w.BringsSettings()

	if o.Target != nil {
		next.Target = o.Target
	}

	c, err := next.previewFor(ctx, o, app, w)
	next.Source = cmp.Or(o.Draft, f.Source)
	c.retargeted, c.settings = o.Retargets(f), o.Draft != "" && f.settings() != next.settings()

	if reason := f.lostAgents(next, app); reason != "" {
		c.Blockers = append(c.Blockers, reason)
	}

	now := time.Now()
	if reason := f.earlyRemoval(next, app, now); reason != "" {
		c.Blockers = append(c.Blockers, reason)
	} else if c.Empty() && c.retargeted {
		notes, _ := next.previewExpiry(now)
		c.Notes = slices.Concat(c.Notes, planline.Notes(f.endedNotes(app, now)), notes)
	}

	return c, err
}

// previewFor compares an application with the files of the options.
func (f Record) previewFor(ctx context.Context, o Options, app api.App, w release.Wanted) (Plan, error) {
	f.programs = o.Programs()
	f.pushing = w.BringsSettings()

	source := f.Source
	inspected := f
	if o.Draft != "" { // files that targets name, such as agents, may only be in the draft so far
		f.Source = o.Draft
		f.draftOf = source

		inspected.Target = maps.Clone(f.Target)
		for key, value := range f.Target {
			if file, below := strings.CutPrefix(value, source+"/"); below {
				inspected.Target[key] = filepath.Join(o.Draft, file)
			}
		}
	}

	files, t, err := f.readWanted(w, app)
	if err != nil {
		return Plan{}, err
	}

	where := inspected.openProvider(nil)
	defer where.Close()

	c, err := f.makePlan(ctx, where, t, app, files)
	if err == nil && f.retargeted { // the manager reaches the machines that exist by the new targets too
		f.inspect(ctx, where, &c, api.App{})
	}
	if err == nil {
		err = f.complete(ctx, &c, o.Trust, source, files)
	}

	return c, err
}

// readWanted reads the files that the deployment should have.
func (f *Record) readWanted(w release.Wanted, app api.App) (files release.Choice, t *template.Template, err error) {
	if files, err = f.Releases().Choose(w, app, f.Source); err == nil {
		t, err = template.Read(files.Dir)
	}

	if err == nil {
		t, err = f.completed(t, files.Dir)
	}
	if err == nil {
		t, err = f.withRevisions(t, &files)
	}
	if err == nil {
		files.Compare(t, app)
	}

	return files, t, err
}

// complete adds what a plan needs from the user, and how its files relate to the releases.
func (f *Record) complete(
	ctx context.Context, c *Plan, trusted trust.Store, source string, files release.Choice,
) (err error) {
	c.Dir, c.release, c.missing = files.Dir, files, f.missingSecrets(c.secrets)

	if r := files.Target; r != nil {
		c.version = &api.AppVersion{Release: r.Number, Applied: r.Applied, By: r.By, Plan: r.Plan}
		c.Notes = append(slices.Clip(c.Notes), planline.Notef(returnNote(*c.version)))
		if r.Result == api.ReleaseFailed || r.Result == api.ReleaseAborted {
			c.Notes = append(c.Notes, planline.Warningf(r.Outcome()))
		}
	}

	c.Notes = slices.Concat(c.Notes, c.rolloutNotes(), f.pushNotes(ctx, *c))
	f.planRollback(c, files)
	f.compareWithCurrent(c, files)
	c.untrusted, err = trusted.Missing(source, c.Uses)

	return err
}

// returnNote says which release a plan returns to.
func returnNote(v api.AppVersion) i18n.Text {
	if v.Plan == "" {
		return i18n.Textf("this returns to release %d, the version of %s", v.Release, v.Time())
	}
	return i18n.Textf("this returns to release %d, the version of %s, applied by %s with the plan %s",
		v.Release, v.Time(), v.By, v.Plan)
}
