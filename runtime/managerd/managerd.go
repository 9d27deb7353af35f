// Package managerd runs a manager inside a process.
//
// One goroutine, the event loop, owns the manager's state machine. Each step is first written to the journal, and then
// its effects are executed: the bus sends messages, a limited number of workers create and terminate machines, the
// template store provides files, and the feed informs subscribers.
package managerd

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/notify/mail"
	"github.com/roboconf/workbench/internal/notify/webhook"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/eventloop"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/report"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/target"
)

// Config holds the settings and adapters of a manager.
type Config struct {
	// Dir holds all data of the manager: the templates, the store and the readable copies. Only one manager can use it
	// at a time (MG-3).
	Dir    string
	Domain string     // "default" when empty
	Bus    bus.Opener // connects the manager to the broker
	// Switchable allows Manager.Switch to replace the broker while the manager runs (MS-40).
	Switchable bool
	// Broker is the broker address and credentials that agents get in their user data (MS-43).
	Broker bus.Settings
	// Route returns the broker settings for the agent of one machine. When nil, all agents get the same settings.
	Route func(key target.Key, to bus.Settings) (bus.Settings, error)
	// Accounts creates a broker account for each machine. When nil, all agents use the credentials of Broker.
	Accounts bus.Accounts
	Targets  *target.Registry
	// Agent returns the settings for the agents of an application, by name. When nil, there are none.
	Agent func(app string) map[string]string
	// Invite returns an invitation, which a new machine gets instead of its user data. The machine uses it to fetch the
	// user data itself; see Manager.UserData. When nil, machines get their user data directly.
	Invite func(key target.Key) (string, error)
	// Secret returns the value of ${secret:name} in the properties of targets. When nil, there are no secrets.
	Secret func(app, name string) (string, error)
	// InstanceSecret returns the value of a user's secret that the variables of an application refer to. uses lists all
	// places that refer to it, and is never empty. Calls are sequential. When nil, there are no such secrets.
	InstanceSecret func(app string, uses []model.SecretUse) (string, error)
	// GeneratedSecret is like InstanceSecret, but for a generated secret. If that has no value yet, it gets the value of
	// one of the replicas, which are paths of instances.
	GeneratedSecret func(app string, ref model.SecretRef, replicas ...string) (string, error)
	// Origin returns the information about the deployment that goes into the labels of a new machine. It may be nil.
	Origin func(m manager.Machine) target.Origin
	// Permit returns the properties that the target of a machine may use, before references in them are resolved. If it
	// leaves properties out, it also returns an error that says why, and no machine is created. When nil, all
	// properties are used.
	Permit func(m manager.Machine) (map[string]string, error)
	// HostStays reports whether the host of a machine with these properties outlives the machine. If so, the machine's
	// instances are stopped and undeployed before it is terminated. When nil, no host outlives its machine.
	HostStays func(properties map[string]string) bool
	// Console returns what a machine printed while it booted; see target.ConsoleReader. When nil, no machine has a
	// console.
	Console func(ctx context.Context, s target.Spec) (string, error)
	// BeforeDrain is called before an agent is asked to withdraw the exports of an instance that is about to stop. It
	// may take some seconds, and may be nil.
	BeforeDrain func(ctx context.Context, app, path string)
	// BeforeStop is called before an agent is asked to stop the process of an instance. It may take half a minute, and
	// may be nil.
	BeforeStop func(ctx context.Context, app, path string)
	// BeforeLeave is called when a cluster is about to stop a machine, as on a drained node. It may take 15 seconds,
	// and may be nil.
	BeforeLeave func(ctx context.Context, app, machine string)
	// BeforeStart is called before an agent is asked to start an instance. An error makes that start fail. It may be
	// nil.
	BeforeStart func(ctx context.Context, app, path string) error
	// RunTask runs a scheduled task, and returns when its program has ended. When nil, tasks fail.
	RunTask func(ctx context.Context, e manager.Outside) error
	// NoScripts disables the scripts that templates contain for their targets, which would run on this host.
	NoScripts bool

	// Folder returns the folder of an application. The application's commands may write files there, below
	// template.Output, and the preferences in it say who gets the alarms. When nil, commands can only write to the
	// temporary folder.
	Folder func(app string) string
	// Preferences returns the folder from which the preferences are read instead of Folder. It may be nil.
	Preferences func(app string) string
	// Mail returns the sender for the e-mails of an application's commands. When nil, commands cannot send e-mail.
	Mail func(app string) (mail.Sender, error)
	// Webhook returns the webhook that a key in an application's preferences configures. When nil, there are no
	// webhooks.
	Webhook func(app, key string) (webhook.Hook, error)
	// Environment is the name that follows the application's name in alarms. It may be "".
	Environment string

	Reports Reports

	CheckEvery time.Duration    // interval of the heartbeat checks; 60 s when zero
	Tolerated  int              // missed heartbeats that are tolerated; 2 when zero
	Boot       time.Duration    // see manager.Config
	Adopt      bool             // see manager.Config
	Takeover   manager.Takeover // see manager.Config
	Restarts   bool             // see manager.Config
	Heals      bool             // see manager.Config
	// Workers limits the parallel creations, and separately the parallel terminations. When zero, it is 8, or 32 in
	// clusters.
	Workers int

	// Output receives what recipes print. It is called from the event loop and must return immediately. It may be nil.
	Output func(manager.Output)
	Log    *slog.Logger // nil disables logging
	// Limits are the time limits for targets; target.DefaultLimits when zero.
	Limits target.Limits
	// Now is the clock; time.Now when nil.
	Now func() time.Time
}

// UserData returns the user data for a machine that fetches its data itself.
func (m *Manager) UserData(ctx context.Context, key target.Key) (string, error) {
	return m.machines.fullUserData(ctx, key)
}

// Manager is a running manager. Its methods may be called from any goroutine.
type Manager struct {
	cfg               Config
	log               *slog.Logger
	templates         *template.Store
	store             *journal
	loop              *eventloop.Loop
	bus               bus.Bus
	switchableBus     *bus.Switch       // the same as bus if Config.Switchable is set; otherwise nil
	subscriptions     bus.Subscriptions // used by the event loop only
	machines          *machineWorkers
	executed          *executedLog
	tasks             runningTasks
	fileMu            sync.Mutex // held while a command writes a file, because two may append at once
	feed              *feed.Feed
	restoredTemplates []manager.TemplateID // templates in the restored state
	backlog           backlog
	held              heldMessages
	usage             usageQueries
	leaveRequests     chan *message.Envelope // see message.LeaveRequest
	secretRequests    chan *message.Envelope // requests for secrets

	stop     context.CancelFunc // cancels the goroutines that work waits for
	work     sync.WaitGroup
	ended    chan struct{} // closed when the event loop has stopped
	endCause error         // why the loop stopped; only valid once ended is closed
	closed   atomic.Bool

	commitMu sync.Mutex // held while the history, the views and the feed do not agree

	mu           sync.Mutex
	ids          message.IDs // generates the ids of operations
	answers      map[string]chan []error
	acks         map[*message.Envelope]func()
	activeSwitch *brokerSwitch // the broker switch in progress; nil when there is none
	views        map[string]App
	viewsChanged chan struct{} // closed when views change, then replaced

	exportedVersions  map[string]uint64 // versions of the readable copies, by folder; used by the event loop only
	targetsChanged    bool              // the readable copies of targets are out of date; used by the event loop only
	probesRefreshedAt time.Time         // when the views last got the values of probes; used by the event loop only
	exports           chan exportBatch

	reportMu sync.Mutex
	reports  report.Folder // guarded by reporting
}
