// Package harden finds the edits that remove weak points.
package harden

import (
	"context"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/simulator/weak"
)

// Application is a snapshot of an application together with the input of its weak point analysis.
type Application struct {
	Dir      string
	Snapshot *workspace.Snapshot
	Subject  *weak.Subject
	// IsBackupPlace reports whether an address is a valid backup destination. If it is nil, all addresses are valid.
	IsBackupPlace func(string) bool
}

// Subject returns the input of the weak point analysis for a snapshot.
func Subject(snap *workspace.Snapshot, o weak.Options) (*weak.Subject, error) {
	if check.Blocked(snap.Problems) || !snap.Result.HasGraph {
		return nil, i18n.Errorf("the files have errors, so nothing can be simulated")
	}
	return weak.Read(snap.FS, snap.Result, o)
}

// Fixes returns the fixes that improve the weak points of a report in a simulation. Fixes that protect data come first.
func (a Application) Fixes(ctx context.Context, r *weak.Report) (list []weak.Fix) {
	for _, remedy := range []weak.Remedy{
		weak.AddVolume, weak.AddBackup, weak.AddRestart, weak.AddCopy, weak.AddFailover, weak.AddRepair,
	} {
		for _, name := range a.servicesFor(remedy) {
			f := weak.Fix{Name: string(remedy), Remedy: remedy, Service: name}
			if name != "" {
				f.Name += ":" + name
			}
			if ctx.Err() == nil && a.evaluateFix(ctx, r, &f) {
				list = append(list, f)
			}
		}
	}

	return list
}

// maxInnerReplicas is the number of inner services for which a second replica is simulated. Each one reads the whole
// application again, so a large application gets the next ones after these are fixed.
const maxInnerReplicas = 10

// servicesFor returns the names of the services on which a remedy is tried, or only "" if it is for the application.
func (a Application) servicesFor(remedy weak.Remedy) (names []string) {
	if remedy == weak.AddRepair || remedy == weak.AddBackup {
		return []string{""}
	}

	inner := 0
	for _, s := range a.Subject.Services.Services {
		switch {
		case remedy != weak.AddCopy:
		case !a.canReplicate(&s):
			continue
		case !a.Subject.CanBeBalanced(&s):
			inner++
			if inner > maxInnerReplicas {
				continue
			}
		}

		names = append(names, s.Name)
	}

	return names
}

// isCandidate reports whether a fix is worth simulating for a loss, and endangers no data.
func (a Application) isCandidate(r *weak.Report, f weak.Fix, l weak.Loss) bool {
	if f.Service != "" && (l.Kind.IsShared() || !slices.Contains(l.Services, f.Service)) {
		return false
	}

	switch f.Remedy {
	case weak.AddVolume:
		return slices.ContainsFunc(l.Data, func(d weak.Data) bool {
			return d.Service == f.Service && d.Fate == weak.Lost
		})
	case weak.AddBackup:
		losesServerData := l.Kind == weak.Server && l.Loses(weak.Lost)
		return losesServerData && a.Subject.OneServer && r.Backup == nil
	case weak.AddRestart:
		processNeedsHelp := l.Kind == weak.Process && l.NeedsHelp()
		return processNeedsHelp && !l.Unwatched && !a.Subject.Restarts(l)
	case weak.AddFailover:
		return l.Kind == weak.Machine && l.Weak() && edit.IsSingleServer(a.Subject.Services.Named(f.Service))
	case weak.AddCopy:
		return l.Noticed()
	}

	// A repair gives up the disk of any machine that is merely silent, and its rule applies to all environments.
	losesData := func(l weak.Loss) bool { return l.Kind == weak.Machine && l.Loses(weak.Lost) }
	needsRepair := l.Kind == weak.Machine && l.NeedsHelp() && l.OnceAccepted == nil
	return needsRepair && !slices.ContainsFunc(r.Losses, losesData) &&
		!slices.ContainsFunc(a.Subject.Services.Services, a.Subject.HasBareData)
}

// canReplicate reports whether a balancer could share the requests of a service with a second replica. No service on
// its machine may have data, because that service may be replicated too.
func (a Application) canReplicate(s *services.Service) bool {
	sharesData := func(other services.Service) bool {
		return a.Subject.HasData(&other) &&
			slices.ContainsFunc(other.Copies, func(c services.Copy) bool { return c.Machine == s.Copies[0].Machine })
	}
	isSingleProgram := len(s.Copies) == 1 && !s.Job && s.Kind == ""
	return isSingleProgram && (a.Subject.CanBeBalanced(s) || !s.Entry) &&
		!slices.ContainsFunc(a.Subject.Services.Services, sharesData)
}

// subjectWithFix returns the subject as it would be after a fix. It returns an error if the edit needs a confirmation.
func (a Application) subjectWithFix(ctx context.Context, f weak.Fix) (*weak.Subject, error) {
	files, err := load.Model(a.Snapshot.FS)
	if err != nil {
		return nil, err
	}

	d, err := edit.OpenFS(filepath.Join(a.Dir, a.Snapshot.Result.Base), files)
	if err != nil {
		return nil, err
	}

	if err = a.Edit(ctx, d, f, "sftp://me@vault.example.org/backups"); err != nil {
		return nil, err
	}

	if c, err := d.Finish(); err != nil {
		return nil, err
	} else if len(c.Cautions) > 0 {
		return nil, i18n.Errorf("%s", c.Cautions[0])
	}

	o := a.Subject.Options
	o.NoBackupYet = false
	return weak.Read(d.FS(), d.Model(), o)
}

// evaluateFix simulates the application with a fix, records the results in f, and reports whether the fix helps. A fix
// whose edit or simulation fails does not help.
func (a Application) evaluateFix(ctx context.Context, r *weak.Report, f *weak.Fix) bool {
	before := slices.DeleteFunc(slices.Clone(r.Losses), func(l weak.Loss) bool { return !a.isCandidate(r, *f, l) })
	if len(before) == 0 {
		return false
	}

	fixed, err := a.subjectWithFix(ctx, *f)
	if err != nil {
		return false
	}

	indexOf := func(list []weak.Loss, l weak.Loss) int { return slices.IndexFunc(list, l.Same) }
	after, err := fixed.Simulate(ctx, slices.DeleteFunc(fixed.Losses(), func(l weak.Loss) bool {
		return indexOf(before, l) < 0 && indexOf(r.Losses, l) >= 0
	}))
	for _, l := range after {
		index := indexOf(before, l)
		switch {
		case index < 0 && l.Weak():
			f.Adds = append(f.Adds, l)
		case index >= 0 && l.Better(before[index]):
			f.Gains = append(f.Gains, weak.Gain{Before: before[index], After: l})
		}
	}

	for _, s := range a.Subject.Services.Services {
		touched := (f.Remedy == weak.AddCopy && s.Name == f.Service) || f.Remedy == weak.AddRepair
		mayBeStateless := touched && f.Suspect == "" && !s.Job
		if mayBeStateless && !a.Subject.HasData(&s) {
			f.Suspect = a.findUndeclaredStorage(s.Component)
		}
	}

	f.Inner = f.Remedy == weak.AddCopy && !a.Subject.CanBeBalanced(a.Subject.Services.Named(f.Service))
	f.Machines = len(fixed.App.Instances) - len(a.Subject.App.Instances)
	return err == nil && f.Gains != nil
}
