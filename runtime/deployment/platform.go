package deployment

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/codec/javaprops"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/internal/sys/linuxbin"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/target"
)

// Platform returns the platform of the machines.
func (h Handle) Platform() platform.Platform { return h.platforms.Find(h.Machines) }

// ForPlatform returns the description of the deployment that is passed to its platform.
func (h Handle) ForPlatform() platform.Deployment {
	return platform.Deployment{
		Domain:    h.Domain,
		Dir:       h.Dir,
		Target:    h.Target,
		Origin:    h.machineOrigin(nil),
		Engine:    h.Engine,
		Recipes:   h.Recipes,
		End:       h.removalTime,
		Term:      h.Takeover.Term,
		Secrets:   h.machineSecretReader(platform.OwnSecret),
		Programs:  h.programs,
		Reached:   h.Address != "" && h.Broker != brokers.Sidecar,
		User:      h.OnHost().User(),
		SourceOf:  h.sourceOf,
		ReadFiles: h.readBuiltFiles,
	}
}

// Programs returns the finder for the Linux programs that are installed on machines.
func (o Options) Programs() linuxbin.Finder { return linuxbin.New(o.Agent, o.Root, o.Progress) }

// CheckSystem returns an error if a manager cannot run on an operating system, which is given as a GOOS value.
func CheckSystem(system string) error {
	if system == "windows" {
		return i18n.Errorf("on Windows, roboconf edits and simulates; to run applications, install roboconf for Linux in WSL2")
	}
	return nil
}

// openProvider returns the provider that creates the machines of the deployment. The caller closes it. progress may be
// nil.
func (h Handle) openProvider(progress func(i18n.Text)) platform.Provider {
	d := h.ForPlatform()
	d.Progress = progress
	return h.Platform().Open(d)
}

// initialPlatform returns the kind of machines and the recipe mode for a new deployment.
func (o Options) initialPlatform(ctx context.Context) (machines platform.Kind, recipes string) {
	p := o.Platforms.Find(o.Machines)
	reason := error(nil)
	if o.Machines == "" {
		p, reason = o.Platforms.Default(ctx)
	}
	if reason != nil && o.Progress != nil {
		o.Progress(i18n.Textf("machines are %s of this host: %v", p.Kind, reason))
	}

	return p.Kind, cmp.Or(o.Recipes, p.Recipes, Simulated)
}

// chooseEngine finds the container engine and stores its address before any machine is created, so that other terminals
// look for the machines there.
func (s *Running) chooseEngine(ctx context.Context) error {
	find := s.Platform().FindEngine
	if find == nil {
		return nil
	}

	address, err := find(ctx, s.ForPlatform())
	if err != nil {
		return i18n.Errorf("run machines as containers: %w; to run without containers, use --machines processes", err)
	}

	s.Engine = address
	return s.save()
}

// connectAgents starts the connection that links the agents to the broker, unless they reach it directly.
func (s *Running) connectAgents(ctx context.Context, ready <-chan struct{}) (err error) {
	connect := s.Platform().Connect
	if connect == nil {
		return nil
	}

	s.connection, err = connect(ctx, s.provider, platform.Manager{
		Deployment: s.ForPlatform(),
		Agent:      s.opt.Agent,
		Log:        s.log,
		Ready:      ready,
		Machines:   s.machineKeys,
		Route:      s.faults.Route,
		Dial:       s.dialBroker,
		Report:     s.reportLink,
		Source:     func(app string) string { return s.forEvent(app).Current().settingsDir() },
		Settings: func(ctx context.Context, key target.Key) (string, error) {
			s.links.markArrived(key)
			return s.manager.UserData(ctx, key)
		},
	})
	s.invitations, _ = s.connection.(platform.Inviter)

	return err
}

// routeAgent returns the settings with which the agent of a machine reaches a broker.
func (s *Running) routeAgent(key target.Key, to bus.Settings) (bus.Settings, error) {
	if s.connection == nil {
		return s.faults.Route(key, to)
	}
	return s.connection.Route(key, to)
}

// dialBroker connects to the broker on behalf of a machine, when only this host can reach the broker. The connection
// passes through the machine's link for fault injection.
func (s *Running) dialBroker(ctx context.Context, key target.Key) (net.Conn, error) {
	s.links.markArrived(key)

	to, err := s.faults.Route(key, s.brokers.Agents())
	if err != nil {
		return nil, err
	}

	return (&net.Dialer{}).DialContext(ctx, "tcp", to.Addresses[0])
}

// checkBroker refuses a broker that the agents cannot be connected to.
func (o Options) checkBroker() error {
	if o.Platforms.Find(o.Machines).EmbeddedBroker && o.Broker != "" && o.Broker != brokers.Embedded {
		return i18n.Errorf("use the broker %s: hosts are connected to the embedded broker of their manager",
			o.Broker.Redacted())
	}
	return nil
}

