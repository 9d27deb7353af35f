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
	Name   string `json:"name"`
	Source string `json:"source"` // its folder, absolute
	// Number tells the applications of a deployment apart in names that would be equal otherwise. It is 0 for the first
	// one, and never used again.
	Number int `json:"number,omitempty"`
	// DisplayName is set for an application of Instantiate, whose descriptor has the name of its template instead.
	DisplayName string `json:"displayName,omitempty"`
}

// own returns a name that no other application of the deployment has: the application with the number 0 uses it as it
// is.
func (a Application) own(name, extension string) string {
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
	if t, there := s.manager.Template(template.ID(app.Template)); there && t.Name == s.Name {
		return t.App.Descriptor.DisplayName
	}

	return s.Name
}

// logName returns the name of the file with the output of its recipes.
func (a Application) logName() string { return a.own("recipes", ".log") }

// perApp is what the process that manages a deployment has for each of its applications, besides the manager.
type perApp struct {
	output    *outputlog.Log
	actions   *outputlog.Log // what users asked for
	proposed  atomic.Pointer[proposal]
	releases  *release.Tracker[Plan]
	removal   *removal.State
	bill      atomic.Pointer[datedBill]
	site      *website.Keeper
	suspended *suspended.Store
	attending atomic.Int32 // clients, see Attach

	writerAlarm atomic.Pointer[i18n.Text] // see watchWriters
}

// Applications returns all applications of the deployment, the oldest first.
func (r Stored) Applications() []Application {
	return append([]Application{r.Application}, r.More...)
}

