package platform

import (
	"context"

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
	// MissingImages returns what must be built or pulled before the machines of an application are created, as text.
	MissingImages(ctx context.Context, t *template.Template) ([]i18n.Text, error)
}

// ImageReceiver is a Provider to which clients can send images.
type ImageReceiver interface {
	// OfferImage says what it lacks of an image. One that it has is kept for the deployment.
	OfferImage(ctx context.Context, q api.ImageOffer) (api.ImageNeed, error)
	// ReceiveImage stores an image. It removes earlier ones of components, unless their ids are kept.
	ReceiveImage(ctx context.Context, q api.ImageContent, kept []string) error
	// RemoveImages removes those that no other deployment has.
	RemoveImages(ctx context.Context) error
}

// Replacer is a Provider of containers that has their files within reach.
type Replacer interface {
	// KeepData makes the next machine at the path of a machine get its data, when that is destroyed.
	KeepData(k target.Key) error
	// HasOtherImage reports whether the image that some properties name is not that of their machine any more.
	HasOtherImage(ctx context.Context, s target.Spec) (bool, error)
	// TakenPort says which port of the host keeps a stopped machine from starting; "" if none does.
	TakenPort(ctx context.Context, s target.Spec) (i18n.Text, error)
	// WrittenFiles returns the data that the program of an image has written into its own folder, outside of volumes.
	// moved reports whether the next machine gets them.
	WrittenFiles(ctx context.Context, s target.Spec) (files []string, moved bool, err error)
	// SeesFiles reports whether containers can mount files of this host.
	SeesFiles() bool
}

// HostUser is a Provider whose machines may use this host in ways that the user must allow.
type HostUser interface {
	// Uses is a UseFinder.
	Uses(properties map[string]string, where func(key string) string) []trust.Use
}

// Inspector is a Provider that finds out for a plan whether a target can provide a new machine.
type Inspector interface {
	// Inspect only reads. Blockers are reasons why the machine would not work.
	Inspect(ctx context.Context, q Inspection) (notes, blockers []i18n.Text)
}

// Inspection names a target that has to provide a new machine.
type Inspection struct {
	Source     string // the folder of the application
	Template   *template.Template
	Element    string // that has the target, see target.Each
	Properties map[string]string
	Unadmitted bool // hosts may not know the key of this manager yet
}

// Reviewer is a Provider that finds out for a plan whether it can provide all new machines together.
type Reviewer interface {
	// Review only reads. Blockers are reasons why machines would be refused.
	Review(ctx context.Context, q Review) (lines []planline.Line, blockers []i18n.Text)
}

// Review has the machines that an application should have.
type Review struct {
	App      string
	Template *template.Template
	Status   func(path string) manager.Status // the zero value for a new instance
	Replaced []string                         // the paths of the machines that exist, and are created again
}

// AgentUpgrader is a Provider that can replace the agent of a machine while its software keeps running.
type AgentUpgrader interface {
	// UpgradeAgent ends the agent, and starts the program that the properties name. It may be repeated.
	UpgradeAgent(ctx context.Context, s target.Spec) error
}

// Estimator is a Provider whose machines cost money, have quotas, and may be in several networks.
type Estimator interface {
	// Estimate only reads. exists reports whether the machine of an instance exists.
	Estimate(ctx context.Context, source string, t *template.Template, exists func(path string) bool) (Estimate, error)
	// Bill returns what machines cost together, by their properties.
	Bill(ctx context.Context, source string, machines []map[string]string) (price.Bill, error)
}

// Estimate says what the machines of an application cost, and how they reach each other.
type Estimate struct {
	Expenses *api.Expenses
	Created  map[string]price.Bill // of each new machine, by path
	Reach    reach.Answer
}

// Leaser is a Provider on which the managers of several hosts could create machines for one environment.
type Leaser interface {
	// Leased returns a handler that creates no machines beside those of another manager.
	Leased() target.Handler
}

// Definer is a Provider whose machines of one component can have different targets.
type Definer interface {
	// SharedProperties returns those of the properties of the model that the manager stores for the component.
	SharedProperties(own map[string]string) map[string]string
}

// Sweeper is a Provider whose list of machines lacks those with damaged or deleted files.
type Sweeper interface {
	// RemoveDamaged ends the machines with damaged files.
	RemoveDamaged(ctx context.Context, progress func(i18n.Text)) error
	// EndLost ends a machine whose files were deleted. It also works after Close.
	EndLost(ctx context.Context, machineID string) error
}

// Observer is a Provider that knows more about machines than their manager.
type Observer interface {
	// Facts describes machines of an application, by path. What cannot be seen is left out.
	Facts(ctx context.Context, app string, machines []manager.Status) map[string]api.MachineFacts
}

// Locator is a Provider whose machines move between nodes, and have their ports at other addresses than their own.
type Locator interface {
	// Locate returns the node of a machine, and how users reach its ports. It may be called often.
	Locate(app string, machine manager.Status, hasPorts bool) (node string, endpoints []string, access i18n.Text)
}

// LogReader is a Provider that can read the logs of agents.
type LogReader interface {
	// FollowLog passes on the last lines of the agent of a machine, then new ones until ctx ends. It returns at once if
	// it cannot read that log.
	FollowLog(ctx context.Context, app string, machine manager.Status, take func(...api.AgentLine))
}

// VolumeStore is a Provider whose volumes users list and remove by name.
type VolumeStore interface {
	// Volumes returns those of a deployment, or of all when domain is "".
	Volumes(ctx context.Context, domain string) ([]api.Volume, error)
	// RemoveVolume removes a volume with its content.
	RemoveVolume(ctx context.Context, name string) error
}

// VolumeStore opens the first volume store among the targets of an environment; that of this host if it has none. The
// store is nil if there is none. Otherwise the caller must call release.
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

// Access gives the manager on another host what it needs for targets, with the rights of the user. key is the public
// SSH key of that manager.
type Access interface {
	// Admit lets the key use a target. It returns the identities of its hosts, as lines of a known_hosts file.
	Admit(ctx context.Context, properties map[string]string, key string) (knownHosts string, err error)
	// Dismiss takes that back from all targets, and from the admitted hosts that they do not have any more.
	Dismiss(ctx context.Context, targets []map[string]string, admitted []string, key string) error
	// Relocate changes the properties that name files of this host. keys is the folder with the files key and
	// known_hosts there. bring sends a file for a property, and returns its path there.
	Relocate(
		properties map[string]string, keys string, bring func(property string, content []byte) (string, error),
	) error
	// Relocates reports whether Relocate may change or add a property.
	Relocates(property string) bool
}

// Claimer is a Provider whose machines a manager on another host can take over. Its Connection reports
// target.ErrSuperseded to the former manager.
type Claimer interface {
	// Immovable returns why that is not possible with the targets of this deployment; nil if it is.
	Immovable() error
	// Claim makes a machine refuse lower terms than Deployment.Term. It returns the highest one that it has seen.
	Claim(ctx context.Context, s target.Spec) (target.Term, error)
}
