package operate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/remote"
)

// DownCommand returns roboconf down.
func DownCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var volumes bool
	cmd := &cobra.Command{
		Use:   "down [DIR|NAME]",
		Short: "Undeploy an application and remove its machines",
		Long: "Undeploys the application, then removes its machines, and with the last application of a deployment " +
			"its broker and its state.\n" +
			"Without a manager, it starts one for the recipes on hosts and on machines with connect = ssh; other machines are found\n" +
			"by their labels and ended without recipes. It works from any folder, and you can run it again.\n" +
			"Without an argument: the lab of this project. Outside of any project, the only deployment of this host,\n" +
			"which may be in an environment; the command names it first.\n" +
			reach.ConfirmHelp +
			"Exit code: 0 everything is removed, 1 another deployment may be meant, or a recipe of an environment failed,\n" +
			"2 the command failed.",
		Example: "  roboconf down\n  roboconf down Lamp",
		Args:    cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return runDown(cmd, s, h, args, volumes)
		},
	}

	cmd.Flags().BoolVar(&volumes, "volumes", false,
		"also remove the volumes of its machines (machine.volumes), its generated passwords and its kept ports")
	reach.AddConfirm(cmd)
	addLostFlag(cmd)

	return cmd
}

// runDown implements down and destroy. It removes the named or default deployment. If nothing is deployed, it handles
// the volumes that an earlier deployment has left.
func runDown(cmd *cobra.Command, s cli.Streams, h *reach.Host, args []string, volumes bool) error {
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return err
	}

	reference := h.DeployedAs(root, appdir.Of(args))
	byDefault := len(args) == 0 && !reach.UsesLogin(reference)
	if byDefault {
		if reference, err = defaultToRemove(cmd.Context(), s, h, reference, volumes); err != nil {
			return err
		}
	}

	d, disconnect, err := h.Connect(reference, remote.Options{Progress: s.Report}, nil)
	if err != nil {
		return err
	}

	if !byDefault {
		h.AnnounceEnvironment(reference, d)
	}

	if volumes || byDefault {
		reach.EnableStrictConfirmation(cmd, s, d.Client)
	} else {
		reach.EnableConfirmation(cmd, s, d.Client)
	}

	err = removeDeployment(cmd.Context(), s, d, api.RemovalRequest{Lost: lostHosts(cmd), Volumes: volumes})
	if !errors.Is(err, api.ErrNoDeployment) {
		return errors.Join(err, disconnect())
	}

	s.Notify("nothing to undeploy: %s", notDeployedText(d.Selector()))
	return errors.Join(disconnect(), handleLeftoverVolumes(cmd, s, h, reference, volumes))
}

// handleLeftoverVolumes lists the volumes that an earlier deployment has kept, or removes them if remove is set.
func handleLeftoverVolumes(cmd *cobra.Command, s cli.Streams, h *reach.Host, reference string, remove bool) error {
	dir, name := deployment.SplitReference(reference)
	if !mayHaveVolumes(h, dir, name, remove) {
		return nil
	}

	d, err := h.ConnectFiles(cmd, s, dir, name)
	var all []api.Volume
	if err == nil {
		all, err = client.Get(cmd.Context(), d.Client, api.GetVolumes, api.None{})
	}

	stays := func(v api.Volume) bool { return v.Host != "" && (!remove || !v.Own || v.Stays != "") }
	onHosts := api.KeptVolumes{}
	onHosts.HostVolumes = slices.DeleteFunc(slices.Clone(all), func(v api.Volume) bool { return !stays(v) })
	display.ReportKeptVolumes(s, appdir.SelectorOf(dir, name), api.Removal{Environment: name, KeptVolumes: onHosts})
	all = slices.DeleteFunc(all, func(v api.Volume) bool { return !v.Own || stays(v) })

	if !remove {
		kept := api.KeptVolumes{Volumes: len(all)}
		kept.CloudVolumes = slices.DeleteFunc(all, func(v api.Volume) bool { return !v.Cloud })
		display.ReportKeptVolumes(s, appdir.SelectorOf(dir, name), api.Removal{Environment: name, KeptVolumes: kept})
		return nil // there was nothing to undeploy, so an error of the cloud does not matter
	}

	if err != nil && name == "" { // not a failure, because a host need not have an engine
		s.Notify("no volume was removed: %v", err)
		return nil
	}

	if err != nil || len(all) == 0 {
		return err
	}

	var names []string
	for _, v := range all {
		names = append(names, v.Name)
	}

	return removeVolumes(cmd, s, d.Client, api.VolumeRemovalRequest{Names: names})
}

// mayHaveVolumes reports whether handleLeftoverVolumes has to look for volumes.
func mayHaveVolumes(h *reach.Host, dir, name string, remove bool) bool {
	if name == "" {
		return remove && appdir.IsApplication(dir)
	}

	e, err := environment.Read(dir, name)
	if err != nil || (!remove && reach.ManagerHost(dir, name) != "") { // that host would need the files
		return false
	}

	p, err := h.Platforms().ForEnvironment(e.Target)
	return err == nil && (remove || !p.HostsStay) // folders on hosts cost nothing
}

