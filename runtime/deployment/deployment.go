// Package deployment runs an application with its broker, its manager, its machines.
//
// The state of a deployment is stored in a folder of the user, one for each application folder, so that other terminals
// can find it, as can the next process after a crash.
//
// A Record is what is stored about a deployment. A Handle adds the adapters that reach its machines, and Running is the
// deployment inside its manager. The packages below this one are parts that own their state.
package deployment

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/notify/mail"
	"github.com/roboconf/workbench/internal/notify/webhook"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/faults"
	"github.com/roboconf/workbench/runtime/deployment/outputlog"
	"github.com/roboconf/workbench/runtime/deployment/removal"
	"github.com/roboconf/workbench/runtime/deployment/secrets"
	"github.com/roboconf/workbench/runtime/deployment/website"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/plugin/mock"
	"github.com/roboconf/workbench/runtime/target"
)

// Options configure a deployment.
type Options struct {
	Root   string // the folder that contains the deployments of the user, see Root
	Source string // the folder of the application
	// Platforms are the kinds of machines that this program supports.
	Platforms platform.Registry
	// Environment is the name of an environment of the application, or "" for this host. Target holds the properties of
	// the targets of that environment.
	Environment string
	Target      map[string]string
	// Domain names the deployment that the application joins or starts. If it is empty, the application gets its own
	// deployment.
	Domain string
	// Known is true if the deployment already contains the application. Its files may then be missing.
	Known bool
	// Draft is an optional folder whose files Preview uses instead of the files in Source.
	Draft string
	// Unadmitted tells a plan that the hosts may not know the key of this manager yet.
	Unadmitted bool
	// Broker is the broker that the user chose. If it is empty, the previous choice stays, initially brokers.Embedded.
	Broker  brokers.Choice
	Brokers brokers.Drivers
	// Machines selects one of Platforms. If it is empty, the previous choice stays, initially the default of the
	// registry.
	Machines platform.Kind
	// Recipes is Simulated or Run. If it is empty, the previous choice stays, initially the default of the platform.
	Recipes string
	// Agent is the command that starts an agent, with its arguments.
	Agent []string
	// Durations returns how long the simulated recipes of the application in a folder take. If it is nil, they take no
	// time.
	Durations func(dir string, app *model.Application) (mock.Script, error)
	// Beat is the interval between two heartbeats of an agent. The default is one second.
	Beat time.Duration
	// Grace is how long recipes may run without progress when everything is undeployed. The default is removal.Grace.
	Grace time.Duration
	// Secret returns the shared value of ${secret:NAME}, which is used if the application has no value of its own. It
	// may be nil.
	Secret func(name string) (string, error)
	// Trust stores which uses of this host are allowed for each folder. Without a store, all such uses are refused.
	Trust   trust.Store
	Reports managerd.Reports
	// Listen starts to serve clients as soon as the manager runs. It may be nil.
	Listen func(*Running) (Listener, error)
	// Monitor looks for incidents of an application in an environment, until ctx is canceled. It may be nil.
	Monitor func(ctx context.Context, app Monitored)
	// Progress receives progress while the deployment opens, such as the start of RabbitMQ; it may be nil. Later
	// progress is reported by events of the kind feed.Progress.
	Progress func(i18n.Text)
	Log      *slog.Logger // nil disables logging
}

// The values of Options.Recipes, which say whether recipes are simulated or really run.
const (
	Simulated = platform.Simulated
	Run       = platform.Run
)

// defaultBootTimeout is how long the agent of a new machine may take to send its first message.
const defaultBootTimeout = time.Minute

// createTimeout limits the attempts to create a machine. It is shorter than the timeout for a cloud, because a user is
// waiting.
const createTimeout = 2 * time.Minute

// Running is an application of a deployment that this process manages.
type Running struct {
	Application
	*perApp
	*shared
	// draft and unadmitted are set by WithFiles.
	draft      string
	unadmitted bool
}