// inviteHook returns the function that gives new machines their user data, or nil if the manager provides it. The
// function waits until managerReady is closed, because machine creations of an earlier process resume while the manager
// opens.
func (s *Running) inviteHook(ctx context.Context, managerReady <-chan struct{}) func(target.Key) (string, error) {
	if s.invitations == nil {
		return nil
	}

	return func(key target.Key) (string, error) {
		select {
		case <-managerReady:
		case <-ctx.Done():
		}

		select {
		case <-managerReady:
			return s.invitations.Invite(key)
		default:
			return "", ctx.Err()
		}
	}
}

// leasedHandler returns the handler with which the manager creates machines.
func (s *Running) leasedHandler() target.Handler {
	if leaser := s.capabilities.Leaser; leaser != nil {
		return leaser.Leased()
	}
	return s.provider.Handler()
}

// machineOf returns the machine of a status, without the properties of the model.
func machineOf(st manager.Status) manager.Machine {
	return manager.Machine{Path: st.Path, Component: st.Component, MachineID: st.MachineID}
}

// describedMachine is like machineOf, but adds the packages, ports and volumes that the machine was requested with.
func (h Handle) describedMachine(app managerd.App, st manager.Status) manager.Machine {
	m := machineOf(st)
	if h.Platform().Remote {
		m.Properties, _ = platform.Description(app.Requested[st.Path])
	}
	return m
}

// machineKeys returns the machines that exist, or are being created.
func (s *Running) machineKeys() map[target.Key]manager.Machine {
	keys := map[target.Key]manager.Machine{}
	f := s.Current()
	for _, a := range f.Applications() {
		app, _ := s.manager.App(a.Name)
		for _, st := range app.Statuses {
			if st.Machine && st.State != lifecycle.NotDeployed && st.Gen > 0 {
				keys[target.Key{
					Domain: s.Domain,
					App:    a.Name,
					Scope:  st.Path,
					Gen:    st.Gen,
				}] = f.describedMachine(app, st)
			}
		}
	}

	return keys
}

// checkTargetElements returns an error if the environment has a target for an instance or a component that is not a
// machine.
func (p *planner) checkTargetElements(app *model.Application) error {
	for _, element := range target.Elements(p.Target)[1:] {
		component, ok := strings.CutPrefix(element, "@")
		if i := model.Find(app.Instances, element); !ok && i != nil {
			component = i.Component
		}

		// Only the first application is checked, because the targets come from its files.
		if !app.Graph.IsMachine(app.Graph.Component(component)) && p.Number == 0 {
			return i18n.Errorf("the environment %s has target.%s, which is no machine of the application",
				p.Environment, element)
		}
	}

	return nil
}

// associateTargets associates all machine components with the targets of this deployment, whatever their own targets
// say.
func (s *Running) associateTargets(ctx context.Context, c Plan) error {
	ids, err := s.defineTargets(ctx, c, false)
	for _, component := range slices.Sorted(maps.Keys(ids)) {
		_, failed := s.manager.Do(ctx, s.Name, manager.Associate{Element: "@" + component, Target: ids[component]})
		err = errors.Join(err, failed)
	}
	return err
}

// defineTargets defines a target for each machine component, and returns their ids by component. mayExist says that the
// targets probably exist already, which saves one journal record for each.
func (s *Running) defineTargets(ctx context.Context, p Plan, mayExist bool) (ids map[string]string, err error) {
	ids = map[string]string{}
	f := s.Current()
	t := p.files
	peers := peerNames(p)
	for c, installer := range t.App.Graph.Installers() {
		if !strings.EqualFold(installer, model.MachineInstaller) {
			continue
		}

		properties := f.sharedProperties(s.provider, t, c.Name, s.opt.Agent)

		// The variable is set even if it is empty, because a cluster only gives names to machines that have it.
		if len(t.Images) > 0 && f.runsImages() {
			properties[platform.VariablePrefix+program.PeersVariable] = peers[c.Name]
		}
		if len(t.Images) > 0 && f.Platform().Restarts {
			platform.AddVolumeUsers(properties, t)
		}

		id, failed := s.defineTarget(ctx, c.Name, properties, mayExist)
		if err = errors.Join(err, failed); failed == nil {
			ids[c.Name] = id
		}
	}

	return ids, err
}

// targetID returns the id of the target for the machines of a component. The id includes the number of the application,
// because two applications may have components with the same name.
func (s *Running) targetID(component string) string {
	return s.uniqueName(ownTargetPrefix+component, "")
}

// encodeProperties returns properties in the format of a Java properties file, sorted by key.
func encodeProperties(properties map[string]string) string {
	var text strings.Builder
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		text.WriteString(javaprops.Encode(key, properties[key], ""))
	}
	return text.String()
}

