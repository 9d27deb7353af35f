package api

import (
	"cmp"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/runtime/status"
)

// PlanQuery says which plan to make.
type PlanQuery struct {
	Choices
	Back    bool `json:"back,omitempty"`    // roll back to the last files with which everything was started
	Release int  `json:"release,omitempty"` // with back: roll back to the files of this release instead
	Restart bool `json:"restart,omitempty"` // upgrade all outdated instances in place, even without a rollout file
	// AtOnce stops everything that changes and then upgrades it. It ignores "at least" and stages.
	AtOnce bool `json:"atOnce,omitempty"`
	// Live is set if the plan is caused by a saved file, and no user reads it. Environments refuse such plans.
	Live bool `json:"live,omitempty"`
	// NoRollback leaves the release in place if it fails, whatever the environment says.
	NoRollback bool `json:"noRollback,omitempty"`
	// FreePorts lets a free port of the host replace a fixed one that is in use.
	FreePorts bool `json:"freePorts,omitempty"`
	// Services limits the plan to these services and to what they need. The other services are neither started nor
	// updated nor stopped. Environments refuse such plans.
	Services []string `json:"services,omitempty"`
	// NoDeps leaves out what the services need.
	NoDeps bool `json:"noDeps,omitempty"`
	// ForOneOff prepares a one-off command of the only service in Services. The plan adds one replica of it without
	// starting it, even if the files have none. It creates the missing services that it needs, and changes no others.
	ForOneOff bool `json:"forOneOff,omitempty"`
	// Files is the digest of an Upload to use instead of the application's folder. A gateway uses the last upload of
	// its client.
	Files      string `json:"files,omitempty"`
	Unadmitted bool   `json:"unadmitted,omitempty"` // hosts may not know the key of the manager yet
}

// Plan lists the steps that bring a deployment to the state that its files describe, and what a user must provide or
// allow for that.
type Plan struct {
	App      string      `json:"app"`   // the name of the application
	New      bool        `json:"new"`   // nothing is deployed so far
	Empty    bool        `json:"empty"` // the deployment is up to date
	Kept     int         `json:"kept"`  // how many instances do not change
	Steps    []Step      `json:"steps"`
	Refused  []i18n.Text `json:"refused"`            // changes of the files that cannot be applied
	Uses     []i18n.Text `json:"uses,omitempty"`     // how the files use the host of the manager, as text
	English  []string    `json:"lines,omitempty"`    // the texts of the entries
	Destroys int         `json:"destroys,omitempty"` // how many steps stop something that runs
	Digest   string      `json:"digest,omitempty"`   // identifies the steps and the files
	Expenses *Expenses   `json:"expenses,omitempty"` // what the machines of clouds cost
	Notes    []i18n.Text `json:"notes,omitempty"`    // remarks about new machines, restarts and other deployments
	Blockers []i18n.Text `json:"barriers,omitempty"` // why the steps would not work; none is executed then
	Unknown  []string    `json:"unknown,omitempty"`  // the machines whose last known state is assumed

	// Lines are the steps and notes for users, with their kinds.
	Lines []planline.Line `json:"entries,omitempty"`

	// Services summarizes the steps by service. An older manager leaves it out.
	Services []ServiceChange `json:"services,omitempty"`

	// Values are the variables that the plan changes. The plan's entries only mention the first few.
	Values []ValueChange `json:"values,omitempty"`

	// VolumeCopies are the new volumes that can start with earlier data, if the request has copyVolumes.
	VolumeCopies []VolumeCopy `json:"volumeCopies,omitempty"`

	LosesData bool `json:"losesData,omitempty"` // a step can lose data; its loss says why
	// KeepsFailure is set if a rollback would hide data in new volumes, or if a recipe asks to pause after a failure.
	KeepsFailure bool `json:"keepsFailure,omitempty"`

	// Joins lists the manager's other applications, in the first plan of an additional application in an environment. A
	// request with shown or upgrade then needs the digest or the name of the environment.
	Joins []string `json:"joins,omitempty"`

	// Retargeted is set if the environment's targets differ from the deployment's targets. Only a gateway knows this.
	Retargeted bool `json:"retargeted,omitempty"`
	Outdated   bool `json:"outdated,omitempty"` // the manager is an older program; only a gateway knows that
	Settings   bool `json:"settings,omitempty"` // the settings in the files differ from the manager's settings
	// ChangedSettings are the changed keys that need no step. The notes say when they apply.
	ChangedSettings []string `json:"changedSettings,omitempty"`

	Doable    int         `json:"doable"`              // the number of lines that are executable steps
	Confirm   string      `json:"confirm,omitempty"`   // the name of the environment, if the plan needs a confirmation
	HostUses  []trust.Use `json:"hostUses,omitempty"`  // how the machines use the manager's host
	Untrusted []trust.Use `json:"untrusted,omitempty"` // the uses of the host that are not allowed yet
	Secrets   []string    `json:"secrets,omitempty"`   // the names of the secrets that the machines need
	Missing   []string    `json:"missing,omitempty"`   // the secrets that the host of the manager lacks
	Unused    []string    `json:"unused,omitempty"`    // images that are ignored, because recipes run on this host
	Version   *AppVersion `json:"version,omitempty"`   // the version that the plan rolls back to, if any

	// MissingImages are the images that the machines run, but that the engine no longer has. They block the plan until
	// a client has sent them again.
	MissingImages []PlanImage `json:"missingImages,omitempty"`

	Same bool `json:"same,omitempty"` // the files are the same as in the current release
	// Behind are the paths of the instances that still run older files or values after the steps.
	Behind []string `json:"behind,omitempty"`
	// Omitted are the services in the files that the plan does not create, because the query names other services.
	Omitted []string `json:"omitted,omitempty"`
	// NotUpdated are the services that differ from the files and stay as they are, for the same reason.
	NotUpdated []string `json:"notUpdated,omitempty"`
	// Rollout is the open rollout of these files. Applying the plan continues and follows it.
	Rollout *status.RolloutStatus `json:"rollout,omitempty"`
	// Phases is the number of the plan's numbered lines, if a search has ordered the steps. The plan's rehearsal then
	// has a timeline.
	Phases int `json:"phases,omitempty"`
	// Conflict is set if no rollout can keep the invariants. Its headline is also one of the barriers.
	Conflict *Conflict `json:"conflict,omitempty"`
}

