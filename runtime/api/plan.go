package api

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/runtime/status"
)

// PlanQuery says which plan is wanted.
type PlanQuery struct {
	Choices
	Back    bool `json:"back,omitempty"`    // return to the last files with which everything was started
	Release int  `json:"release,omitempty"` // with back: return to the files of this release instead
	Restart bool `json:"restart,omitempty"` // upgrade all outdated instances in place, also without a rollout file
	AtOnce  bool `json:"atOnce,omitempty"`  // stop all that changes, then upgrade it; ignores "at least" and stages
	Live    bool `json:"live,omitempty"`    // a saved file causes it, not a user who reads it; environments refuse that
	// NoRollback leaves the release in place if it fails, whatever the environment says.
	NoRollback bool `json:"noRollback,omitempty"`
	// FreePorts lets a free port of the host replace a fixed one that is in use.
	FreePorts bool `json:"freePorts,omitempty"`
	// Files is the digest of an Upload, in place of the folder of the application. A gateway takes the last one of its
	// client.
	Files      string `json:"files,omitempty"`
	Unadmitted bool   `json:"unadmitted,omitempty"` // hosts may not know the key of the manager yet
}

// Plan lists what brings a deployment to the state of its files, and what a user must give or allow for that.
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
	Blockers []i18n.Text `json:"barriers,omitempty"` // why the steps would not work; then none is done
	Unknown  []string    `json:"unknown,omitempty"`  // the machines of which it assumes the last known state

	// Lines are the steps and notes for users, with their kinds.
	Lines []planline.Line `json:"entries,omitempty"`

	// Values are the variables that it changes. Its entries name the first ones.
	Values []ValueChange `json:"values,omitempty"`

	// VolumeCopies are the new volumes that can start with earlier data, if the request has copyVolumes.
	VolumeCopies []VolumeCopy `json:"volumeCopies,omitempty"`

	LosesData bool `json:"losesData,omitempty"` // a step can lose data; its loss says why

	// Joins has the other applications of the manager, in the first plan of a further one in an environment. A request
	// with shown or upgrade then needs the digest, or the name of the environment.
	Joins []string `json:"joins,omitempty"`

	// Retargeted is set if the environment has other targets than the deployment. Only a gateway knows that.
	Retargeted bool `json:"retargeted,omitempty"`
	Outdated   bool `json:"outdated,omitempty"` // the manager is an older program; only a gateway knows that
	Settings   bool `json:"settings,omitempty"` // the files have other settings than those that the manager reads
	// ChangedSettings are the changed keys that need no step. The notes say when they apply.
	ChangedSettings []string `json:"changedSettings,omitempty"`

	Doable    int         `json:"doable"`              // how many of its lines are steps that can be done
	Confirm   string      `json:"confirm,omitempty"`   // the name of the environment, if the plan needs a confirmation
	HostUses  []trust.Use `json:"hostUses,omitempty"`  // how its machines use the host of the manager
	Untrusted []trust.Use `json:"untrusted,omitempty"` // the uses of the host that are not allowed yet
	Secrets   []string    `json:"secrets,omitempty"`   // the names of the secrets that its machines need
	Missing   []string    `json:"missing,omitempty"`   // the secrets that the host of the manager lacks
	Unused    []string    `json:"unused,omitempty"`    // images that its files name, although recipes run on this host
	Version   *AppVersion `json:"version,omitempty"`   // the version that it returns to, if any

	// MissingImages are the images that its machines run, and that the engine no longer has. They block the plan until
	// a client has sent them again.
	MissingImages []PlanImage `json:"missingImages,omitempty"`

	Same bool `json:"same,omitempty"` // the files are those of the current release
	// Behind are the paths of the instances that still run older files or values after the steps.
	Behind []string `json:"behind,omitempty"`
	// Rollout is the open rollout of these files. Applying the plan continues and follows it.
	Rollout *status.RolloutStatus `json:"rollout,omitempty"`
	// Phases is the number of its numbered lines if a search has ordered the steps. Its rehearsal has a time line then.
	Phases int `json:"phases,omitempty"`
	// Conflict is set if no rollout keeps the invariants. Its headline is also one of the barriers.
	Conflict *Conflict `json:"conflict,omitempty"`
}

// PlanImage is the image of a component.
type PlanImage struct {
	ID   string `json:"id"`   // on the engine that built or pulled it
	Name string `json:"name"` // with its tag
}

// SetLines sets the lines, also for clients that read only their English.
func (p *Plan) SetLines(lines []planline.Line) {
	p.English = planline.Strings(lines)
	p.Lines = lines
}

// Is returns ErrOtherPlan if the plan has another digest. "" stands for any plan.
func (p Plan) Is(digest string) error {
	if digest == "" || digest == p.Digest {
		return nil
	}
	other := ErrOtherPlan.With("digest", p.Digest)
	return i18n.Errorf("apply the plan %s: the plan is %s now: %w", digest, p.Digest, other)
}

// NoInstances blocks files without instances while something runs, because they are rarely meant.
const NoInstances i18n.Text = "the files have no instance at all: check instance-entry-point in the descriptor, " +
	"and its file; to remove everything, use roboconf down"

