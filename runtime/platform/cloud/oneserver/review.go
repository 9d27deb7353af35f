package oneserver

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/cloud"
	"github.com/roboconf/workbench/runtime/target"
	cloudtarget "github.com/roboconf/workbench/runtime/target/cloud"
)

// review collects the lines of a plan about the server.
type review struct {
	*session
	remote.MachineReview
}

func (r *review) addLine(l planline.Line) { r.Lines = append(r.Lines, l) }

// Review describes for a plan what Create would do, what the server costs, and what would block it. It changes nothing.
func (s Server) Review(ctx context.Context) (remote.MachineReview, error) {
	var r review
	err := s.withSession(ctx, environment.Read, func(c *session) (err error) {
		r.Blockers = c.findBlockers(time.Now())
		r.session = c

		r.Expenses, err = c.expenses(ctx)
		if err != nil {
			return err
		}

		if c.exists() {
			r.describeExisting(ctx)
		} else if err := r.describeNew(ctx); err != nil {
			r.Blockers = append(r.Blockers, i18n.FromError(err))
			return nil
		}

		r.describeNetwork(ctx)
		r.describeExpiry()
		r.describeExpenses()

		return nil
	})

	return r.MachineReview, err
}

func (c *session) expenses(ctx context.Context) (*api.Expenses, error) {
	return cloud.ExpensesOfOne(ctx, c.cloud, c.Dir, c.spec.Properties, c.env.Server[target.Budget], !c.exists())
}

func (c *session) description() target.Description {
	return c.cloud[platform.HandlerOf(c.spec.Properties)].Describe()
}

// shortestNotice is the minimum time between a push and a power-off that the push causes.
const shortestNotice = 10 * time.Minute

// findBlockers returns the reasons to refuse a push that can be found without another request to the cloud.
func (c *session) findBlockers(now time.Time) (reasons []i18n.Text) {
	if len(c.olderMachines) > 0 && !c.exists() {
		reasons = append(reasons,
			i18n.Textf("%s already has machines of its own, such as %s, whose data would not move; "+
				"add another environment for one server", c.Environment, c.olderMachines[0].Key.Scope))
	}

	if _, err := cloudtarget.FirewallOf(c.spec.Properties); err != nil {
		reasons = append(reasons, i18n.FromError(err))
	}

	if _, err := c.currentLabel(); err != nil && c.exists() {
		reasons = append(reasons, i18n.FromError(err))
	}

	if end := c.powerOffTime(); c.exists() && !end.IsZero() && end.Before(now.Add(shortestNotice)) {
		reasons = append(reasons,
			i18n.Textf("the server would power off within ten minutes, because expires counts from "+
				"its creation, at %s: write a longer time, or use roboconf destroy", formatTime(c.spec.Origin.Began)))
	}

	return reasons
}

func formatTime(t time.Time) string { return t.Local().Format("2006-01-02 15:04") }

// describeNew adds lines about the server that would be created. It returns an error if the creation would fail.
func (r *review) describeNew(ctx context.Context) error {
	p, keys := r.spec.Properties, r.OwnKeys()
	text, err := cloud.SampleBoot(r.Dir, p)
	if limit := r.description().UserData; err == nil && limit > 0 {
		_, err = cloudtarget.UserData(text+strings.Join(slices.Sorted(maps.Keys(keys)), "\n"), limit)
	}

	if err == nil {
		err = r.cloud.Probe(ctx, p)
	}

	if err != nil && (target.ClassOf(err) != target.Quota || r.Expenses.Refused == nil) {
		return err
	}

	r.addLine(planline.Additionf("create the server in %s", i18n.FromKey(strings.TrimSpace(r.cloud.Network(p).Name))))

	if len(keys) > 0 {
		r.addLine(planline.Notef("the server admits your SSH keys: %s",
			strings.Join(slices.Sorted(maps.Values(keys)), ", ")))
	} else {
		r.addLine(planline.Warningf("you have no SSH key, so only this host can reach the server; ssh-keygen creates one"))
	}

	if !r.hasVolume() {
		r.addLine(planline.Warningf("this cloud has no volumes: the data is on the disk of the server, and is " +
			"deleted with it"))
		return nil
	}

	volumes, err := r.cloud.Volumes(ctx, r.spec)
	for _, v := range volumes.Wanted {
		line := planline.Notef("volume %s of the server: new", v.Name)
		if v.Existing != nil {
			line = planline.Notef("volume %s of the server: the one of %s", v.Name, formatTime(v.Existing.Created))
		}
		r.addLine(line.About(planline.Volume))
	}

	return err
}

