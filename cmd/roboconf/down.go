package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/remote"
)

func downCommand(s streams) *cobra.Command {
	var volumes bool
	cmd := &cobra.Command{
		Use:   "down [DIR|NAME]",
		Short: "Undeploy an application and remove its machines",
		Long: "Undeploys the application, then removes its machines, and with the last application of a deployment its broker and its state.\n" +
			"Without a manager, it starts one for the recipes on hosts and on machines with connect = ssh; other machines are found\n" +
			"by their labels and ended without recipes. It works from any folder, and you can run it again.\n" +
			"Without an argument: the application of this folder or, if the folder has no application, the only deployment of\n" +
			"this host. That can be one in an environment; then the command names it first.\n" +
			confirmHelp +
			"Exit code: 0 everything is removed, 1 another deployment may be meant, or a recipe of an environment failed,\n" +
			"2 the command failed.",
		Example: "  roboconf down samples/lamp\n  roboconf down Lamp",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return takeDown(cmd, s, args, volumes)
		},
	}
	cmd.Flags().BoolVar(&volumes, "volumes", false,
		"also remove the volumes of its machines (machine.volumes), and its generated passwords")
	addConfirm(cmd)
	addLost(cmd)
	return cmd
}

func takeDown(cmd *cobra.Command, s streams, args []string, volumes bool) error {
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return err
	}
	what := deployedAs(root, folderOf(args))
	if len(args) == 0 && !usesLogin(what) {
		if what, err = meant(s, root, volumes); err != nil {
			return err
		}
	}
	d, disconnect, err := connect(what, remote.Options{Progress: s.report}, nil)
	if err != nil {
		return err
	}
	nameImplied(s, what, d)
	answerQuestions(cmd, s, d.Client)
	err = d.remove(cmd.Context(), s, api.RemovalRequest{Lost: lostHosts(cmd), Volumes: volumes})
	if !errors.Is(err, api.ErrNoDeployment) {
		return errors.Join(err, disconnect())
	}
	s.say("nothing to undeploy: %s", notDeployed(d.selector()))
	return errors.Join(disconnect(), leaveVolumes(cmd, s, what, volumes))
}

// leaveVolumes names or removes the volumes that an earlier deployment has kept.
func leaveVolumes(cmd *cobra.Command, s streams, what string, remove bool) error {
	dir, name := deployment.SplitReference(what)
	if !mayHaveVolumes(dir, name, remove) {
		return nil
	}
	d, err := connectFiles(cmd, s, dir, name)
	var all []api.Volume
	if err == nil {
		all, err = client.Get(cmd.Context(), d.Client, api.GetVolumes, api.None{})
	}
	all = slices.DeleteFunc(all, func(v api.Volume) bool { return !v.Own })
	if !remove {
		kept := api.KeptVolumes{Volumes: len(all)}
		kept.CloudVolumes = slices.DeleteFunc(all, func(v api.Volume) bool { return !v.Cloud })
		sayVolumes(s, selectorOf(dir, name), api.Removal{Environment: name, KeptVolumes: kept})
		return nil // there was nothing to undeploy, whatever the cloud says
	}
	if err != nil && name == "" { // no failure, because a host need not have an engine
		s.say("no volume was removed: %v", err)
		return nil
	}
	if err != nil || len(all) == 0 {
		return err
	}
	var names []string
	for _, v := range all {
		names = append(names, v.Name)
	}
	return removeVolumes(cmd, s, d.Client, names)
}

// mayHaveVolumes reports whether leaveVolumes has to look for some.
func mayHaveVolumes(dir, name string, remove bool) bool {
	if name == "" {
		return remove && isApplication(dir)
	}
	e, err := environment.Read(dir, name)
	if err != nil || !remove && managerHost(dir, name) != "" { // that host would need the files
		return false
	}
	p, err := platforms().ForEnvironment(e.Target)
	return err == nil && !p.HostsStay // the volumes of hosts are folders
}

