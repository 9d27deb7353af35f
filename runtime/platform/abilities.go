package platform

import (
	"context"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/runtime/platform/reach"
	"github.com/roboconf/workbench/runtime/target"
)

// ImageMaker is a Provider whose machines need images on this host.
type ImageMaker interface {
	// MissingImages describes the images that must be built or pulled before the machines of an application are
	// created.
	MissingImages(ctx context.Context, t *template.Template) ([]i18n.Text, error)
}

// ImageReceiver is a Provider to which clients can send images.
type ImageReceiver interface {
	// OfferImage returns the parts of an image that the provider lacks. If it already has the image, it keeps it for
	// the deployment.
	OfferImage(ctx context.Context, q api.ImageOffer) (api.ImageNeed, error)
	// ReceiveImage stores an image. It removes earlier images of components and of rebuilds, except for those whose
	// ID or model.DockerRebuilt is in kept.
	ReceiveImage(ctx context.Context, q api.ImageContent, kept []string) error
	// RenewTools makes the proxy and the backups of the server use the image of a rebuild, on behalf of an application.
	// After an error, they keep their previous image.
	RenewTools(ctx context.Context, app string, rebuilt time.Time) error
	// RemoveImages removes the received images that no other deployment uses.
	RemoveImages(ctx context.Context) error
}

// WrittenFileLister is a Provider of containers that can list what their programs have written.
type WrittenFileLister interface {
	// WrittenFiles returns the files that the program of an image has written into its own folder, outside of volumes.
	// moved is true if the next machine gets them.
	WrittenFiles(ctx context.Context, s target.Spec) (files []string, moved bool, err error)
}

// Replacer is a Provider of containers that can access their files.
type Replacer interface {
	WrittenFileLister

	// KeepData arranges that, when a machine is destroyed, the next machine at the same path gets its data.
	KeepData(k target.Key) error
	// HasOtherImage reports whether the image that the properties name now differs from the image that the machine
	// runs.
	HasOtherImage(ctx context.Context, s target.Spec) (bool, error)
	// TakenPort describes the host port that keeps a stopped machine from starting, or returns "" if there is none.
	TakenPort(ctx context.Context, s target.Spec) (i18n.Text, error)
	// SeesFiles reports whether containers can mount files of this host.
	SeesFiles() bool
}

// HostUser is a Provider whose machines may use this host in ways that the user must allow.
type HostUser interface {
	// Uses returns the ways in which a machine with these properties uses this host, see UseFinder.
	Uses(properties map[string]string, where func(key string) string) []trust.Use
}

// Inspector is a Provider that finds out for a plan whether a target can provide a new machine.
type Inspector interface {
	// Inspect checks a target without changing anything. blockers are reasons why the machine would not work.
	Inspect(ctx context.Context, q Inspection) (notes, blockers []i18n.Text)
}

// Inspection names a target that has to provide a new machine.
type Inspection struct {
	Source     string // the folder of the application
	Template   *template.Template
	Element    string // the element that has the target, see target.Each
	Properties map[string]string
	Unadmitted bool // Hosts may not know the key of this manager yet.
}

// Reviewer is a Provider that finds out for a plan whether it can provide all new machines together.
type Reviewer interface {
	// Review checks the machines without changing anything. blockers are reasons why machines would be refused.
	Review(ctx context.Context, q Review) (lines []planline.Line, blockers []i18n.Text)
}

// Review describes the machines that an application should have after a plan.
type Review struct {
	App      string
	Template *template.Template
	Status   func(path string) manager.Status // the zero value for a new instance
	Replaced []string                         // the paths of the existing machines that are created again
	Surge    map[string]string                // maps each temporary replica in Template to its original, by path
}

// AgentUpgrader is a Provider that can replace the agent of a machine while its software keeps running.
type AgentUpgrader interface {
	// UpgradeAgent stops the agent, and starts the program that the properties name. It is idempotent.
	UpgradeAgent(ctx context.Context, s target.Spec) error
}

// Estimator is a Provider whose machines cost money, have quotas, and may be in several networks.
type Estimator interface {
	// Estimate returns the costs and the connectivity of the machines of a template, without changing anything. exists
	// reports whether the machine of an instance exists.
	Estimate(ctx context.Context, source string, t *template.Template, exists func(path string) bool) (Estimate, error)
	// Bill returns the total cost of the machines with the given properties.
	Bill(ctx context.Context, source string, machines []map[string]string) (price.Bill, error)
}

// Estimate says what the machines of an application cost, and how they reach each other.
type Estimate struct {
	Expenses *api.Expenses
	Created  map[string]price.Bill // the bill of each new machine, by path
	Reach    reach.Answer
}