// with returns the folder with a chosen application. One that the deployment does not have yet is added to the record.
func (f Record) with(name, source string) (Record, error) {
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

// without returns the folder without its chosen application.
func (f Record) without() Record {
	left := slices.DeleteFunc(f.Applications(), func(a Application) bool { return a.Source == f.Source })
	if len(left) > 0 {
		f.Stored.Application = left[0]
		f.More = left[1:]
	}
	return f
}

// has reports whether the deployment has the application of a folder.
func (r Stored) has(source string) bool {
	return slices.ContainsFunc(r.Applications(), func(a Application) bool { return a.Source == source })
}

// Of returns the deployment with another one of its applications.
func (s *Running) Of(name string) (*Running, error) {
	all := s.Current().Applications()
	var names []string
	for _, a := range all {
		if a.Name == name {
			return s.choose(a)
		}
		names = append(names, a.Name)
	}

	return nil, api.ErrNoApplication.With("name", name).Errorf(
		"the deployment %s has no application %s; it has %s", s.Domain, name, strings.Join(names, ", "))
}

// about is of for events of the manager, which may be late: an application that was removed has no source.
func (s *Running) about(name string) *Running {
	if name == s.Name {
		return s
	}

	if other, err := s.Of(name); err == nil {
		return other
	}

	return &Running{Application: Application{Name: name}, perApp: &perApp{}, shared: s.shared}
}

// choose returns the deployment with an application, which it opens the first time.
func (s *Running) choose(a Application) (*Running, error) {
	s.opening.Lock()
	defer s.opening.Unlock()

	r := s.apps[a.Number]
	if r == nil {
		output, err := outputlog.Open(s.path(a.logName()), 0)
		if err != nil {
			return nil, err
		}

		actions, err := outputlog.Open(s.path(a.actionsName()), maxActions)
		if err != nil {
			output.Close()
			return nil, err
		}

		r = &perApp{output: output, actions: actions, removal: removal.NewState()}
		opened := &Running{Application: a, perApp: r, shared: s.shared}
		r.releases = opened.newTracker()
		r.suspended = opened.Current().suspendedStore()
		r.site = website.NewKeeper(tracked{opened}, opened.Current().siteStore(), opened.progress, s.log)
		s.apps[a.Number] = r
	}

	return &Running{Application: a, perApp: r, shared: s.shared}, nil
}

// each returns the deployment with each of its applications.
func (s *Running) each() (list []*Running) {
	for _, a := range s.Current().Applications() {
		if other, err := s.choose(a); err == nil { // otherwise its log cannot be written, which Open or join reported
			list = append(list, other)
		}
	}
	return list
}

// chosen returns the folder with the application of a source, if it has that.
func (f Record) chosen(source string) Record {
	for _, a := range f.Applications() {
		if a.Source == source {
			f.Application = a
		}
	}
	return f
}

// Join adds the application of a folder to the deployment.
func (s *Running) Join(dir string) error {
	source, err := absolute(dir)
	if err != nil {
		return err
	}

	name, err := nameOf(source)
	if err != nil {
		return err
	}

	s.members.Lock()
	defer s.members.Unlock()

	f, err := s.Current().with(name, source)
	if err == nil {
		err = s.keepMembers(f)
	}
	if err == nil {
		s, err = s.choose(f.Application)
	}
	if err == nil {
		s.watchReleases()
	}

	return err
}

// keepMembers stores which applications the deployment has.
func (s *Running) keepMembers(f Record) error {
	return s.changeRecord(func(r *Stored) {
		r.Application = f.Stored.Application
		r.More = f.More
		r.Joined = f.Joined
	})
}

// remove undeploys one of several applications and removes its machines. Options.Grace limits how long recipes may take
// without progress.
func (s *Running) remove(ctx context.Context, progress removal.Progress) error {
	if err := s.releases.Lock(ctx); err != nil { // an update ended when the end was requested
		return err
	}

	defer s.releases.Unlock()
	defer s.forget()

	app, there := s.manager.App(s.Name)
	if there {
		s.warnImporters(progress.Report)

		if u := s.undeployment(shortAbsence, progress); !u.Run(ctx) {
			if err := s.Current().remains().EndMachines(ctx, s.Name, progress.Report); err != nil {
				return err
			}

			if err := u.EndMachines(ctx); err != nil {
				return err
			}
		}

		s.forgetTargets(ctx, app.Graph)
	}

	if err := s.site.Remove(ctx); err != nil {
		return err
	}

	if there && !s.Instantiated() {
		if err := s.manager.DeleteTemplate(ctx, template.ID(app.Template), true); err != nil {
			s.log.Debug("delete the template", "error", err)
		}
	}

	f := s.Current()
	if err := errors.Join(s.releases.Remove(), os.RemoveAll(f.pushedDir())); err != nil {
		s.log.Warn("remove the kept files", "error", err)
	}

	if err := s.keepMembers(s.Current().without()); err != nil || !s.Current().Uploaded() {
		return err
	}

	_ = s.opt.Trust.Remove(s.Source) // there may be none
	return os.RemoveAll(s.Source)
}

// forget ends what this process has for the application. If that still exists, its next request opens it again.
func (s *Running) forget() {
	s.opening.Lock()
	delete(s.apps, s.Number)
	s.opening.Unlock()

	s.removal.Finish()
	s.output.Close()
	s.actions.Close()
}

// forgetTargets removes the targets that defineTarget made for an application.
func (s *Running) forgetTargets(ctx context.Context, g *model.Graph) {
	if g == nil {
		return
	}

	for c := range g.Installers() {
		if _, err := s.manager.Do(ctx, "", manager.RemoveTarget{ID: s.targetID(c.Name), Force: true}); err != nil {
			s.log.Debug("remove a target", "error", err) // it is no machine
		}
	}
}

// ErrShared reports that a deployment has other applications. Only its manager can remove one of them.
var ErrShared = i18n.Errorf("its manager has to remove it, because the deployment has other applications")

// Externals returns what the application imports from others, sorted.
func (s *Running) Externals() []api.External {
	app, _ := s.manager.App(s.Name)
	if app.Graph == nil {
		return []api.External{}
	}

	list := []api.External{}
	for _, prefix := range ExternalPrefixes(app.Graph, app.Graph.Components()...) {
		e := api.External{Prefix: prefix, Bound: append([]string{}, app.Bindings[prefix]...), Others: []string{}}
		for _, other := range s.each() {
			found, _ := s.manager.App(other.Name)
			if found.ExportsPrefix == prefix && !slices.Contains(e.Bound, other.Name) {
				e.Others = append(e.Others, other.Name)
			}
		}
		list = append(list, e)
	}

	return list
}

// bindings returns the commands that bind what a component still lacks.
func (s *Running) bindings(g *model.Graph, component string) (commands []i18n.Text) {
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

// adviseBindings tells the instances that wait how to bind what they lack.
func (s *Running) adviseBindings(g *model.Graph, list []api.Instance) {
	for n, i := range list {
		if i.State.Waits() {
			list[n].Advice = s.bindings(g, i.Component)
		}
	}
}

// warnImporters names the applications that are bound to this one, before it is removed.
func (s *Running) warnImporters(progress func(i18n.Text)) {
	for _, other := range s.each() {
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

// RequestDown removes the application. With the last one, Manage removes everything; then it returns when ctx ends,
// which the server causes when recipes and machines are gone. The rest takes a moment.
func (s *Running) RequestDown(ctx context.Context, progress removal.Progress) error {
	s.removal.Request()

	s.members.Lock()

	switch f := s.Current(); {
	case !f.has(s.Source): // another request removed it meanwhile; what is left belongs to others
		s.members.Unlock()
		return nil
	case len(f.More) > 0:
		defer s.members.Unlock()
		return s.remove(context.WithoutCancel(ctx), progress) // the client may have ended
	}
	s.members.Unlock()

	sub := s.Feed().Subscribe(0, 0)
	s.closing.Do(func() { close(s.ends) })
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

// Attach counts a client until detach is called. first reports that there is no other one.
func (s *Running) Attach() (first bool, detach func()) {
	return s.attending.Add(1) == 1, func() { s.attending.Add(-1) }
}
