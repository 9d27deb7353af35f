package deployment

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/deployment/secrets"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// maxAppNameBytes limits the name that Instantiate accepts, because it becomes part of the names of queues and folders.
const maxAppNameBytes = 100

// Instantiated reports whether the application was created by Instantiate.
func (a Application) Instantiated() bool { return a.DisplayName != "" }

func (r Stored) hasInstantiated(source string) bool {
	is := func(a Application) bool { return a.Source == source && a.Instantiated() }
	return slices.ContainsFunc(r.Applications(), is)
}

// Instantiate adds an application that is a copy of one of the manager's templates, under any name (MG-20). It deploys
// nothing, so it needs no permissions yet; see CheckStart.
func (s *Running) Instantiate(
	ctx context.Context, t *template.Template, displayName, description string,
) (*Running, error) {
	name := strings.TrimSpace(load.PlainName(displayName))
	if !model.IsAppName(name) || len(displayName) > maxAppNameBytes {
		return nil, i18n.Errorf("create %q: a name begins with a letter or _, followed by letters, digits, _ - . ( "+
			") or spaces, and has at most %d bytes", displayName, maxAppNameBytes)
	}

	ctx = context.WithoutCancel(ctx)

	s.membershipMu.Lock()
	defer s.membershipMu.Unlock()

	if old, err := s.Of(name); err == nil {
		if _, exists := s.manager.App(name); exists || !old.Instantiated() || len(s.Current().More) == 0 {
			return nil, i18n.Errorf("create %s: there is an application of that name already", name)
		}

		if err := old.discardApplication(ctx, nil); err != nil { // A crash has interrupted its creation.
			return nil, err
		}
	}

	added, err := s.addTemplateCopy(ctx, t, name, displayName)
	if err != nil {
		return nil, i18n.Errorf("create %s: %w", name, err)
	}

	action := "create the application from the template " + t.String()
	if err := added.Audit(ctx, action,
		func() error { return added.createFromTemplate(ctx, t, description) }); err != nil {
		return nil, errors.Join(err, added.discardApplication(ctx, t.App.Graph))
	}

	added.watchReleases()
	return added, nil
}

// addTemplateCopy adds a copy of a template to the record, under the rules for uploads. The folder of the copy depends
// only on its name, as its volumes do, because their generated passwords are looked up by that folder.
func (s *Running) addTemplateCopy(
	ctx context.Context, t *template.Template, name, displayName string,
) (*Running, error) {
	f := s.Current()
	dir := s.path(uploadedFolder, folderName(name))
	f.Application = f.Stored.Application // The first application has the settings.
	// Confine makes hard links, through which an editor would change the template.
	u := Upload{Dir: dir + ".new", Admin: api.Require(ctx, api.Admin) == nil, Joins: true}
	defer os.RemoveAll(u.Dir)

	if err := copyTemplate(ctx, t, u.Dir); err != nil {
		return nil, err
	}

	if err := os.RemoveAll(dir); err != nil {
		return nil, err
	}

	if err := f.Confine(u, dir); err != nil {
		return nil, err
	}

	dir, err := absoluteDir(dir)
	if err != nil {
		return nil, err
	}

	_ = s.opt.Trust.Remove(dir) // An earlier deployment may have left permissions.
	f.Joined++
	a := Application{Name: name, Source: dir, Number: f.Joined, DisplayName: displayName}
	f.More = append(slices.Clone(f.More), a)
	if err := s.saveApplications(f.Record); err != nil {
		return nil, err
	}
	return s.openApplication(a)
}

// copyTemplate replaces dir with a copy of a template, so that no files of an earlier attempt remain.
func copyTemplate(ctx context.Context, t *template.Template, dir string) error {
	if err := os.RemoveAll(dir); err != nil {
		return err
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}

	return template.Copy(ctx, t.Dir, dir)
}

