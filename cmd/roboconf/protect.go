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
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/manager/operation"
)

// confirmHelp is the paragraph of the help of commands that have --confirm.
const confirmHelp = "In an environment it asks for the name of the environment first; --confirm NAME answers that. Without a\n" +
	"terminal it does not ask, and needs --confirm if the environment has protected = true.\n"

// addConfirm adds --confirm to a command that can stop or destroy something in an environment.
func addConfirm(cmd *cobra.Command) {
	cmd.Flags().String("confirm", "", "the name of the environment, in place of typing it when asked")
}

// harm is what a command is about to stop or destroy.
type harm struct {
	action   string // completes "this will"; "" if the command does no harm
	destroys bool   // it removes the whole application
	possible bool   // it depends on a script of the user, so only a protected environment asks
}

// harmOf returns the harm of a command. Arguments that are wrong do none, because the command refuses them.
func harmOf(cmd *cobra.Command, args []string) harm {
	line := strings.Join(args, " ")
	switch cmd.Name() {
	case "down", "destroy":
		if cmd.Flags().Lookup("volumes").Value.String() == "true" {
			return harm{action: "destroy the application and the volumes of its containers", destroys: true}
		}
		return harm{action: "destroy the application", destroys: true}
	case "remove":
		return harm{action: "remove the volumes " + strings.Join(args, ", ")}
	case "fault":
		if f, err := fault.Read(line); err == nil && !endsFaults(f) {
			return harm{action: "inject the fault " + line}
		}
	case "do":
		if op, err := operation.Read(line); err == nil && (stopsInstances(op) || runsScripts(op)) {
			return harm{action: line, possible: runsScripts(op)}
		}
	case "run":
		if cmd.Flags().Lookup("plan").Value.String() != "true" {
			return harm{action: "run the command " + args[0], possible: true}
		}
	}
	return harm{}
}

func endsFaults(f fault.Fault) bool {
	switch f.(type) {
	case fault.Heal, fault.StartBroker:
		return true
	}
	return false
}

func stopsInstances(op manager.Op) bool {
	switch op := op.(type) {
	case manager.Request:
		return op.State != lifecycle.DeployedStarted
	case manager.StopAll, manager.UndeployAll, manager.Restart:
		return true
	}
	return false
}

func runsScripts(op manager.Op) bool {
	switch op.(type) {
	case manager.RunCommand, manager.Raise:
		return true
	}
	return false
}

// guarded is an application in an environment, wherever its manager runs.
type guarded struct {
	environment string
	protected   bool
	status      func(context.Context) (api.Status, error)
}

// siteToChange returns the deployment that a command with --site changes, after the questions of its environment. In
// the folder of another application, the only deployment of this host is not taken for the one that is meant.
func siteToChange(cmd *cobra.Command, s streams, args []string) (deployment.Record, error) {
	named := siteFlag(cmd).Value.String()
	f, err := theSite(named)
	if err != nil {
		return f, err
	}
	if named == "" && isApplication(currentFolder()) && !isOfCurrentFolder(f) {
		return f, fmt.Errorf("this application is not deployed, but %s is; to change that one, add --site %s",
			f.Name, shellword.File(f.Reference()))
	}
	nameImplied(s, named, f)
	return f, confirmHere(cmd, s, args, f)
}

// nameImplied names the environment that a command changes, if the user did not. named is what the user wrote.
func nameImplied(s streams, named string, f deployment.Record) {
	if _, environment := deployment.SplitReference(named); environment == "" && f.Environment != "" {
		s.say("no environment was named: this acts on %s in %s", f.Name, f.Environment)
	}
}

// confirmHere asks before a command harms a deployment whose manager runs on this host.
func confirmHere(cmd *cobra.Command, s streams, args []string, f deployment.Record) error {
	if f.Environment == "" {
		return nil
	}
	g := guarded{
		environment: f.Environment, protected: f.Protected(),
		status: func(ctx context.Context) (api.Status, error) { return deployment.ReadStatus(ctx, f) },
	}
	_, err := g.confirm(cmd, s, args)
	return err
}

// confirm asks before a command harms the application. The program on the host of the manager gets the answer.
func (r *remoteApplication) confirm(cmd *cobra.Command, s streams, args []string) error {
	confirmed, err := guarded{r.env.Name, r.env.Protected, r.status}.confirm(cmd, s, args)
	if confirmed {
		r.Confirmed = r.env.Name
	}
	return err
}

// confirm returns an error unless the command may go on. confirmed says that the user gave the name.
func (g guarded) confirm(cmd *cobra.Command, s streams, args []string) (confirmed bool, err error) {
	flag := cmd.Flags().Lookup("confirm")
	if flag == nil {
		return false, nil
	}
	h, answer := harmOf(cmd, args), cmp.Or(flag.Value.String(), os.Getenv(remote.ConfirmedVariable))
	terminal := terminalOf(s.in)
	switch {
	case h.action == "", h.possible && !g.protected:
		return false, nil
	case answer != "":
	case terminal != nil:
		if answer, err = g.ask(cmd.Context(), s, h, terminal); err != nil {
			return false, err
		}
	case g.protected:
		return false, fmt.Errorf("%s is protected, and this would %s: %w; if that is right, add --confirm %s",
			g.environment, h.action, errRefused, shellword.Join(g.environment))
	default:
		return false, nil
	}
	if answer = strings.TrimSpace(answer); answer != g.environment {
		return false, fmt.Errorf("%q is not the name of the environment, %s: %w", answer, g.environment, errRefused)
	}
	return true, nil
}

// ask shows what goes, and returns what the user types.
func (g guarded) ask(ctx context.Context, s streams, h harm, terminal *os.File) (string, error) {
	if h.destroys {
		st, err := g.status(ctx)
		switch {
		case errors.Is(err, deployment.ErrNone):
			return g.environment, nil // only what a manager on another host left is removed
		case err != nil:
			s.say("its instances cannot be listed: %v", err)
		default:
			s.say("%s", strings.Join(destroyPlan(st, stylesOf(s.colorErr)), "\n"))
		}
	}
	fmt.Fprint(s.err, s.clean(fmt.Sprintf("This will %s in %s. To do it, type %[2]s: ", h.action, g.environment)))
	return readLine(ctx, terminal, nil)
}

// destroyPlan returns the steps that remove an application, children first.
func destroyPlan(st api.Status, look styles) []string {
	lines := []string{fmt.Sprintf("%s in %s: these steps will be done:", st.Name, st.Environment)}
	for _, i := range slices.Backward(st.Instances) {
		step := "undeploy"
		if i.Machine {
			step = "remove machine"
		}
		if i.State != lifecycle.NotDeployed {
			text := fmt.Sprintf("- %s %s (%s)  %s", step, i.Path, i.Component, i.Address)
			lines = append(lines, "  "+look.step(strings.TrimSpace(text)))
		}
	}
	return append(lines, "  undeploy recipes may delete data, and the disks of removed machines are lost")
}