// shared holds the state that all applications of a running deployment share.
type shared struct {
	Handle
	opt          Options
	log          *slog.Logger
	onProgress   func(i18n.Text) // see Options.Progress
	provider     platform.Provider
	capabilities platform.Capabilities
	manager      *managerd.Manager
	listener     Listener
	faults       *faults.Injector
	connection   platform.Connection // nil if agents reach the broker directly
	invitations  platform.Inviter    // invitations is nil unless machines fetch their own settings.
	links        linkReports
	unlock       func()
	// downRequested is closed when another program requests the removal of the deployment.
	downRequested chan struct{}
	downOnce      sync.Once // closes downRequested
	// leaveRequested is closed when another program asks this manager to stop.
	leaveRequested chan struct{}
	leaveOnce      sync.Once   // closes leaveRequested
	isOpen         atomic.Bool // set when Open has succeeded

	relabeling   pendingTask // relabeling is requested when machines may differ from their targets, see needsRelabel.
	backupMu     sync.Mutex
	watchers     sync.WaitGroup // see watchReleases
	membershipMu sync.Mutex     // held while an application is added or removed
	appsMu       sync.Mutex     // guards apps
	apps         map[int]*perApp
	brokers      *brokers.Set
	generated    *secrets.Generated
	mu           sync.Mutex // guards the record
}

// Open starts the broker and the manager of a deployment, and resumes any work that a killed process left unfinished.
// It does not change the application; Plan and Apply do that.
func Open(ctx context.Context, o Options) (*Running, error) {
	if err := checkDomain(o.Domain); err != nil {
		return nil, err
	}

	if err := o.checkBroker(); err != nil {
		return nil, err
	}

	source, err := absoluteDir(o.Source)
	if err != nil {
		return nil, err
	}

	name, err := o.applicationName(source)
	if err != nil {
		return nil, err
	}

	if err := o.checkNotLost(ctx, name, source); err != nil {
		return nil, err
	}

	f, unlock, err := lockFolder(ctx, o, name, source)
	if err != nil {
		return nil, err
	}

	first := f.Created.IsZero()

	s := &Running{Application: f.Application, perApp: &perApp{}, shared: &shared{
		Handle:         f,
		opt:            o,
		log:            o.Log,
		unlock:         unlock,
		downRequested:  make(chan struct{}),
		leaveRequested: make(chan struct{}),
		apps:           map[int]*perApp{},
		generated:      f.Generated(),
	}}

	if s.log == nil {
		s.log = slog.New(slog.DiscardHandler)
	}

	s.onProgress = o.Progress
	s.opt.Progress = s.reportProgress
	s.listener = noListener{}

	if err := s.start(ctx); err != nil {
		ctx := context.WithoutCancel(ctx)
		err = errors.Join(err, s.leaveKeepingLock(ctx))
		if first { // Nothing has ever worked with these options, so they must not stay stored.
			err = errors.Join(err, s.Current().removeUnstarted(ctx))
		}
		s.unlock()
		return nil, err
	}

	s.isOpen.Store(true)

	for _, app := range s.openApplications() {
		app.watchReleases()
	}

	return s, nil
}

// applicationName returns the name of the application, from its files or, if it is Known, from the record.
func (o Options) applicationName(source string) (string, error) {
	if !o.Known {
		return checkedApplicationName(o.Source) // Errors show the folder as the user wrote it.
	}
	f, err := o.Host().Find(In(source, o.Environment))
	return f.Name, err
}

// lockFolder opens and locks the folder of a deployment. If an earlier process stored options that never worked, it
// removes them, so that a broker that cannot start does not stay selected.
func lockFolder(ctx context.Context, o Options, name, source string) (f Handle, unlock func(), err error) {
	var running error
	err = retryWhileLocked(ctx, func() error {
		f, unlock, err = openFolder(o, name, source)
		if errors.Is(err, api.ErrHeld) && f.hasManager(ctx) {
			running = err
			return nil
		}
		return err
	})

	if running != nil {
		return f, nil, running
	}
	if err != nil || f.Created.IsZero() || f.Address != "" || f.Takeover.Term != 0 {
		return f, unlock, err
	}

	err = f.removeUnstarted(ctx)
	unlock()
	if err != nil {
		return f, nil, err
	}

	return openFolder(o, name, source)
}