// createFromTemplate creates the application in the manager, with the template as its first release.
func (s *Running) createFromTemplate(ctx context.Context, t *template.Template, description string) error {
	if err := s.releases.Lock(ctx); err != nil {
		return err
	}

	defer s.releases.Unlock()

	f := s.Current()
	t, err := f.completeTemplate(t, s.Source)
	if err == nil {
		t, err = f.withRevisions(t, &release.Choice{})
	}

	if err != nil {
		return err
	}

	first := Plan{New: true, files: t, deployedFiles: t}
	first.release.Compare(t, api.App{})

	_, err = s.releases.Add(first.releaseChange(api.CallerOf(ctx)))
	if err == nil {
		err = s.writeDurations(t.App)
	}
	if err == nil {
		_, err = s.defineTargets(ctx, first, false)
	}
	if err == nil {
		err = s.Do(ctx, manager.Create{Template: t.App, Description: description, Recipes: managerd.RecipesOf(t)})
	}

	if err != nil {
		return err
	}

	return s.assignDefaultTargets(ctx, func(chosen manager.Target) bool { return chosen.Creator.Name == t.Name })
}

// Delete removes one of several applications if nothing of it is deployed (MG-24).
func (s *Running) Delete(ctx context.Context) error {
	ctx = context.WithoutCancel(ctx)

	s.membershipMu.Lock()
	defer s.membershipMu.Unlock()

	if f := s.Current(); !slices.Contains(f.Applications(), s.Application) {
		return api.ErrNoApplication.With("name", s.Name)
	} else if len(f.More) == 0 {
		return i18n.Errorf("delete %s: it is the manager's last application; use roboconf down to remove both", s.Name)
	}

	app, _ := s.manager.App(s.Name)

	if err := s.manager.Delete(ctx, s.Name); err != nil {
		return err
	}

	return s.discardApplication(ctx, app.Graph)
}

// discardApplication removes an application that has no machines. The caller holds membershipMu.
func (s *Running) discardApplication(ctx context.Context, g *model.Graph) error {
	s.removal.Request()
	s.removeTargets(ctx, g)
	return s.removeApplication(ctx, func(api.Report) {})
}

// CheckStart returns the reason why a plan would refuse to create the missing machines at and below a path: the budget,
// quotas, the expiry of the environment, secrets or permissions. It is meant for requests that come without a plan.
func (s *Running) CheckStart(ctx context.Context, path string) error {
	f := s.Current()
	app := s.Present()
	root, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")

	exists := map[string]bool{}
	creates := false
	for _, st := range app.Statuses {
		exists[st.Path] = st.State != lifecycle.NotDeployed && st.State != lifecycle.Undeploying
		creates = creates || (st.Machine && !exists[st.Path] && strings.HasPrefix(st.Path+"/", path+"/"))
	}

	if !creates {
		return nil
	}

	t := s.asTemplate(app)
	t.App.Instances = slices.DeleteFunc(slices.Clone(app.Instances), func(i *model.Instance) bool {
		return path != "" && i.Name != root && !exists["/"+i.Name]
	})

	stored := f.storedSecrets(t.App)
	granted := s.Current().grantedSecrets()
	machineUses := hostUses(s.capabilities.HostUser, t, s.Source, granted)

	c := Plan{Uses: slices.Concat(machineUses, secrets.Uses(stored, granted...))}
	_, c.Blockers = f.previewExpiry(time.Now(), f.Protected())
	if estimator := s.capabilities.Estimator; estimator != nil {
		e, err := estimator.Estimate(ctx, f.settingsDir(), t, func(path string) bool { return exists[path] })
		if err != nil {
			return err
		}
		c.Expenses = e.Expenses
		c.Blockers = append(c.Blockers, e.Reach.Blockers...)
	}

	return cmp.Or(c.blockedError(), s.checkTrust(c), s.secretResolver().Check(secrets.Needed(s.provider, t, stored)))
}

// asTemplate returns a template with the current graph and targets of an application, but without its instances.
func (s *Running) asTemplate(app managerd.App) *template.Template {
	t := &template.Template{App: &model.Application{Descriptor: model.Descriptor{Name: app.Name}, Graph: app.Graph}}
	for _, stored := range s.manager.Templates() {
		if stored.ID == template.ID(app.Template) {
			t.Targets = stored.Targets
		}
	}
	return t
}