// Blocked returns ErrBlocked if no step is done, because new machines cannot be created, nothing would be left, or an
// invariant would be broken.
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

// RestartsManager reports whether the manager is restarted for the plan. A newer program alone is no reason.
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

// UpgradeVersion is the first Version with Approval.Upgrade. Earlier managers refuse a request that has it.
const UpgradeVersion = 7

// Approval says which plan a user wants. One that stops something in an environment needs Digest, Upgrade, or the
// name of the environment in Caller.Confirmed.
type Approval struct {
	Digest string `json:"digest,omitempty"` // the only plan to apply; it confirms that plan
	Shown  string `json:"shown,omitempty"`  // the only plan to apply; it confirms nothing
	// Upgrade confirms a plan that adds, restarts and stops. It refuses one that can lose data, also with a digest.
	Upgrade bool `json:"upgrade,omitempty"`
}

// RehearsalQuery selects a plan.
type RehearsalQuery struct {
	Digest string `json:"digest"`          // the digest of the plan
	Quick  bool   `json:"quick,omitempty"` // leaves out the faults and the way back
}

// ApplyRequest says which plan is applied, and how.
type ApplyRequest struct {
	PlanQuery
	Approval
	Trust   []trust.Use `json:"trust,omitempty"`   // the hostUses of the plan that the user allows from now on
	Started bool        `json:"started,omitempty"` // wait until everything is started
	OrBack  bool        `json:"orBack,omitempty"`  // wait, and return to the last good version if that does not happen
	// CopyVolumes makes the volumeCopies of the plan before its first step. It needs the role admin.
	CopyVolumes bool `json:"copyVolumes,omitempty"`
	// Detach ends the response as soon as the manager has stored the rollout. GET /v1/rollout has the rest.
	Detach bool `json:"detach,omitempty"`
	// Revision asks for the revision of the last event of the plan, also if that fails.
	Revision bool `json:"revision,omitempty"`
}

// ApplyPart is a part of the response to an ApplyRequest.
type ApplyPart struct {
	Plan    *Plan     `json:"plan,omitempty"`    // the plan, in the first value
	Release int       `json:"release,omitempty"` // the number of the release, once its rollout is stored
	Text    i18n.Text `json:"text,omitempty"`    // a text about the progress
	// what the text reports: upgraded, gate, waiting, failure or rolledBack
	Kind      PartKind   `json:"kind,omitempty"`
	Other     i18n.Text  `json:"other,omitempty"`     // a text before the error for another digest
	Waiting   *Waiting   `json:"waiting,omitempty"`   // what the machines of an environment wait for, each second
	Stuck     bool       `json:"stuck,omitempty"`     // the rollout cannot go on, or not everything is started
	Status    *Status    `json:"status,omitempty"`    // the status when it is stuck, if the way back follows
	Back      *Plan      `json:"back,omitempty"`      // the plan of the way back, if there is one
	Rehearsal *Rehearsal `json:"rehearsal,omitempty"` // the simulation of the way back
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
	PartFailure  PartKind = "failure"  // why it does not go on
	// PartRolledBack says that the last good release runs again, and what the rollback could not undo.
	PartRolledBack PartKind = "rolledBack"
)

// Expenses are what the machines of clouds cost and take.
type Expenses struct {
	Bill price.Bill `json:"bill"`
	// Limits says how much of each quota is used and needed.
	Limits []i18n.Text `json:"limits,omitempty"`
	// Ample are those of Limits that stay far from their limit. The lines of a plan leave them out.
	Ample []i18n.Text `json:"ample,omitempty"`
	// Refused says why the machines cannot be created: a quota or the budget.
	Refused []i18n.Text `json:"refused,omitempty"`
	Unread  []i18n.Text `json:"unread,omitempty"`  // warnings about quotas that could not be read
	Warning i18n.Text   `json:"warning,omitempty"` // the budget is nearly used, or may be
	// Elastic is the worst case of the rules that add machines.
	Elastic i18n.Text `json:"elastic,omitempty"`
}

// Step is one step.
type Step struct {
	Do      string    `json:"do"`             // the kind of the step, such as start
	Path    string    `json:"path,omitempty"` // the path of its instance
	Detail  i18n.Text `json:"detail,omitempty"`
	Reason  i18n.Text `json:"reason"`            // why it is needed
	Destroy bool      `json:"destroy,omitempty"` // it stops something that runs
	Loss    i18n.Text `json:"loss,omitempty"`    // why it can lose data, if it can
	// Price is that of the machine of a cloud that the step creates.
	Price *price.Bill `json:"price,omitempty"`
}

// AppVersion identifies the release that a plan returns to.
type AppVersion struct {
	Release int       `json:"release,omitempty"` // its number
	Applied time.Time `json:"applied"`           // when the files were applied
	By      string    `json:"by,omitempty"`      // the user, if that is known
	Plan    string    `json:"plan,omitempty"`    // the digest of the plan, if that is known
}

// Time returns when the files were applied, for users.
func (v AppVersion) Time() string { return v.Applied.Local().Format(time.DateTime) }