// removeDeployment removes the application, and prints the result.
func removeDeployment(ctx context.Context, s cli.Streams, d reach.Deployed, q api.RemovalRequest) error {
	removal, err := d.Remove(ctx, q, s.Report)
	switch {
	case errors.Is(err, api.ErrMistaken):
		s.Notify("%v", err)
		return cli.ErrProblems
	case errors.Is(err, api.ErrNoDeployment):
		return err
	case err != nil && ctx.Err() != nil && d.Environment != "":
		s.Notify("machines may be left, and cost money; to remove them, run %s again", d.Selector().Removal())
		return err
	case errors.Is(err, api.ErrHostsAway):
		flag := shellword.Join("--lost", api.Arg(err, "hosts"))
		return i18n.Errorf("%w; if it is gone for good: %s %s", err, d.Selector().Removal(), flag)
	case removal.Name == "":
		return err
	}

	format := i18n.Text("%s is undeployed and its machines are removed")
	if removal.Unclean != nil {
		format = "the machines of %s are removed, but not every recipe succeeded"
	}

	if _, err := fmt.Fprintln(s.Out, s.Text(format, removal.Name)); err != nil {
		return err
	}

	display.ReportKeptVolumes(s, d.Selector(), removal)

	if err == nil && removal.Unclean != nil && removal.Environment != "" {
		return cli.ErrProblems
	}

	return err
}

// notDeployedText says that an application is not deployed on this host or in an environment. It does not mention other
// deployments, because the user wants to remove something.
func notDeployedText(selector appdir.Selector) i18n.Text {
	what := cmp.Or(i18n.Raw(selector.Application), "this folder")
	if selector.Environment == "" {
		return i18n.Textf("%s is not deployed on this host", what)
	}
	return i18n.Textf("%s is not deployed in %s", what, selector.Environment)
}

// defaultToRemove returns the reference to remove if the user has named none. current is the application of the current
// folder. It may be returned even if it is not deployed, because the user may mean its volumes.
func defaultToRemove(ctx context.Context, s cli.Streams, h *reach.Host, current string, volumes bool) (string, error) {
	scope, err := h.CurrentScope()
	if err != nil || scope.HasLab() {
		return current, nil // the removal repairs a damaged record
	}

	if f, found := scope.DefaultToRemove(); found {
		h.AnnounceDefault(scope, f)
		return f.Domain, nil
	}

	if lost := h.CheckLostState(ctx, scope); lost != nil {
		if appdir.IsApplication(current) {
			return current, nil
		}
		return "", lost
	}

	all := slices.Concat(scope.Own, scope.Others)
	if scope.Damaged != nil || len(all) == 0 || (volumes && appdir.IsApplication(current)) {
		return current, scope.Damaged
	}

	dir, err := os.Getwd()
	if err != nil {
		return "", i18n.Errorf("find the folder: %w", err)
	}
	for _, f := range all {
		s.Notify("%s is not deployed on this host, but %s (%s) is; to remove that one, run %s",
			dir, f.Name, f.Reference(),
			appdir.SelectorOf(f.Source, f.Environment).Removal())
	}
	return "", cli.ErrProblems
}

// addLostFlag adds --lost, which gives up hosts. Its value is a single string, so that it reaches the host of a manager
// as it was typed.
func addLostFlag(cmd *cobra.Command) {
	cmd.Flags().String("lost", "",
		"give up these hosts, separated by commas, if they do not answer: they are gone for good")
}

// lostHosts returns the hosts that the user gives up with --lost.
func lostHosts(cmd *cobra.Command) []string {
	text, _ := cmd.Flags().GetString("lost") // a command without the flag gives up no host
	return strings.Fields(strings.ReplaceAll(text, ",", " "))
}

// DestroyCommand returns roboconf destroy.
func DestroyCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var volumes bool
	cmd := &cobra.Command{
		Use:   "destroy [DIR|NAME] --at ENVIRONMENT",
		Short: "Remove an application from an environment",
		Long: "Undeploys the application in an environment, and removes its machines. It is roboconf down, " +
			"but the environment must be named.\n" +
			reach.ConfirmHelp +
			"Exit code: 0 everything is removed, 1 another deployment may be meant, or a recipe failed, 2 the command failed.",
		Example: "  roboconf destroy --at staging",
		Args:    cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, environment := deployment.SplitReference(appdir.Of(args)); environment == "" {
				return i18n.Errorf("name an environment with --at; roboconf down removes what runs on this host")
			}
			return runDown(cmd, s, h, args, volumes)
		},
	}

	cmd.Flags().BoolVar(&volumes, "volumes", false,
		"also remove the volumes of its machines (machine.volumes), its generated passwords and its kept ports")
	reach.AddConfirm(cmd)
	addLostFlag(cmd)

	return cmd
}