// PlanImage is the image of a component.
type PlanImage struct {
	ID   string `json:"id"`   // the id on the engine that built or pulled the image
	Name string `json:"name"` // the name, including the tag
}

// SetLines sets the lines of the plan, and their English texts for clients that only read those.
func (p *Plan) SetLines(lines []planline.Line) {
	p.English = planline.Strings(lines)
	p.Lines = lines
}

// Is returns ErrOtherPlan unless digest is the plan's digest. An empty digest matches any plan.
func (p Plan) Is(digest string) error {
	if digest == "" || digest == p.Digest {
		return nil
	}
	other := ErrOtherPlan.With("digest", p.Digest)
	return i18n.Errorf("apply the plan %s: the plan is %s now: %w", digest, p.Digest, other)
}

// NoInstances is the reason for refusing files that have no instances while something is running, because that is
// rarely intended.
const NoInstances i18n.Text = "the files have no instance at all: check instance-entry-point in the descriptor, " +
	"and its file; to remove everything, use roboconf down"

// Blocked returns ErrBlocked if the plan cannot be applied, because new machines cannot be created, nothing would be
// left, or an invariant would be broken.
func (p Plan) Blocked() error {
	reasons := p.Blockers

	if planline.HasTopic(p.Lines, planline.NoInstances) {
		return ErrBlocked.Errorf(NoInstances)
	}

	if p.Expenses != nil {
		reasons = slices.Concat(p.Expenses.Refused, reasons)
	}

	if len(reasons) == 0 {
		return nil
	}

	return ErrBlocked.Errorf("the plan is refused: %s", i18n.Join("; ", reasons...))
}

// RestartsManager reports whether applying the plan restarts the manager. An outdated manager is only restarted if the
// plan also changes something.
func (p Plan) RestartsManager() bool { return p.Retargeted || (p.Outdated && (!p.Empty || p.Settings)) }

// Losses returns a line for each step that can lose data.
func (p Plan) Losses() (lines []i18n.Text) {
	for _, s := range p.Steps {
		if s.Loss != "" {
			lines = append(lines, i18n.Textf("%s: %s", s.Path, s.Loss))
		}
	}
	return lines
}

// UpgradeVersion is the first Version that supports Approval.Upgrade. Older managers refuse a request that sets it.
const UpgradeVersion = 7

// Approval says which plan a user has approved. A plan that stops something in an environment needs Digest, Upgrade, or
// the name of the environment in Caller.Confirmed.
type Approval struct {
	Digest string `json:"digest,omitempty"` // apply only the plan with this digest, and confirm it
	Shown  string `json:"shown,omitempty"`  // apply only the plan with this digest, without confirming it
	// Upgrade confirms any plan that adds, restarts and stops instances. It refuses a plan that can lose data, even if
	// a digest is given.
	Upgrade bool `json:"upgrade,omitempty"`
}

// RehearsalQuery selects the plan to simulate.
type RehearsalQuery struct {
	Digest string `json:"digest"`          // the digest of the plan
	Quick  bool   `json:"quick,omitempty"` // do not simulate faults and the rollback
}