// removeUnstarted removes a deployment whose broker never ran. The caller holds its lock.
func (h Handle) removeUnstarted(ctx context.Context) error {
	if h.Platform().FindEngine != nil && h.Engine == "" { // No engine was found, so only the folder exists.
		return removal.RemoveFolder(h.Dir)
	}
	// This deployment has created no machines, so any that exist belong to a deployment whose folder was deleted.
	if h.hasMachines(ctx) {
		return removal.RemoveFolder(h.Dir)
	}

	return h.remains().Remove(ctx, func(i18n.Text) {})
}

// start starts all parts of the deployment in the order of their dependencies.
func (s *Running) start(ctx context.Context) (err error) {
	retargeted := !s.Created.IsZero() && !s.opt.Known && s.opt.Retargets(s.Record)

	if err := s.resolveOptions(ctx); err != nil {
		return err
	}

	if err := s.chooseEngine(ctx); err != nil {
		return err
	}

	s.programs = s.opt.Programs()

	s.provider = s.openProvider(s.opt.Progress)
	s.capabilities = platform.CapabilitiesOf(s.provider)

	reached, err := s.provider.Prepare(ctx)
	if err != nil {
		return err
	}

	network := brokers.Network{Here: reached.Here, Apart: reached.Apart, Sidecar: s.Engine != ""}
	if err := s.openBrokers(ctx, network); err != nil {
		return err
	}

	opened, err := s.openApplication(s.Application)
	if err != nil {
		return err
	}

	s.perApp = opened.perApp

	if retargeted { // A push has approved the targets, and the manager acts on them immediately.
		if err := s.savePushedSettings(ctx); err != nil {
			return err
		}
	}

	s.faults, err = s.newFaultInjector()
	if err != nil {
		return err
	}

	ready := make(chan struct{})
	if err := s.connectAgents(ctx, ready); err != nil {
		return err
	}

	if err := s.openManager(ctx); err != nil {
		return err
	}

	if err := s.admitAgents(ctx); err != nil {
		return err
	}

	if err := s.faults.Recover(ctx); err != nil {
		return err
	}

	close(ready)

	if s.opt.Listen != nil {
		l, err := s.opt.Listen(s)
		if err != nil {
			return err
		}
		s.listener = l
	}

	return s.brokers.Resume(ctx)
}

// openManager starts the manager with hooks into this deployment, and sets s.manager.
func (s *Running) openManager(ctx context.Context) error {
	targets, err := target.NewRegistry(s.guardData(s.faults.Guard(s.leasedHandler())))
	if err != nil {
		return err
	}

	managerReady := make(chan struct{}) // closed when s.manager is set
	beat := cmp.Or(s.opt.Beat, time.Second)

	limits := target.DefaultLimits()
	limits.Unknown = cmp.Or(s.Platform().CreateTimeout, createTimeout)
	s.manager, err = s.brokers.OpenManager(ctx, managerd.Config{
		Dir:        s.path("manager"),
		Domain:     s.Domain,
		Targets:    targets,
		Limits:     limits,
		Agent:      func(app string) map[string]string { return s.forEvent(app).agentSettings(beat) },
		CheckEvery: beat,
		Boot:       cmp.Or(s.Platform().BootTimeout, defaultBootTimeout),
		Invite:     s.inviteHook(ctx, managerReady),
		Output:     s.storeOutput,
		Reports:    s.opt.Reports,
		Secret: func(app, name string) (string, error) {
			return s.forEvent(app).Current().machineSecretReader(s.opt.Secret)(name)
		},
		Origin: func(m manager.Machine) target.Origin {
			f := s.Current()
			return f.machineOrigin(target.For(f.Target, m.Path, m.Component))
		},
		Permit: func(m manager.Machine) (map[string]string, error) {
			return s.forEvent(m.App).permittedProperties(m)
		},
		NoScripts:   true,
		Route:       s.routeAgent,
		Log:         s.log,
		HostStays:   s.hostStays,
		Console:     s.consoleReader(),
		BeforeDrain: s.siteHook(managerReady, (*website.Keeper).HoldFor),
		BeforeStop:  s.siteHook(managerReady, (*website.Keeper).Withdraw),
		BeforeLeave: s.siteHook(managerReady, (*website.Keeper).Leave),
		BeforeStart: s.beforeStartHook(managerReady),
		RunTask:     s.runTaskHook(managerReady),
		InstanceSecret: func(app string, uses []model.SecretUse) (string, error) {
			return s.forEvent(app).secretResolver().Value(uses)
		},
		GeneratedSecret: s.generated.Value,
		Folder:          func(app string) string { return s.forEvent(app).Source },
		Mail:            func(app string) (mail.Sender, error) { return s.forEvent(app).mailSender() },
		Preferences:     func(app string) string { return s.forEvent(app).Current().settingsDir() },
		Webhook:         func(app, key string) (webhook.Hook, error) { return s.forEvent(app).webhookFor(key) },
		Environment:     s.Environment,
		Takeover:        s.Takeover.forManager(),
		Restarts:        s.Platform().Restarts,
		Heals:           s.Heals(),
	}, s.faults.Connect)
	if err != nil {
		return s.withRecoveryAdvice(err)
	}

	close(managerReady)
	return nil
}

