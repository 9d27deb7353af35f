package api

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/runtime/platform/price"
)

// Expenses are what the machines of clouds cost and take.
type Expenses struct {
	Bill price.Bill `json:"bill"`
	// Limits says how much of each quota is used and needed.
	Limits []string `json:"limits,omitempty"`
	// Refused says why the machines cannot be created: a quota or the budget.
	Refused []string `json:"refused,omitempty"`
	Warning string   `json:"warning,omitempty"` // the budget is nearly used, or may be
	// Elastic is the worst case of the rules that add machines.
	Elastic string `json:"elastic,omitempty"`
}

// Blocked returns an error if no step is done, because new machines cannot be created or nothing would be left.
func (p Plan) Blocked() error {
	why := p.Blockers
	if slices.Contains(why, ErrNoInstances.Error()) {
		return ErrNoInstances
	}
	if p.Expenses != nil {
		why = slices.Concat(p.Expenses.Refused, why)
	}
	if len(why) == 0 {
		return nil
	}
	return fmt.Errorf("no machine was created: %s", strings.Join(why, "; "))
}

// Plan describes Changes for users and programs.
type Plan struct {
	App     string   `json:"app"`
	New     bool     `json:"new"`
	Empty   bool     `json:"empty"`
	Kept    int      `json:"kept"`
	Steps   []Step   `json:"steps"`
	Refused []string `json:"refused"`
	Uses    []string `json:"uses,omitempty"` // uses of this host, as text
	// Lines are the steps for users. Destroys is how many of them end something that runs.
	Lines    []string  `json:"lines,omitempty"`
	Destroys int       `json:"destroys,omitempty"`
	Digest   string    `json:"digest,omitempty"`   // see plan.Plan.Digest; "" from an older program
	Expenses *Expenses `json:"expenses,omitempty"` // of machines of clouds
	Notes    []string  `json:"notes,omitempty"`    // see Changes, as the next one
	Blockers []string  `json:"barriers,omitempty"`
	Unknown  []string  `json:"unknown,omitempty"` // see Changes
	// Retargeted is set if the environment has other targets than the deployment. Only ReadPlan knows that.
	Retargeted bool `json:"retargeted,omitempty"`
}

// Step is one step.
type Step struct {
	Do      string `json:"do"`
	Path    string `json:"path,omitempty"`
	Detail  string `json:"detail,omitempty"`
	Reason  string `json:"reason"`
	Destroy bool   `json:"destroy,omitempty"`
	// Price is that of the machine of a cloud that the step creates.
	Price *price.Bill `json:"price,omitempty"`
}

// ErrOtherPlan reports that the plan is not the one that a user chose by its digest.
var ErrOtherPlan = errors.New("the files or the deployment changed since; look at the plan again")

// Is returns ErrOtherPlan if the plan has another digest. "" stands for any plan.
func (p Plan) Is(digest string) error {
	if digest == "" || digest == p.Digest {
		return nil
	}
	return fmt.Errorf("apply the plan %s: the plan is %s now: %w", digest, p.Digest, ErrOtherPlan)
}

// AppVersion identifies kept files by the action that applied them, as roboconf logs --actions shows it.
type AppVersion struct {
	Applied time.Time `json:"applied"`
	By      string    `json:"by,omitempty"`   // "" if the actions do not have it, as Plan
	Plan    string    `json:"plan,omitempty"` // the digest
}

// Time returns when the files were applied, for users.
func (v AppVersion) Time() string { return v.Applied.Local().Format(time.DateTime) }

// Note returns the line of a plan that returns to the version.
func (v AppVersion) Note() string {
	if v.Plan == "" {
		return "this returns to the version of " + v.Time()
	}
	return fmt.Sprintf("this returns to the version of %s, applied by %s with the plan %s", v.Time(), v.By, v.Plan)
}

// ErrNoInstances refuses files without instances while something runs, because they are rarely meant.
var ErrNoInstances = errors.New("the files have no instance at all: check instance-entry-point in the descriptor, " +
	"and its file; to remove everything, use roboconf down")
