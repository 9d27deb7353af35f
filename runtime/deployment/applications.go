package deployment

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/deployment/outputlog"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/deployment/removal"
	"github.com/roboconf/workbench/runtime/deployment/suspended"
	"github.com/roboconf/workbench/runtime/deployment/website"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// Application is one application of a deployment.
type Application struct {
	Name string `json:"name"`
	// Source is the absolute path of the folder of the application.
	Source string `json:"source"`
	// Number distinguishes the applications of a deployment in names that would otherwise be equal. It is 0 for the
	// first application, and numbers are never reused.
	Number int `json:"number,omitempty"`
	// DisplayName is only set for an application that Instantiate created, because its descriptor contains the name of
	// the template instead.
	DisplayName string `json:"displayName,omitempty"`
}

// uniqueName returns name plus extension, with the number of the application in between, so that it is unique within
// the deployment. The number 0 is omitted.
func (a Application) uniqueName(name, extension string) string {
	if a.Number > 0 {
		name += fmt.Sprintf(".%d", a.Number)
	}
	return name + extension
}

// Title returns the name of the application as its author wrote it, with accents.
func (s *Running) Title() string {
	if s.Instantiated() {
		return s.DisplayName
	}

	app, _ := s.manager.App(s.Name)
	if t, exists := s.manager.Template(template.ID(app.Template)); exists && t.Name == s.Name {
		return t.App.Descriptor.DisplayName
	}

	return s.Name
}

// logName returns the name of the file that stores the output of the application's recipes.
func (a Application) logName() string { return a.uniqueName("recipes", ".log") }

// perApp holds the state that the manager process keeps for each application, outside of the manager itself.
type perApp struct {
	output          *outputlog.Log
	actions         *outputlog.Log // the audit log
	proposed        atomic.Pointer[proposal]
	releases        *release.Tracker[Plan]
	removal         *removal.State
	cachedBill      atomic.Pointer[datedBill]
	site            *website.Keeper
	suspended       *suspended.Store
	attachedClients atomic.Int32 // see Attach

	writerAlarm atomic.Pointer[i18n.Text] // see watchWriters
}

// Applications returns all applications of the deployment, oldest first.
func (r Stored) Applications() []Application {
	return append([]Application{r.Application}, r.More...)
}

// withApplication returns the record with the application in the folder source selected. It adds that application if
// the deployment does not have it yet, and fails if another application has the same name.
func (f Record) withApplication(name, source string) (Record, error) {
	all := f.Applications()
	for i, a := range all {
		switch {
		case a.Source == source:
			if !a.Instantiated() {
				all[i].Name = name
			}
			f.Stored.Application, f.More, f.Application = all[0], all[1:], all[i]
			return f, nil
		case a.Name == name && !f.hasInstantiated(source):
			return f, i18n.Errorf("up %s: the deployment %s has another application %s already, of %s; "+
				"change the name in one of their descriptors",
				source, f.Domain, name, a.Source)
		}
	}

	f.Joined++
	f.Application = Application{Name: name, Source: source, Number: f.Joined}
	f.More = append(slices.Clone(f.More), f.Application)

	return f, nil
}

// withoutApplication returns the record with the selected application removed from its list. The last application is
// never removed.
func (f Record) withoutApplication() Record {
	left := slices.DeleteFunc(f.Applications(), func(a Application) bool { return a.Source == f.Source })
	if len(left) > 0 {
		f.Stored.Application = left[0]
		f.More = left[1:]
	}
	return f
}

// hasSource reports whether the deployment contains the application in the folder source.
func (r Stored) hasSource(source string) bool {
	return slices.ContainsFunc(r.Applications(), func(a Application) bool { return a.Source == source })
}

// Of returns the application with the given name from the same deployment.
func (s *Running) Of(name string) (*Running, error) {
	all := s.Current().Applications()
	var names []string
	for _, a := range all {
		if a.Name == name {
			return s.openApplication(a)
		}
		names = append(names, a.Name)
	}

	return nil, api.ErrNoApplication.With("name", name).Errorf(
		"the deployment %s has no application %s; it has %s", s.Domain, name, strings.Join(names, ", "))
}

// forEvent is like Of, but never fails, because events of the manager may arrive after their application was removed.
// For such an application, it returns a placeholder without a source.
func (s *Running) forEvent(name string) *Running {
	if name == s.Name {
		return s
	}

	if other, err := s.Of(name); err == nil {
		return other
	}

	return &Running{Application: Application{Name: name}, perApp: &perApp{}, shared: s.shared}
}

