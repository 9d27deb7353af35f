package reach

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
)

// This file implements the rule that chooses the deployment on which a command acts.
//
//  1. A deployment that the user names takes precedence. An application without an environment means its lab.
//  2. Inside a project, the default is its lab, or else its only environment with a manager on this host.
//     It is never a deployment of another project.
//  3. Outside of any project, the default is the only deployment of this host.
//
// Every default except the lab of the current project is reported on standard error.

// Scope divides the deployments of this host into those of the current project and all others. It is used when the user
// has not named a deployment.
type Scope struct {
	Project *appdir.Project // nil outside of any project
	// Own are the deployments of the project, or all of them outside of any project.
	Own []deployment.Record
	// Others are the deployments of other projects.
	Others []deployment.Record
	// Damaged reports records that cannot be read, and that may belong to Own.
	Damaged error

	// lab is the lab of the current application, or nil if it has none.
	lab *deployment.Record
}

// CurrentScope returns the scope of the current folder.
func (h *Host) CurrentScope() (Scope, error) {
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return Scope{}, err
	}

	host := h.At(root)
	scope := Scope{Project: appdir.CurrentProject()}
	all, damaged := host.List()
	for _, f := range all {
		if h.LocalOnly && f.Environment != "" {
			continue
		}

		if scope.Project == nil || scope.Project.Owns(f.Source) {
			scope.Own = append(scope.Own, f)
		} else {
			scope.Others = append(scope.Others, f)
		}
	}

	lab, err := host.Find(h.DeployedAs(root, appdir.Current()))
	switch {
	case err == nil:
		scope.lab = &lab.Record
	case !errors.Is(err, api.ErrNoDeployment):
		return scope, err
	case scope.inApplication():
		scope.Damaged = damagedEnvironments(host, scope.Project.Dir)
	default:
		scope.Damaged = damaged
	}

	return scope, nil
}

// damagedEnvironments returns the joined errors of those environments of an application whose records cannot be read.
func damagedEnvironments(host deployment.Host, dir string) error {
	var damaged error
	for _, name := range environment.List(dir) {
		if _, err := host.Find(deployment.In(dir, name)); !errors.Is(err, api.ErrNoDeployment) {
			damaged = errors.Join(damaged, err)
		}
	}

	return damaged
}

// inApplication reports whether the current folder belongs to a project that has a model.
func (s Scope) inApplication() bool { return s.Project != nil && s.Project.HasModel }

// HasLab reports whether the application of the current folder runs in a lab.
func (s Scope) HasLab() bool { return s.lab != nil }

// candidates returns the deployments that the user may mean: the lab if there is one, otherwise all of Own.
func (s Scope) candidates() []deployment.Record {
	if s.lab != nil {
		return []deployment.Record{*s.lab}
	}

	return s.Own
}

// Default returns the deployment that the rule chooses. It returns false if there is not exactly one candidate, or if a
// damaged record could be another candidate.
func (s Scope) Default() (deployment.Record, bool) {
	candidates := s.candidates()
	if len(candidates) != 1 || s.Damaged != nil {
		return deployment.Record{}, false
	}

	return candidates[0], true
}

// DefaultToRemove is like Default, but for the down command. In the folder of an application, down never falls back to
// an environment.
func (s Scope) DefaultToRemove() (deployment.Record, bool) {
	if s.inApplication() && s.lab == nil {
		return deployment.Record{}, false
	}

	return s.Default()
}

// noDefaultError returns an error that explains why the scope has no default deployment, and what the user can do.
func (s Scope) noDefaultError() error {
	switch {
	case s.Damaged != nil && len(s.Own) == 0:
		return s.Damaged
	case s.Damaged != nil:
		return i18n.Errorf("choose an application with -C, because the state of another one is damaged: %w", s.Damaged)
	case len(s.Own) > 1 && s.inApplication():
		return i18n.Errorf("%s runs in several environments; add %s", s.Own[0].Name, formatEnvironmentFlags(s.Own))
	case len(s.Own) > 1:
		return i18n.Errorf("%d applications are running; choose one with -C", len(s.Own))
	case s.Project == nil:
		return api.ErrNoDeployment.Errorf("no application is running. Start one with `roboconf up` in its folder.")
	}

	if s.inApplication() {
		return s.withOthers(deployment.NotRunningError(s.Project.Dir))
	}

	return s.withOthers(api.ErrNoDeployment.Errorf(
		"this project is not running. Set it up with `roboconf init`, then run `roboconf up`."))
}

// withOthers adds to an error how to reach the deployments of other projects.
func (s Scope) withOthers(err error) error {
	switch len(s.Others) {
	case 0:
		return err
	case 1:
		return i18n.Errorf("%w\nAnother project is running: for %s, add -C %s",
			err, s.Others[0].Name, shellword.File(s.Others[0].Reference()))
	}

	return i18n.Errorf("%w\nOther projects are running: roboconf status --all lists them.", err)
}

// formatEnvironmentFlags returns a text such as "-e a or -e b", with one flag for each deployment.
func formatEnvironmentFlags(list []deployment.Record) i18n.Text {
	var flags []string
	for _, f := range list {
		flags = append(flags, shellword.Join("-e", f.Environment))
	}
	slices.Sort(flags)

	return i18n.Join(" or ", i18n.RawAll(flags)...)
}