// describeExisting adds lines about what the existing server needs, and how it differs from its target.
func (r *review) describeExisting(ctx context.Context) {
	switch label, _ := r.currentLabel(); { // findBlockers reports the error
	case !r.isComplete():
		r.addLine(planline.Preparationf("complete the server %s", r.machine.ID))
		return
	case r.machine.Phase == target.Stopped:
		r.addLine(planline.Preparationf("start the server %s", r.machine.ID))
	case label.appliedSettings != r.settingsDigest():
		r.addLine(planline.Preparationf("update the firewall and the expiry time of the server"))
		return // the differences would include the ones that this step fixes
	}

	differences, err := r.cloud.Compare(ctx, r.spec)
	if err != nil {
		r.addLine(planline.Warningf("the server could not be compared with its target: %s", err))
	}

	for _, d := range differences {
		r.addLine(planline.Warningf("the server differs from its target, and is not replaced: %s is %q, not %q",
			i18n.FromKey(d.What), d.Has, d.Want))
	}
}

// describeNetwork adds lines about the network and the firewall of the server.
func (r *review) describeNetwork(ctx context.Context) {
	reviewer, reviews := target.As[target.Reviewer](r.cloud, r.spec.Properties)
	firewall, err := cloudtarget.FirewallOf(r.spec.Properties)
	if !reviews || err != nil { // findBlockers reports the error
		return
	}

	found, err := reviewer.Review(ctx, r.spec)
	if err != nil {
		r.addLine(planline.Notef("warning: network and firewall could not be checked: %s", err))
		return
	}

	if found.OwnFirewall {
		to := i18n.Text("the whole internet")
		if allow := r.spec.Properties[target.AllowKey]; allow != "" && allow != targetkeys.Anywhere {
			to = i18n.Raw(allow)
		}
		ports := strings.ReplaceAll(strings.Trim(fmt.Sprint(firewall.Ports), "[]"), " ", ", ")
		r.addLine(planline.Notef("the firewall of the cloud admits %s to SSH and the ports %s", to, ports))
	}

	if created := append(found.Created, i18n.RawAll(found.Creates)...); len(created) > 0 && !r.exists() {
		r.addLine(planline.Notef("also created, and removed with the machines: %s", i18n.Join(", ", created...)))
	}

	for _, text := range append(found.Cautions, i18n.RawAll(found.Warnings)...) {
		r.addLine(planline.Warningf("%s", text))
	}

	r.Blockers = slices.Concat(r.Blockers, found.Refusals, i18n.RawAll(found.Blockers))
}

// describeExpenses adds lines about the cost of the server, and about the limits that it approaches or exceeds.
func (r *review) describeExpenses() {
	e := r.Expenses
	life := time.Duration(0)
	if end := r.powerOffTime(); !end.IsZero() && !r.exists() {
		life = end.Sub(r.spec.Origin.Began)
	}

	for _, text := range slices.Concat([]i18n.Text{e.Bill.Until(life), e.Warning}, e.Limits, e.Unread) {
		if text != "" && !slices.Contains(e.Ample, text) && !slices.Contains(e.Refused, text) {
			r.Lines = append(r.Lines, planline.Line{Kind: planline.Note, Topic: planline.Cost, Text: text})
		}
	}

	for _, reason := range e.Refused {
		r.addLine(planline.Refusalf(reason))
	}
}

// describeExpiry adds a line about when the server expires. The line does not change while a user reads the plan.
func (r *review) describeExpiry() {
	if r.spec.Origin.Expires.IsZero() {
		return
	}

	when := i18n.Textf("the server expires %s after its creation", r.env.Server[target.Expires])
	if r.exists() {
		when = i18n.Textf("the server expires at %s", formatTime(r.spec.Origin.Expires))
	}

	if r.powerOffTime().IsZero() {
		r.addLine(planline.Warningf("%s, but runs and costs until you destroy it", when))
		return
	}

	after := cmp.Or(i18n.FromKey(r.description().AfterPowerOff), "power off")
	r.addLine(planline.Warningf("%s; machines of this cloud then %s", when, after))
}