// Leaser is a Provider on which the managers of several hosts could create machines for one environment.
type Leaser interface {
	// Leased returns a handler that refuses to create machines while another manager has machines in the environment.
	Leased() target.Handler
}

// Definer is a Provider on which machines of the same component can have different targets.
type Definer interface {
	// SharedProperties returns the subset of the model's properties that the manager stores for the component.
	SharedProperties(own map[string]string) map[string]string
}

// Sweeper is a Provider whose list of machines omits the machines whose files are damaged or deleted.
type Sweeper interface {
	// RemoveDamaged terminates the machines with damaged files.
	RemoveDamaged(ctx context.Context, progress func(i18n.Text)) error
	// EndLost terminates a machine whose files were deleted. It also works after Close.
	EndLost(ctx context.Context, machineID string) error
}

// Observer is a Provider that knows more about machines than their manager.
type Observer interface {
	// Facts describes the machines of an application, by path. It omits whatever it cannot observe.
	Facts(ctx context.Context, app string, machines []manager.Status) map[string]api.MachineFacts
}

// Locator is a Provider whose machines move between nodes, and publish their ports at other addresses than their own.
type Locator interface {
	// Locate returns the node of a machine, and how users reach its ports. It may be called often.
	Locate(app string, machine manager.Status, hasPorts bool) (node string, endpoints []string, access i18n.Text)
}

// PortAwaiter is a Provider whose published ports open a little after their programs have started.
type PortAwaiter interface {
	// AwaitPorts waits until the published ports of a settled application accept connections.
	AwaitPorts(ctx context.Context, app api.App)
}

// LogReader is a Provider that can read the logs of agents.
type LogReader interface {
	// FollowLog passes the last lines of a machine's agent log to take, then new lines until ctx is canceled. It
	// returns immediately if it cannot read that log.
	FollowLog(ctx context.Context, app string, machine manager.Status, take func(...api.AgentLine))
}

// OneOffRunner is a Provider that can run a command in a temporary copy of a machine.
type OneOffRunner interface {
	// RunOneOff runs the command, and removes the copy. The streams of t carry the protocol of package execwire.
	RunOneOff(ctx context.Context, m Machine, t Terminal, q target.OneOff) error
	// RemoveOneOffs removes the copies that still exist, of all applications if app is empty.
	RemoveOneOffs(ctx context.Context, app string) error
}

// VolumeStore is a Provider whose volumes users list and remove by name.
type VolumeStore interface {
	// Volumes returns the volumes of a deployment, or of all deployments if domain is empty.
	Volumes(ctx context.Context, domain string) ([]api.Volume, error)
	// RemoveVolume removes a volume with its content.
	RemoveVolume(ctx context.Context, name string) error
}

// VolumeStore opens the first volume store among the targets of an environment, or the store of this host if the
// environment has no targets. The store is nil if there is none. Otherwise, the caller must call release.
func (r Registry) VolumeStore(environment map[string]string) (store VolumeStore, release func()) {
	for _, properties := range target.Each(environment) {
		for _, p := range r {
			if len(environment) > 0 && p.Kind != r.ForTarget(properties).Kind {
				continue
			}

			provider := p.Open(Deployment{Target: properties})
			if store := CapabilitiesOf(provider).VolumeStore; store != nil {
				return store, provider.Close
			}

			provider.Close()
		}
	}

	return nil, nil
}

// Access uses the permissions of the user to give a manager on another host access to targets. key is the public SSH
// key of that manager.
type Access interface {
	// Admit authorizes the key for a target. It returns the identities of the target's hosts, as lines of a known_hosts
	// file.
	Admit(ctx context.Context, properties map[string]string, key string) (knownHosts string, err error)
	// Dismiss revokes the key from all targets, and from the hosts in admitted that the targets no longer list.
	Dismiss(ctx context.Context, targets []map[string]string, admitted []string, key string) error
	// Relocate rewrites, in place, the properties that name files of this host. keys is the folder on the manager's
	// host with the files key and known_hosts. bring sends the file of a property to that host, and returns its path
	// there.
	Relocate(
		properties map[string]string, keys string, bring func(property string, content []byte) (string, error),
	) error
	// Relocates reports whether Relocate may change or add a property.
	Relocates(property string) bool
}

// Claimer is a Provider whose machines a manager on another host can take over. Its Connection reports
// target.ErrSuperseded to the previous manager.
type Claimer interface {
	// Immovable returns an error if a takeover is not possible with the targets of this deployment.
	Immovable() error
	// Claim makes a machine refuse managers whose term is lower than Deployment.Term. It returns the highest term that
	// the machine has seen.
	Claim(ctx context.Context, s target.Spec) (target.Term, error)
}