// openApplication returns the Running for an application. The first call opens its logs and creates its other state.
func (s *Running) openApplication(a Application) (*Running, error) {
	s.appsMu.Lock()
	defer s.appsMu.Unlock()

	r := s.apps[a.Number]
	if r == nil {
		output, err := outputlog.Open(s.path(a.logName()), 0)
		if err != nil {
			return nil, err
		}

		actions, err := outputlog.Open(s.path(a.auditLogName()), maxAuditLogBytes)
		if err != nil {
			output.Close()
			return nil, err
		}

		r = &perApp{output: output, actions: actions, removal: removal.NewState()}
		opened := &Running{Application: a, perApp: r, shared: s.shared}
		r.releases = opened.newTracker()
		r.suspended = opened.Current().suspendedStore()
		r.site = website.NewKeeper(trackedApp{opened}, opened.Current().siteStore(), opened.reportProgress, s.log)
		s.apps[a.Number] = r
	}

	return &Running{Application: a, perApp: r, shared: s.shared}, nil
}

// openApplications returns a Running for each application of the deployment.
func (s *Running) openApplications() (list []*Running) {
	for _, a := range s.Current().Applications() {
		// An error means that the log cannot be written, which Open or Join has already reported.
		if other, err := s.openApplication(a); err == nil {
			list = append(list, other)
		}
	}
	return list
}

// selectSource returns the record with the application in the folder source selected. If the deployment has no such
// application, the selection does not change.
func (f Record) selectSource(source string) Record {
	for _, a := range f.Applications() {
		if a.Source == source {
			f.Application = a
		}
	}
	return f
}

// Join adds the application of a folder to the deployment.
func (s *Running) Join(dir string) error {
	source, err := absoluteDir(dir)
	if err != nil {
		return err
	}

	name, err := checkedApplicationName(source)
	if err != nil {
		return err
	}

	s.membershipMu.Lock()
	defer s.membershipMu.Unlock()

	f, err := s.Current().withApplication(name, source)
	if err == nil {
		err = s.saveApplications(f)
	}
	if err == nil {
		s, err = s.openApplication(f.Application)
	}
	if err == nil {
		s.watchReleases()
	}

	return err
}

// saveApplications stores the list of applications of f in the record of the deployment.
func (s *Running) saveApplications(f Record) error {
	return s.changeRecord(func(r *Stored) {
		r.Application = f.Stored.Application
		r.More = f.More
		r.Joined = f.Joined
	})
}

// removeApplication undeploys one of several applications, and removes its machines and its stored files. Options.Grace
// limits how long recipes may run without progress.
func (s *Running) removeApplication(ctx context.Context, progress removal.Progress) error {
	// The request for the removal has already canceled any update that holds the lock.
	if err := s.releases.Lock(ctx); err != nil {
		return err
	}

	defer s.releases.Unlock()
	defer s.closeApplication()

	app, exists := s.manager.App(s.Name)
	if exists {
		s.warnImporters(progress.Report)

		if u := s.newUndeployment(shortBrokerWait, progress); !u.Run(ctx) {
			if err := s.Current().remains().EndMachines(ctx, s.Name, progress.Report); err != nil {
				return err
			}

			if err := u.EndMachines(ctx); err != nil {
				return err
			}
		}

		s.removeTargets(ctx, app.Graph)
	}

	if err := s.site.Remove(ctx); err != nil {
		return err
	}

	if exists && !s.Instantiated() {
		if err := s.manager.DeleteTemplate(ctx, template.ID(app.Template), true); err != nil {
			s.log.Debug("delete the template", "error", err)
		}
	}

	f := s.Current()
	if err := errors.Join(s.releases.Remove(), os.RemoveAll(f.pushedDir())); err != nil {
		s.log.Warn("remove the kept files", "error", err)
	}

	if err := s.saveApplications(s.Current().withoutApplication()); err != nil || !s.Current().Uploaded() {
		return err
	}

	_ = s.opt.Trust.Remove(s.Source) // The folder may have no permissions.
	return os.RemoveAll(s.Source)
}

// closeApplication releases the state that this process holds for the application. If the application still exists, the
// next request opens it again.
func (s *Running) closeApplication() {
	s.appsMu.Lock()
	delete(s.apps, s.Number)
	s.appsMu.Unlock()

	s.removal.Finish()
	s.output.Close()
	s.actions.Close()
}

// removeTargets removes the targets that defineTarget created for an application.
func (s *Running) removeTargets(ctx context.Context, g *model.Graph) {
	if g == nil {
		return
	}

	for c := range g.Installers() {
		if _, err := s.manager.Do(ctx, "", manager.RemoveTarget{ID: s.targetID(c.Name), Force: true}); err != nil {
			s.log.Debug("remove a target", "error", err) // The component is not a machine.
		}
	}
}