// Choose returns a connection to the deployment that a command acts on. named is the application that the user has
// named, including its environment, or "" if the user has named none.
func (h *Host) Choose(ctx context.Context, named string) (Deployed, error) {
	if named != "" || UsesLogin(appdir.Current()) {
		return h.chooseNamed(ctx, named)
	}

	scope, err := h.CurrentScope()
	if err != nil {
		return Deployed{}, err
	}

	f, found := scope.Default()
	if !found {
		return Deployed{}, cmp.Or(h.CheckLostState(ctx, scope), scope.noDefaultError())
	}

	h.AnnounceDefault(scope, f)
	return h.ConnectTo(ctx, f)
}

// chooseNamed implements Choose for a deployment that is named by an argument or by the environment variables of a
// login.
func (h *Host) chooseNamed(ctx context.Context, named string) (Deployed, error) {
	d, err := h.FindDeployed(ctx, cmp.Or(named, appdir.Current()))
	if errors.Is(err, api.ErrNoDeployment) && named != "" {
		return d, cmp.Or(h.checkLostState(ctx, appdir.ModelOf(named)), err)
	}
	if err != nil {
		return d, err
	}

	if named == "" {
		h.notifyOnce(i18n.Textf("Using the application %s.", d.Name))
	} else {
		h.AnnounceEnvironment(named, d)
	}

	return d, nil
}

// ChooseAll is like Choose, but for commands that can show several deployments. The list is empty if this host has no
// deployment. ChooseAll may return both a list and an error, which then reports the damaged deployments.
func (h *Host) ChooseAll(ctx context.Context, named string) ([]Deployed, error) {
	if named == "" && !UsesLogin(appdir.Current()) {
		scope, err := h.CurrentScope()
		if err != nil {
			return nil, err
		}

		_, hasDefault := scope.Default()
		onlyOthers := len(scope.Own) == 0 && len(scope.Others) > 0
		if !hasDefault && !onlyOthers {
			list, err := h.connectToAll(ctx, scope.Own)
			return list, errors.Join(err, scope.Damaged, h.CheckLostState(ctx, scope))
		}
	}

	d, err := h.Choose(ctx, named)
	if err != nil {
		return nil, err
	}

	return []Deployed{d}, nil
}

// ChooseReference is like Choose, but returns a reference without connecting. It is for commands that also work on
// files alone. If there is no default deployment, it returns the current application.
func (h *Host) ChooseReference(named string) (string, error) {
	if named != "" || UsesLogin(appdir.Current()) {
		return cmp.Or(named, appdir.Current()), nil
	}

	scope, err := h.CurrentScope()
	if err != nil {
		return "", err
	}

	f, found := scope.Default()
	if !found || scope.HasLab() {
		return appdir.Current(), nil
	}

	h.AnnounceDefault(scope, f)
	if scope.inApplication() {
		return deployment.In(scope.Project.Dir, f.Environment), nil
	}

	return f.Reference(), nil
}

// AllDeployed connects to every deployment of this host. It also returns an error that reports the damaged deployments.
func (h *Host) AllDeployed(ctx context.Context) ([]Deployed, error) {
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return nil, err
	}

	records, damaged := h.At(root).List()
	list, err := h.connectToAll(ctx, records)

	return list, errors.Join(err, damaged)
}

// DeploymentsOf returns the deployments that this host manages for the application in a folder: its lab first, then
// its environments by name.
func (h *Host) DeploymentsOf(dir string) []deployment.Record {
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return nil // nothing can have been deployed
	}

	project := appdir.Project{Dir: dir, HasModel: true}
	all, _ := h.At(root).List() // roboconf status reports the damaged ones
	own := slices.DeleteFunc(all, func(f deployment.Record) bool { return !project.Owns(f.Source) })
	slices.SortFunc(own, func(a, b deployment.Record) int { return cmp.Compare(a.Environment, b.Environment) })

	return own
}

// AnnounceDefault tells the user which deployment was chosen, unless it is the lab of the current application.
func (h *Host) AnnounceDefault(scope Scope, f deployment.Record) {
	switch {
	// The lab of the current application is the expected default, and needs no notice.
	case scope.HasLab():
	case scope.inApplication():
		h.AnnounceEnvironment("", Deployed{Name: f.Name, Environment: f.Environment})
	case f.Environment == "":
		h.notifyOnce(i18n.Textf("Using %s (%s), the only application that is running.", f.Name, f.Source))
	default:
		h.notifyOnce(i18n.Textf("Using %s in %s (%s), the only application that is running.",
			f.Name, f.Environment, f.Source))
	}
}

// AnnounceEnvironment tells the user in which environment the deployment runs, unless the reference named already
// includes the environment.
func (h *Host) AnnounceEnvironment(named string, d Deployed) {
	if _, name := deployment.SplitReference(named); name == "" && d.Environment != "" {
		h.notifyOnce(i18n.Textf("Using %s in the environment %s.", d.Name, d.Environment))
	}
}

// AnnounceSimulation tells the user that the command simulates the files of an application. It does so only if the
// application may run in an environment, which the user could ask instead.
func (h *Host) AnnounceSimulation(dir string) {
	hint := environment.ElsewhereHint(dir)
	if running := h.DeploymentsOf(dir); len(running) > 0 && running[0].Environment != "" {
		hint = i18n.Textf("; for an environment, add %s", formatEnvironmentFlags(running))
	}

	if hint != "" {
		h.notifyOnce(i18n.Textf("The application is not running on this computer, so this is a simulation%s", hint))
	}
}

// notifyOnce shows a notice unless it repeats the previous one, because a command that waits chooses its deployment
// many times.
func (h *Host) notifyOnce(notice i18n.Text) {
	if notice == h.lastNotice || h.Progress == nil {
		return
	}

	h.lastNotice = notice
	h.Progress(notice)
}
