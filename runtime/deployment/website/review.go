package website

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/webrules"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/runtime/platform/ingress"
)

// Review is what a plan says about the site of an application.
type Review struct {
	Notes    []planline.Line
	Blockers []i18n.Text
	// ChangedKeys lists the settings of a deployed site that get another value.
	ChangedKeys []string
	// NeedsApply is true if the plan must begin with Keeper.Apply.
	NeedsApply bool
}

// Change describes a plan to Store.Review.
type Change struct {
	Environment string
	// Settings is the result of Store.Settings for the files of the plan.
	Settings ingress.Settings
	// Template has the files of the plan. AsDeployed has the same files, with the names that deployed replicas keep.
	Template, AsDeployed *template.Template

	Before api.App
	Diff   plan.Plan

	// Carried lists the names that have brought their certificates from another place, where they still point.
	Carried []string

	IsFirst    bool
	IsRollback bool
	AtOnce     bool
}

// Review returns which ports a change opens on the server, and why HTTP clients would not reach the application. It
// changes nothing. After an error, the result has what was found until then.
func (s Store) Review(ctx context.Context, site ingress.Site, change Change) (Review, error) {
	var review Review

	current, err := s.read()
	if err != nil {
		return review, err
	}

	review.Notes = slices.Concat(
		ingress.DevelopmentNotes(change.Template, change.Environment),
		change.Settings.PortNotes(change.AsDeployed, s.ServerName()),
	)

	if !ingress.HasVisitors(change.Template) {
		return review, nil
	}

	review.Notes = append(review.Notes, change.Settings.HoldNotes(change.Before, change.Diff, change.AtOnce)...)

	if s.Maintenance() != nil {
		review.Notes = append(review.Notes, planline.Warningf(
			"maintenance is on: visitors get the maintenance page until you turn it off").About(planline.Visitors))
	}

	// A rollback must not depend on a certificate authority.
	review.NeedsApply = !change.IsRollback || current.Version == 0
	if !review.NeedsApply {
		return review, nil
	}

	changed := ingress.WrittenKeys(changedKeys(current.Keys, s.wantedKeys()))
	if len(changed) > 0 && !change.IsFirst {
		review.ChangedKeys = changed
		review.Notes = append(review.Notes, planline.Notef(
			"%s changed: the proxy applies that without closing a connection", strings.Join(changed, ", ")))
	}

	if inCluster, hasEntrance := site.(ingress.ClusterSite); hasEntrance {
		notes, refusals, err := inCluster.ReviewCluster(ctx, change.Settings, change.Carried)
		review.Notes = append(review.Notes, planline.Notes(notes)...)
		review.Blockers = append(review.Blockers, refusals...)

		return review, err
	}

	needsUpgrade, err := site.NeedsUpgrade(ctx)
	if err != nil {
		return review, err
	}

	if needsUpgrade {
		review.ChangedKeys = append(review.ChangedKeys, "proxy")
		review.Notes = append(review.Notes, planline.Notef("the proxy of the server is upgraded, and keeps its "+
			"certificates: requests in progress finish, but the WebSockets and idle connections of all applications "+
			"are closed"))
	}

	previous, _ := ingress.Read(current.Keys) // Only valid keys are stored.
	previous.Names = slices.Concat(previous.Names, change.Carried)
	review.checkNewNames(ctx, previous, change.Settings)

	refusals, err := site.Review(ctx, change.Settings)
	review.Blockers = append(review.Blockers, refusals...)

	return review, err
}

// changedKeys returns the sorted keys that are added, removed or changed.
func changedKeys(current, wanted map[string]string) []string {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(current)), maps.Keys(wanted))
	slices.Sort(keys)

	return slices.DeleteFunc(slices.Compact(keys), func(key string) bool { return current[key] == wanted[key] })
}

// checkNewNames adds a warning or a blocker for each new domain name that may not lead to the server.
func (r *Review) checkNewNames(ctx context.Context, previous, next ingress.Settings) {
	for _, name := range next.Names {
		if slices.Contains(previous.Names, name) || next.Trusted != nil || webrules.IsWildcard(name) {
			continue
		}

		problem, isCertain := ingress.CheckName(ctx, name)
		if isCertain && next.Certificate == "" {
			r.Blockers = append(r.Blockers, problem)
		} else if problem != "" {
			r.Notes = append(r.Notes, planline.Warningf(problem))
		}
	}
}