// ApplyRequest says which plan to apply, and how.
type ApplyRequest struct {
	PlanQuery
	Approval
	Trust   []trust.Use `json:"trust,omitempty"`   // the hostUses of the plan that the user allows from now on
	Started bool        `json:"started,omitempty"` // wait until everything is started
	OrBack  bool        `json:"orBack,omitempty"`  // wait, and roll back to the last good version if the start fails
	// CopyVolumes makes the volumeCopies of the plan before its first step. It needs the role admin.
	CopyVolumes bool `json:"copyVolumes,omitempty"`
	// Detach ends the response as soon as the manager has stored the rollout. GET /v1/rollout reports the rest.
	Detach bool `json:"detach,omitempty"`
	// Revision requests the revision of the plan's last event, which is sent even if the plan fails.
	Revision bool `json:"revision,omitempty"`
}

// ApplyPart is a part of the response to an ApplyRequest.
type ApplyPart struct {
	Plan    *Plan     `json:"plan,omitempty"`    // the plan, in the first value
	Release int       `json:"release,omitempty"` // the number of the release, once its rollout is stored
	Text    i18n.Text `json:"text,omitempty"`    // a text about the progress
	// Kind is what the text reports: upgraded, gate, waiting, failure or rolledBack.
	Kind      PartKind   `json:"kind,omitempty"`
	Other     i18n.Text  `json:"other,omitempty"`     // precedes the error if the plan has another digest
	Waiting   *Waiting   `json:"waiting,omitempty"`   // what the machines of an environment wait for, each second
	Stuck     bool       `json:"stuck,omitempty"`     // the rollout cannot continue, or not everything is started
	Status    *Status    `json:"status,omitempty"`    // the status of the stuck deployment, if a rollback follows
	Back      *Plan      `json:"back,omitempty"`      // the plan of the rollback, if there is one
	Rehearsal *Rehearsal `json:"rehearsal,omitempty"` // the simulation of the rollback
	Returned  bool       `json:"returned,omitempty"`  // everything is started with the last good version
	Revision  uint64     `json:"revision,omitempty"`  // comes last, if it was requested
}

// PartKind is what the text of an ApplyPart reports.
type PartKind string

// The kinds of progress.
const (
	PartUpgraded PartKind = "upgraded" // a batch of instances is upgraded
	PartGate     PartKind = "gate"     // the rollout is at a gate, and a user can promote it
	PartWaiting  PartKind = "waiting"  // what the rollout waits for
	PartFailure  PartKind = "failure"  // why the rollout cannot continue
	// PartRolledBack says that the last good release runs again, and what the rollback could not undo.
	PartRolledBack PartKind = "rolledBack"
)

// Expenses describe what the cloud machines of a plan cost, and how much of the quotas they use.
type Expenses struct {
	Bill price.Bill `json:"bill"`
	// Limits says how much of each quota is used and needed.
	Limits []i18n.Text `json:"limits,omitempty"`
	// Ample are the entries of Limits whose quota is far from exhausted. The lines of a plan omit them.
	Ample []i18n.Text `json:"ample,omitempty"`
	// Refused says why the machines cannot be created: a quota or the budget.
	Refused []i18n.Text `json:"refused,omitempty"`
	Unread  []i18n.Text `json:"unread,omitempty"`  // warnings about quotas that could not be read
	Warning i18n.Text   `json:"warning,omitempty"` // the budget is nearly used, or may be
	// Elastic describes the worst-case cost of the rules that add machines.
	Elastic i18n.Text `json:"elastic,omitempty"`
}

// Step is one step of a plan.
type Step struct {
	Do      string    `json:"do"`             // the kind of the step, such as start
	Path    string    `json:"path,omitempty"` // the path of the step's instance
	Detail  i18n.Text `json:"detail,omitempty"`
	Reason  i18n.Text `json:"reason"`            // why the step is needed
	Destroy bool      `json:"destroy,omitempty"` // the step stops something that is running
	Loss    i18n.Text `json:"loss,omitempty"`    // why the step can lose data, if it can
	// Price is the cost of the cloud machine that the step creates.
	Price *price.Bill `json:"price,omitempty"`
}

// AppVersion identifies the release that a plan rolls back to.
type AppVersion struct {
	Release int       `json:"release,omitempty"` // the number of the release
	Applied time.Time `json:"applied"`           // when the files were applied
	By      string    `json:"by,omitempty"`      // the user, if that is known
	Plan    string    `json:"plan,omitempty"`    // the digest of the plan, if that is known
	// Restores is set if the release is itself a rollback. It is the release that first had its files.
	Restores int `json:"restores,omitempty"`
}

// Original returns the number of the release that first had these files.
func (v AppVersion) Original() int { return cmp.Or(v.Restores, v.Release) }

// Time formats the time at which the files were applied, in the local time zone.
func (v AppVersion) Time() string { return v.Applied.Local().Format(time.DateTime) }