// resolveOptions merges the options with the choices of an earlier process, and stores the result before anything is
// created.
func (s *Running) resolveOptions(ctx context.Context) error {
	if s.opt.Broker != "" {
		if err := s.opt.Broker.Check(); err != nil {
			return err
		}
	}

	isNew := s.Created.IsZero()
	if isNew {
		s.Machines, s.Recipes = s.opt.initialPlatform(ctx)
		s.Environment = s.opt.Environment
		s.Created = time.Now().UTC().Truncate(time.Second)
	} else if err := s.CheckOptions(s.opt.Machines, s.opt.Recipes); err != nil {
		return err
	}

	if !isNew && s.needsRelabel(s.opt.Target) {
		s.relabeling.request()
	}

	if s.opt.Target != nil { // The targets may list other hosts now.
		if err := s.checkMachinesReachable(ctx); err != nil {
			return err
		}
		s.Target = s.opt.Target
	}

	if _, err := s.opt.Broker.For(brokers.Network{Sidecar: s.Platform().FindEngine != nil}); err != nil {
		return err
	}

	// A later change of the broker is made by brokers.Set.Resume.
	s.Broker = cmp.Or(s.Broker, s.opt.Broker.Redacted(), brokers.Embedded)
	return s.save()
}

// CheckOptions returns an error if machines or recipes differ from what the deployment was created with, see Options.
// An empty value matches anything.
func (f Record) CheckOptions(machines platform.Kind, recipes string) error {
	for _, choice := range []struct{ what, given, kept string }{
		{"machines", string(machines), string(f.Machines)}, {"recipes", recipes, f.Recipes},
	} {
		if choice.given != "" && choice.given != choice.kept {
			return i18n.Errorf("up %s: %s: its machines were made with %s, not with %s; roboconf down first",
				f.Source, choice.what, choice.kept, choice.given)
		}
	}

	return nil
}

// storeOutput appends the output of a recipe or the result of a probe to the log of its application. The event loop of
// the manager calls it.
func (s *Running) storeOutput(o manager.Output) {
	app := s.forEvent(o.App)
	if app.output == nil { // The application was removed.
		return
	}

	op := o.Operation.String()
	switch {
	case o.Probe:
		op = "probe"
	case o.Service:
		op = outputlog.Service
	}

	app.output.Add(outputlog.Piece{Offset: o.Offset, LogLine: api.LogLine{
		Time:   time.Now().UTC(),
		Path:   o.Path,
		Op:     op,
		Run:    cmp.Or(o.Run, o.Request),
		Stream: o.Stream,
		Text:   o.Text,
		Cut:    o.Truncated,
	}})
}