// remove removes the application, and says how that went.
func (d deployed) remove(ctx context.Context, s streams, q api.RemovalRequest) error {
	removal, err := d.Remove(ctx, q, s.report)
	switch {
	case errors.Is(err, api.ErrMistaken):
		s.say("%v", err)
		return errProblems
	case errors.Is(err, api.ErrNoDeployment):
		return err
	case err != nil && ctx.Err() != nil && d.Environment != "":
		s.say("machines may be left, and cost money; to remove them, run %s again", d.selector().removal())
		return err
	case errors.Is(err, api.ErrHostsAway):
		flag := shellword.Join("--lost", api.Arg(err, "hosts"))
		return fmt.Errorf("%w; if it is gone for good: %s %s", err, d.selector().removal(), flag)
	case removal.Name == "":
		return err
	}
	format := "%s is undeployed and its machines are removed\n"
	if removal.Unclean != nil {
		format = "the machines of %s are removed, but not every recipe succeeded\n"
	}
	if _, err := fmt.Fprintf(s.out, format, removal.Name); err != nil {
		return err
	}
	sayVolumes(s, d.selector(), removal)
	if err == nil && removal.Unclean != nil && removal.Environment != "" {
		return errProblems
	}
	return err
}

// notDeployed says that an application does not run at a place. It names no other place, because the user wants to
// remove something.
func notDeployed(of selector) string {
	what := cmp.Or(of.application, "this folder")
	if of.environment == "" {
		return what + " is not deployed on this host"
	}
	return what + " is not deployed in " + of.environment
}

// sayVolumes says which volumes a removal has kept, and how to remove those that cost.
func sayVolumes(s streams, of selector, r api.Removal) {
	if r.Environment == "" {
		of = selector{}
	}
	list := strings.TrimSpace(of.commandWith("volume list", ""))
	if r.Volumes > len(r.CloudVolumes) {
		s.say("its volumes are kept: see %s", list)
	}
	var names []string
	for _, v := range r.CloudVolumes {
		names = append(names, v.Name)
		s.say("the volume %s of %s is kept for the next push, and costs until it is removed", v.Name, v.Path)
	}
	if names != nil {
		s.say("to remove the data for good: %s", of.commandWith("volume remove", shellword.Join(names...)))
	}
	if r.VolumesUnknown != "" {
		s.say("warning: it is not known whether volumes are kept, and cost: %s; see %s", r.VolumesUnknown, list)
	}
}

// meant returns the deployment to remove if the user names none: that of the current folder, or the only one. If the
// current folder contains an application that is not deployed, no other deployment is chosen; its volumes may be meant.
func meant(s streams, root string, volumes bool) (string, error) {
	here := deployedAs(root, currentFolder())
	all, err := hostAt(root).List()
	if _, wrong := hostAt(root).Find(here); !errors.Is(wrong, api.ErrNoDeployment) {
		return here, nil
	}
	if err != nil || len(all) == 0 || volumes && isApplication(currentFolder()) {
		return here, err
	}
	if len(all) == 1 && !isApplication(currentFolder()) {
		return all[0].Domain, nil
	}
	dir, err := os.Getwd()
	if err != nil {
		return "", fmt.Errorf("find the folder: %w", err)
	}
	for _, f := range all {
		s.say("%s is not deployed on this host, but %s (%s) is; to remove that one, run %s", dir, f.Name, f.Reference(),
			selectorOf(f.Source, f.Environment).removal())
	}
	return "", errProblems
}

// addLost adds the flag that gives hosts up. It is one text, so that it reaches the host of a manager as typed.
func addLost(cmd *cobra.Command) {
	cmd.Flags().String("lost", "", "give up these hosts, separated by commas, if they do not answer: they are gone for good")
}

// lostHosts returns the hosts that the user gives up.
func lostHosts(cmd *cobra.Command) []string {
	text, _ := cmd.Flags().GetString("lost") // a command without the flag gives up none
	return strings.Fields(strings.ReplaceAll(text, ",", " "))
}
