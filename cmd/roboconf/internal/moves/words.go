package moves

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/config/webrules"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/offsite"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/setup"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
	"github.com/roboconf/workbench/workflow/move"
)

// describePlace names the place of an environment for users.
func describePlace(e environment.Environment) i18n.Text {
	switch {
	case e.Manager.IsPod() && e.Target[kubeapi.NamespaceKey] != "":
		return i18n.Textf("Kubernetes (namespace %s)", e.Target[kubeapi.NamespaceKey])
	case e.Manager.IsPod():
		return i18n.Raw("Kubernetes")
	case e.Manager.InCloud():
		kind, _ := setup.FindKind(platform.HandlerOf(e.Server))
		return i18n.Textf("a server of %s", kind.Title)
	case target.InCluster(e.Target):
		return i18n.Textf("the cluster of %s", e.Manager.String())
	}

	return i18n.Raw(e.Manager.String())
}

// domainsOf returns all names at which visitors reach an environment.
func domainsOf(e environment.Environment) []string {
	site, _ := webrules.Parse(target.ServerSettings(e.Target)) // The plan reports mistakes.
	return site.Names
}

// isExposed reports whether clients can reach a program of an environment without passing its proxy.
func isExposed(e environment.Environment) bool {
	switch {
	case e.OneServer():
		return target.ServerSettings(e.Target)[targetkeys.Publish] != ""
	case platform.HandlerOf(e.Target) == targetkeys.KubernetesHandler:
		return !strings.EqualFold(cmp.Or(e.Target[targetkeys.ServiceType], "ClusterIP"), "ClusterIP")
	}

	return true // A swarm publishes ports on its nodes.
}

// Preview implements move.Job.
func (j *job) Preview() []i18n.Text {
	from, to := describePlace(j.from), describePlace(j.to)

	steps := []i18n.Text{
		i18n.Textf("To move %s from %s to %s, Roboconf will:", j.name, from, to),
		"  1. set up the new place, and copy the images, secrets and data while the application runs",
		"  2. stop the application and its schedules, behind the maintenance page",
		"  3. copy the last changes, and compare every file with its original",
	}

	if isExposed(j.to) {
		steps = append(steps, "  4. close the old place for good, and start the application at the new one",
			"No maintenance page covers published ports, so the application cannot be tried there before step 4.")
	} else {
		steps = append(steps, "  4. start the application at the new place, and then close the old one for good")
	}

	steps = append(steps, i18n.Textf("The old place keeps its data, as the environment %s.", j.oldName))

	if names := domainsOf(j.to); names != nil {
		steps = append(steps, i18n.Textf("Visitors get the maintenance page from step 2 until your change of the DNS "+
			"records of %s has reached them, so lower their TTL first.", api.Few(names)))
	}

	if backups, _ := offsite.Read(j.to.Target); backups.Kind == offsite.Folder {
		steps = append(steps, i18n.Textf("The earlier backups in %s stay on the old server.", backups.Address))
	}

	return steps
}

// withStanding adds to the error of a move whether the application serves, and how to go on.
func (j *job) withStanding(ctx context.Context, err error, f move.Facts, isSwitched bool) error {
	if ctx.Err() != nil {
		err = move.ErrInterrupted
	}

	resume := j.envCommand("move " + j.name)
	undo := j.envCommand("move " + j.name + " --undo")

	if errors.Is(err, api.ErrLosesData) && api.Arg(err, "digest") == "" {
		err = i18n.Errorf("%w; to move without them, add --leave-behind", err)
	}

	switch {
	case !isSwitched:
		return err
	case f.IsHandedOver():
		return i18n.Errorf("%w\nThe old place is closed, and the new one may not serve yet. To finish the move: %s",
			err, resume)
	case f.IsPaused():
		return i18n.Errorf("%w\n%s is stopped, and no data are lost.\nTo continue the move: %s\n"+
			"To serve from the old place again: %s", err, j.name, resume, undo)
	case f.Old.Phase == api.MoveLeaving:
		return i18n.Errorf("%w\n%s still runs at the old place, but accepts no deployment.\nTo continue the move: %s\n"+
			"To give it up: %s", err, j.name, resume, undo)
	}

	return i18n.Errorf("%w\nTo continue the move: %s\nTo give it up: %s", err, resume, undo)
}

// describeResult says what a finished move has done, and what is left for the user.
func (j *job) describeResult(r result) []i18n.Text {
	lines := []i18n.Text{i18n.Textf("Moved %s to %s.", j.name, describePlace(j.to))}
	if r.pause > 0 {
		lines[0] = i18n.Textf("Moved %s to %s. The application was stopped for %s.", j.name, describePlace(j.to),
			r.pause.Round(time.Second).String())
	}

	if r.omitted != nil {
		lines = append(lines, i18n.Textf("Left behind: %s", i18n.Join("; ", r.omitted...)))
	}

	lines = append(lines, j.describeAddressChange(r.addresses)...)

	if j.to.Web.Listen != "" {
		lines = append(lines, i18n.Textf("Your tokens still work, but the manager has a new address; check %s, "+
			"and log in again.", config.KeyURL))
	}

	return append(lines,
		"Commit the files in .roboconf, so that your team and your CI deploy to the new place.",
		"When you no longer need the data at the old place, remove it:",
		i18n.Raw("  "+j.command(j.oldName, "destroy --volumes")),
		i18n.Raw("  "+j.envCommand("remove "+j.oldName)),
	)
}

// describeAddressChange returns the DNS records that the user must change.
func (j *job) describeAddressChange(addresses []string) []i18n.Text {
	names := domainsOf(j.to)

	switch {
	case names == nil:
		return []i18n.Text{i18n.Textf("The application has a new address; to see it: %s", j.command(j.name, "status"))}
	case addresses == nil:
		return []i18n.Text{i18n.Textf("Now point the DNS records of %s at the ingress controller of the "+
			"cluster. Until then, visitors get the maintenance page.", strings.Join(names, ", "))}
	}

	lines := []i18n.Text{"Now replace these DNS records. Until then, visitors get the maintenance page."}
	width := len(slices.MaxFunc(names, func(a, b string) int { return cmp.Compare(len(a), len(b)) }))

	for _, name := range names {
		for _, address := range addresses {
			padded := name + strings.Repeat(" ", width-len(name))
			lines = append(lines, i18n.Raw("  "+padded+"  "+recordType(address)+"  "+address))
		}
	}

	return lines
}

// recordType returns the type of the DNS record that leads to an address or a host name.
func recordType(address string) string {
	switch ip, err := netip.ParseAddr(address); {
	case err != nil:
		return "CNAME"
	case ip.Is4():
		return "A"
	}

	return "AAAA"
}