// ErrShared reports that a deployment has other applications, so only its manager can remove one of them.
var ErrShared = i18n.Errorf("its manager has to remove it, because the deployment has other applications")

// Externals returns the prefixes that the application imports from other applications, sorted, with their bindings.
func (s *Running) Externals() []api.External {
	app, _ := s.manager.App(s.Name)
	if app.Graph == nil {
		return []api.External{}
	}

	list := []api.External{}
	for _, prefix := range ExternalPrefixes(app.Graph, app.Graph.Components()...) {
		e := api.External{Prefix: prefix, Bound: append([]string{}, app.Bindings[prefix]...), Others: []string{}}
		for _, other := range s.openApplications() {
			found, _ := s.manager.App(other.Name)
			if found.ExportsPrefix == prefix && !slices.Contains(e.Bound, other.Name) {
				e.Others = append(e.Others, other.Name)
			}
		}
		list = append(list, e)
	}

	return list
}

// bindAdvice returns the commands that bind the external imports of a component that are still unbound.
func (s *Running) bindAdvice(g *model.Graph, component string) (commands []i18n.Text) {
	needs := ExternalPrefixes(g, g.Component(component))
	if len(needs) == 0 {
		return nil
	}

	for _, e := range s.Externals() {
		switch {
		case len(e.Bound) > 0 || !slices.Contains(needs, e.Prefix):
		case len(e.Others) > 0:
			commands = append(commands, bindCommand(s.Name, e.Prefix))
		default:
			commands = append(commands,
				i18n.Textf("roboconf up --domain %s DIR for an application that exports %s, then %s",
					s.Domain, e.Prefix, bindCommand(s.Name, e.Prefix)))
		}
	}

	return commands
}

func bindCommand(app, prefix string) i18n.Text {
	return i18n.Raw(shellword.Join("roboconf", "bind", app, prefix))
}

// addBindAdvice sets the advice of each waiting instance in list to the commands that bind its missing imports.
func (s *Running) addBindAdvice(g *model.Graph, list []api.Instance) {
	for n, i := range list {
		if i.State.Waits() {
			list[n].Advice = s.bindAdvice(g, i.Component)
		}
	}
}

// warnImporters warns about the applications that are bound to this application, before it is removed.
func (s *Running) warnImporters(progress func(i18n.Text)) {
	for _, other := range s.openApplications() {
		for _, e := range other.Externals() {
			if other.Name != s.Name && slices.Contains(e.Bound, s.Name) {
				progress(i18n.Textf("%s uses %s and loses its variables %s; when %[2]s runs again, bind it with %[4]s",
					other.Name, s.Name, e.Prefix, bindCommand(other.Name, e.Prefix)))
			}
		}
	}
}

// ExternalPrefixes returns the prefixes of the external imports of components, sorted.
func ExternalPrefixes(g *model.Graph, components ...*model.Component) []string {
	var list []string
	for _, c := range components {
		for _, i := range g.Imports(c) {
			if i.External {
				list = append(list, i.Prefix)
			}
		}
	}

	slices.Sort(list)
	return slices.Compact(list)
}

// RequestDown removes the application. For the last application, it asks Manage to remove the whole deployment, and
// reports progress until ctx is canceled. The server cancels ctx once the recipes have run and the machines are gone;
// the remaining cleanup takes a moment longer.
func (s *Running) RequestDown(ctx context.Context, progress removal.Progress) error {
	s.removal.Request()

	s.membershipMu.Lock()

	switch f := s.Current(); {
	case !f.hasSource(s.Source): // Another request has removed it, and the rest belongs to other applications.
		s.membershipMu.Unlock()
		return nil
	case len(f.More) > 0:
		defer s.membershipMu.Unlock()
		return s.removeApplication(context.WithoutCancel(ctx), progress) // The client may have disconnected.
	}
	s.membershipMu.Unlock()

	sub := s.Feed().Subscribe(0, 0)
	s.downOnce.Do(func() { close(s.downRequested) })
	err := sub.Follow(ctx, func(e feed.Event) error {
		if e.What == feed.Progress {
			progress(api.Report{Text: e.Text, Unclean: e.Unclean})
		}
		return nil
	})
	if ctx.Err() != nil || errors.Is(err, feed.ErrClosed) {
		return nil
	}

	return err
}

// Attach counts a client as attached until detach is called. first is true if no other client is attached.
func (s *Running) Attach() (first bool, detach func()) {
	return s.attachedClients.Add(1) == 1, func() { s.attachedClients.Add(-1) }
}