// sharedProperties returns the properties that the manager stores for the machines of a component.
func (h Handle) sharedProperties(
	provider platform.Provider, t *template.Template, component string, agent []string,
) map[string]string {
	own := platform.ModelProperties(t.App.Graph, t.Targets, component)

	if definer := platform.CapabilitiesOf(provider).Definer; definer != nil {
		return definer.SharedProperties(own) // permittedProperties adds the properties of the environment.
	}

	p := provider.Properties(manager.Machine{Component: component, Properties: own}, agent)
	if h.Platform().Remote {
		platform.ShareDescription(p, own)
	}

	return p
}

// defineTarget defines the target for the machines of a component. Existing machines do not change.
func (s *Running) defineTarget(
	ctx context.Context, component string, p map[string]string, mayExist bool,
) (string, error) {
	p["name"], p["handler"] = "machines of this host", s.provider.Handler().Describe().Handler
	op := manager.SetTarget{
		Target: manager.Target{ID: s.targetID(component), Text: encodeProperties(p), Properties: p},
		Change: mayExist,
	}

	_, err := s.manager.Do(ctx, "", op)
	if err != nil {
		op.Change = !mayExist
		_, err = s.manager.Do(ctx, "", op)
	}

	return op.Target.ID, err
}

// checkMachinesReachable returns an error if an existing machine cannot be found through the new targets, for example
// because they name another region. The manager would consider the machine lost, and never remove it.
func (s *Running) checkMachinesReachable(ctx context.Context) error {
	if !s.Platform().Regional || s.Target == nil || maps.Equal(s.Target, s.opt.Target) {
		return nil
	}

	next := s.Handle
	next.Target = s.opt.Target
	old := s.openProvider(nil)
	now := next.openProvider(nil)
	defer old.Close()
	defer now.Close()

	for _, a := range s.Applications() {
		app, err := s.StoredApp(a.Name)
		if err != nil {
			return err
		}

		for _, st := range app.Statuses {
			if !st.Machine || st.MachineID == "" {
				continue
			}

			is := func(p platform.Provider, absent bool) bool {
				spec := target.Spec{Key: s.machineKey(a.Name, st), ID: st.MachineID, Component: st.Component}
				spec.Properties, err = s.Current().resolveSecrets(p.Properties(machineOf(st), nil))
				if err != nil {
					return false // A manager reports the error, and then considers no machine lost.
				}

				m, err := p.Handler().Observe(ctx, spec)
				return err == nil && (m.Phase == target.Absent) == absent
			}
			if is(now, true) && is(old, false) {
				return i18n.Errorf("the machine of %s is where the environment %s had its target before, and cannot be "+
					"reached by the new one; change the target back, or undeploy the application first: "+
					"roboconf down %s", st.Path, s.Environment, shellword.File(s.Reference()))
			}
		}
	}

	return nil
}

// inspectTargets adds to c the problems of the targets that must provide a new machine.
func (p *planner) inspectTargets(ctx context.Context, c *Plan, app managerd.App) {
	inspector := p.capabilities.Inspector
	if inspector == nil || p.Environment == "" {
		return
	}

	seen := map[string]bool{}
	for m := range platform.Machines(c.deployedFiles.App) {
		element := target.ElementOf(p.Target, m.Path, m.Component)
		if st, _ := app.Status(m.Path); st.MachineID != "" || seen[element] {
			continue
		}

		seen[element] = true
		m.Properties = nil

		q := platform.Inspection{
			Source:     p.plannedSettingsDir(),
			Properties: p.provider.Properties(m, nil),
			Unadmitted: p.unadmitted,
		}

		q.Template = c.deployedFiles
		q.Element = element
		notes, blockers := inspector.Inspect(ctx, q)
		c.addRemarks(planline.Notes(notes), blockers)
	}
}

// appendNew appends the items that list does not contain yet. Duplicates arise, for example, when targets share hosts.
func appendNew[T comparable](list, items []T) []T {
	for _, item := range items {
		if !slices.Contains(list, item) {
			list = append(list, item)
		}
	}
	return list
}

// unusedImages returns the images that a model names but that are ignored, because its recipes run directly on this
// host.
func (p *planner) unusedImages(t *template.Template) (images []string) {
	if !p.Platform().SharesHost || p.Recipes != Run {
		return nil
	}

	for m := range platform.Machines(t.App) {
		if properties, _ := platform.Described(t.App.Graph, m, t.Targets); properties["docker.image"] != "" {
			images = append(images, properties["docker.image"])
		}
	}

	slices.Sort(images)
	return slices.Compact(images)
}

// hostStays reports whether recipes of a machine with these properties change a host that outlives the machine.
func (s *Running) hostStays(properties map[string]string) bool {
	return s.Current().Recipes == Run && s.opt.Platforms.ForTarget(properties).HostsStay
}