// Status returns the current status.
func (s *Running) Status() api.Status {
	revision := s.Feed().Revision()
	app := s.Present()
	s.output.Sync() // Failures are reported with their output.

	st := s.Current().RecordedStatus()
	st.Running = true
	st.Pid = os.Getpid()
	st.Revision = revision

	state := s.manager.Bus().State()
	st.Broker.State = state.Status.Label()
	st.Broker.Reason = state.Reason
	st.Instances = s.Current().describeInstances(app)
	st.Faults = s.faults.List(s.Name)
	s.Current().addAutomation(&st, app.Automation)
	s.Current().addBackups(&st, time.Now())
	s.Current().addMove(&st)
	s.addWriterAlarm(&st)
	s.addSiteHealth(&st)
	s.addBindAdvice(app.Graph, st.Instances)
	s.Current().addOlderAgents(&st, app)

	outlooks := s.machineOutlooks(app)
	for n, i := range st.Instances {
		st.Instances[n].Outlook = outlooks[i.Path]
	}

	st.SetEndpoint()
	s.Current().markChangedSecrets(st.Instances, app)
	s.releases.AddTo(&st, app)

	return st
}

// RecordedStatus returns the part of the status that is known from the record alone.
func (f Record) RecordedStatus() api.Status {
	next := ""
	state := i18n.Text("[[broker]]not running")

	if f.Next != nil {
		next = string(f.Next.Broker)
	}
	if f.Broker == brokers.Sidecar { // A sidecar serves the machines without a manager.
		state = "running without a manager"
	}

	var expires time.Time
	if all := f.expiryTimes(); len(all) > 0 {
		expires = all[0]
	}

	return api.Status{
		Expires:     expires,
		Name:        f.Name,
		Source:      f.Source,
		Domain:      f.Domain,
		Environment: f.Environment,
		Machines:    string(f.Machines),
		Recipes:     f.Recipes,
		Endpoint:    f.siteStore().URL(),
		Maintenance: f.siteStore().Maintenance(),
		Broker:      api.BrokerInfo{Kind: string(f.Broker), Address: f.Address, State: state, Next: next},
		Instances:   []api.Instance{},
	}
}

// Current returns a copy of the record with its adapters, because the record changes while the deployment runs.
func (s *Running) Current() Handle {
	s.mu.Lock()
	defer s.mu.Unlock()

	h := s.Handle
	h.Application = s.Application

	return h
}

// changeRecord applies a change to the record. It saves the result to disk before it updates the record in memory.
func (s *Running) changeRecord(change func(*Stored)) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	next := s.Handle
	change(&next.Stored)
	if err := next.save(); err != nil {
		return err
	}

	// Only these fields are copied, because the others are read without a lock.
	s.State = next.State
	s.Stored.Application = next.Stored.Application
	s.More = next.More
	s.Joined = next.Joined
	s.Accepted = next.Accepted
	s.Superseded = next.Superseded

	return nil
}

// announce publishes a text as an event.
func (s *Running) announce(text i18n.Text) {
	s.Feed().Publish(feed.Event{What: feed.Said, Text: text})
}

// Feed returns the events of the manager.
func (s *Running) Feed() *feed.Feed { return s.manager.Feed() }

// LastOutput is like Record.LastOutput, but includes output that has not been written to disk yet.
func (s *Running) LastOutput(path, op string) []string {
	s.output.Sync()
	return s.Current().LastOutput(path, op)
}

// Manager returns the manager of the deployment.
func (s *Running) Manager() *managerd.Manager { return s.manager }

// DownRequested returns a channel that is closed when another program requests the removal of the deployment. The owner
// of s then calls Down.
func (s *Running) DownRequested() <-chan struct{} { return s.downRequested }

// Leave stops the manager and unlocks the deployment. Machines keep running, and the next manager finds them. It must
// be called at most once.
func (s *Running) Leave(ctx context.Context) error {
	var err error
	s.closeListener()
	s.watchers.Wait()

	if s.manager != nil {
		err = errors.Join(s.faults.EndAll(ctx), s.manager.Close(ctx))
	}
	if s.faults != nil {
		s.faults.Close()
	}

	s.appsMu.Lock()
	for _, r := range s.apps {
		r.output.Close()
		r.actions.Close()
	}
	s.appsMu.Unlock()

	if s.connection != nil {
		s.connection.Close()
	}
	if s.brokers != nil {
		err = errors.Join(err, s.brokers.Close(ctx))
	}
	if s.provider != nil {
		s.provider.Close()
	}

	s.unlock()
	return err
}
